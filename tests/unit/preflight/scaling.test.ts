// An update changes the StatefulSet's size only as its preview shows, and names what else it overwrites.
import assert from "node:assert/strict";

import { apiServerOf } from "../../../components/etcd-cluster/update/api/api-server";
import { driftedPaths } from "../../../components/etcd-cluster/update/preflight/drift";
import { checkScaling } from "../../../components/etcd-cluster/update/preflight/scaling";
import { ApiServerStub, failure } from "../../support/unit/api-server";

describe("an update of the StatefulSet", () => {
    const server = new ApiServerStub();
    before(() => server.start());
    after(() => server.stop());

    interface Live {
        manager?: string;
        ready?: number[];
        state?: Record<string, string>;
        /** The answer to the requests for one kind of object. */
        failing?: [kind: string, answer: object];
    }

    async function check(recorded: number, replicas: number, desired: number, live: Live = {}): Promise<void> {
        const { manager = "kubectl", ready = [0, 1, 2, 3, 4], state: data, failing } = live;
        const managedFields = [{ manager, fieldsV1: { "f:spec": { "f:replicas": {} } } }];
        const status = { conditions: [{ type: "Ready", status: "True" }] };
        const items = ready.map((ordinal) => ({ metadata: { name: `db-${ordinal}` }, status }));
        server.answer = ({ line }) => {
            if (failing && line.includes(`/${failing[0]}`)) {
                return failing[1];
            }
            return line.includes("/pods") ? { items } : { metadata: { managedFields }, spec: { replicas }, data };
        };
        const api = await apiServerOf({ kubeconfig: server.kubeconfig, context: "stub" });
        await checkScaling(api, { name: "db", namespace: "apps", recorded, desired });
    }

    it("is refused if it would revert kubectl scale, or scale from another size than the preview shows", async () => {
        await assert.rejects(check(1, 3, 1), /from 3 to 1, which its preview[^]*set replicas 3 &&[^]*--replicas=1 &&/);
        await assert.rejects(check(3, 1, 3), /from 1 to 3, which its preview/);
        await assert.rejects(check(3, 5, 4), /from 5 to 4, which its preview/);
        await assert.rejects(
            check(3, 0, 3),
            ({ message }: Error) => /--replicas=3/.test(message) && !/set replicas/.test(message),
        );
    });

    it("passes with the live size, after a refresh, and after an interrupted update", async () => {
        await check(1, 3, 3);
        await check(3, 3, 1);
        await check(3, 5, 3, { manager: "pulumi-kubernetes-1234" });
    });

    it("is refused if the remaining members would have no quorum", async () => {
        await assert.rejects(check(5, 5, 3, { ready: [0, 3, 4] }), /no quorum.* not Ready: db-1, db-2\./);
        await assert.rejects(check(3, 3, 2, { ready: [0, 2] }), /not Ready: db-1\./);
        await assert.rejects(check(3, 3, 1, { ready: [1, 2] }), /not Ready: db-0\./);
    });

    it("is refused if a member that leaves has the only copy of the data from before a rollback", async () => {
        const state = { rollback: "2 n backup-n.db", "safety-copy": "n file", "safety-saved": "earlier file" };
        await assert.rejects(
            check(3, 3, 1, { state }),
            /only on the volume of db-2[^]*--safety-copy -n apps --name db/,
        );
        await check(5, 5, 3, { state });
        await check(3, 3, 1, { state: { ...state, "safety-saved": "n file" } });
        await check(3, 3, 1, { state, ready: [0, 1] });
    });

    for (const kind of ["statefulsets", "pods", "configmaps"]) {
        it(`does not scale down while the ${kind} cannot be read`, async () => {
            const failing: Live["failing"] = [kind, failure(503, "ServiceUnavailable", "try later")];
            await assert.rejects(
                check(5, 5, 3, { failing }),
                /cannot be checked: try later\.[^]*preflightChecks to false/,
            );
            await check(3, 3, 5, { failing });
            await check(3, 3, 3, { failing });
        });
    }

    it("may scale down after the StatefulSet or the cluster state was deleted", async () => {
        await check(5, 5, 3, { failing: ["statefulsets", failure(404, "NotFound")] });
        await check(5, 5, 3, { failing: ["configmaps", failure(404, "NotFound")] });
    });

    it("may remove members that are down, and scale down a cluster that never started", async () => {
        await check(5, 5, 3, { ready: [0, 1, 4] });
        await check(3, 3, 1, { ready: [0] });
        await check(5, 5, 3, { ready: [] });
    });
});

describe("the fields that an update overwrites", () => {
    const declared = { spec: { containers: [{ image: "a", memory: "1024Mi" }], rules: ["x"] } };
    const recorded = { spec: { containers: [{ image: "a", memory: "1Gi" }], rules: ["x"] }, status: 1 };

    it("are the declared ones that have changed since Pulumi recorded them", () => {
        const live = { spec: { containers: [{ image: "b", memory: "1Gi" }], rules: ["x", "y"] }, status: 2 };
        assert.deepEqual(driftedPaths(declared, recorded, live), [".spec.containers[0].image", ".spec.rules"]);
    });

    it("include neither the status nor a field that only others set", () => {
        assert.deepEqual(driftedPaths(declared, recorded, { spec: { ...recorded.spec, more: 1 }, status: 2 }), []);
    });
});
