// When the preview of a new stack stops for PVCs that exist, and what it offers.
import assert from "node:assert/strict";

import { kubectlFor } from "../../../components/etcd-cluster/update/api/commands";
import type { EtcdClusterArgs } from "../../../components";
import { apiServerOf } from "../../../components/etcd-cluster/update/api/api-server";
import { findKeptVolumes } from "../../../components/etcd-cluster/update/preflight/kept-volumes";
import { ApiServerStub, failure } from "../../support/unit/api-server";
import { optionsOf } from "../../support/unit/options";

const MISSING = failure(404, "NotFound");

const pvc = (ordinal: number, phase = "Bound", manager = "kube-controller-manager") => ({
    metadata: {
        name: `datadir-db-${ordinal}`,
        uid: `${ordinal}bcdef01-rest`,
        managedFields: [{ manager, fieldsV1: { "f:spec": { "f:accessModes": {} } } }],
    },
    status: { phase },
});

describe("a new stack beside existing PVCs", () => {
    const server = new ApiServerStub();
    before(() => server.start());
    after(() => server.stop());

    async function refusal(pvcs: ReturnType<typeof pvc>[], args: EtcdClusterArgs = {}, statefulSet = MISSING) {
        server.answer = ({ line }) =>
            line.includes("statefulsets")
                ? statefulSet
                : (pvcs.find(({ metadata }) => line.endsWith(metadata.name)) ?? MISSING);
        const api = await apiServerOf({ kubeconfig: server.kubeconfig, context: "stub" });
        return (await findKeptVolumes(api, optionsOf({ name: "db", ...args }))) ?? "";
    }

    it("stops until the confirmation names each of them", async () => {
        const pvcs = [pvc(0), pvc(1)];
        assert.match(await refusal(pvcs, { confirmKeptVolumes: "0-0bcdef01,1-00000000" }), /0-0bcdef01,1-1bcdef01 &&/);
        assert.equal(await refusal(pvcs, { confirmKeptVolumes: "0-0bcdef01,1-1bcdef01" }), "");
    });

    it("stops for an earlier choice of some volumes, also with the old token", async () => {
        const withToken = (confirmKeptVolumes: string) =>
            refusal([pvc(0), pvc(1)], { initialClusterToken: "saved", confirmKeptVolumes });
        assert.match(await withToken("1-1bcdef01"), /does not name all[^]*0-0bcdef01,1-1bcdef01 &&/);
        assert.equal(await withToken("0-00000000"), "");
    });

    it("starts empty without a pending PVC of a higher ordinal, which would block the bootstrap", async () => {
        assert.match(await refusal([pvc(0), pvc(4, "Pending")]), /delete pvc datadir-db-0 datadir-db-4 &&/);
    });

    it("prints a deletion that uses the provider's kubeconfig, and not that of the shell", async () => {
        assert.match(
            await refusal([pvc(0)]),
            /^ {2}etcd-cluster kubectl --stack team\/etcd\/test -- -n default delete pvc /m,
        );
        assert.equal(
            kubectlFor({ kubeconfig: "/home/a b/config", context: "prod" }, "apps"),
            "kubectl --kubeconfig '/home/a b/config' --context prod -n apps",
        );
        assert.equal(kubectlFor({ context: "prod" }, "apps"), "kubectl --context prod -n apps");
    });

    it("excepts copied volumes from the recovery that it advises for too few", async () => {
        assert.match(await refusal([pvc(0)]), /'Volumes from another namespace'\. Otherwise.* etcd-cluster recover/);
    });

    it("says that JWTs must be set again", async () => {
        assert.match(await refusal([pvc(0)]), /set authTokenType to jwt first/);
        assert.doesNotMatch(await refusal([pvc(0)], { authTokenType: "jwt" }), /authTokenType/);
    });

    it("offers no deletion unless the StatefulSet is known to be gone", async () => {
        for (const statefulSet of [{}, failure(500, "InternalError")]) {
            assert.equal(await refusal([pvc(0)], {}, statefulSet), "");
        }
    });

    it("leaves the decision to the pods if the PVCs may be empty or its own", async () => {
        assert.equal(await refusal([pvc(0, "Pending"), pvc(1, "Bound", "kubectl-create")]), "");
        assert.equal(await refusal([pvc(0)], { initialClusterToken: "saved" }), "");
        assert.equal(await refusal([pvc(0)], { adopt: true, tls: "off" }), "");
    });
});
