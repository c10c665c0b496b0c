// How a recovery or a restore is requested.
import assert from "node:assert/strict";

import type { EtcdClusterArgs } from "../../../components";
import { registerCluster } from "../../support/unit/component";
import type { Answers, Registered } from "../../support/unit/mocks";

describe("a recovery request", () => {
    it("has a nonce that changes with the member or the snapshot file", async () => {
        const requestOf = async (args: EtcdClusterArgs) => {
            const [, registered] = await registerCluster(args);
            const { inputs } = registered.find(
                ({ name, type }) => name === "etcd-recovery" && type.endsWith(":ConfigMap"),
            )!;
            const nonce = registered.find(({ name, type }) => name === "etcd-recovery" && type.startsWith("random:"));
            const { annotations } = inputs.metadata as { annotations?: Record<string, string> };
            return [annotations?.["etcd-cluster/recover-from"], nonce?.inputs.keepers];
        };
        assert.deepEqual(await requestOf({}), [undefined, undefined]);
        const nonce = "etcd-recovery-generated".padEnd(32, "x");
        assert.deepEqual(await requestOf({ recoverFrom: 2 }), [`2 ${nonce}`, { recoverFrom: "2" }]);
        // A different file makes a different request.
        assert.deepEqual(await requestOf({ recoverFrom: 0, recoverSnapshot: "a.db" }), [
            `0 ${nonce} backup-${nonce}.db`,
            { recoverFrom: "0", recoverSnapshot: "a.db" },
        ]);
        // Removing `recoverFrom: 0` from a finished request must not repeat it.
        assert.deepEqual(
            await requestOf({ recoverSnapshot: "a.db" }),
            await requestOf({ recoverFrom: 0, recoverSnapshot: "a.db" }),
        );
    });

    it("to restore counts only in the cluster-state ConfigMap that existed when it was made", async () => {
        const restoreIn = async (args: EtcdClusterArgs, answers: Answers) => {
            const [, registered] = await registerCluster(args, answers);
            const { inputs } = registered.find(
                ({ name, type }) => name === "etcd-recovery" && type.endsWith(":ConfigMap"),
            )!;
            return (inputs.metadata as { annotations: Record<string, string> }).annotations["etcd-cluster/restore-in"];
        };
        const restore = { recoverSnapshot: "a.db" };
        const current = { "kubernetes:core/v1:ConfigMap etcd-formation": { metadata: { uid: "current" } } };
        const lost = { ...current, "pulumi:index:Stash etcd-restore-state": { output: "lost" } };
        assert.equal(await restoreIn(restore, current), "current");
        assert.equal(await restoreIn(restore, lost), "lost");
        assert.equal(await restoreIn({ recoverFrom: 0 }, lost), undefined);
    });

    it("for a backup adds the restore Job, and the rollout waits for it", async () => {
        const backup = { schedule: "@daily", volume: "claim" };
        const [, without] = await registerCluster({ backup, recoverFrom: 1 });
        const [, registered] = await registerCluster({
            backup,
            recoverFrom: 1,
            recoverSnapshot: "backup:2026-11-27T03:00Z",
        });
        const names = (all: Registered[]) => all.map(({ type, name }) => `${type.split(":").at(-1)} ${name}`);
        assert.deepEqual(
            names(registered)
                .filter((name) => !names(without).includes(name))
                .sort(),
            [
                "Job etcd-restore",
                "Role etcd-restore",
                "RoleBinding etcd-restore",
                "ServiceAccount etcd-restore",
                "Stash etcd-restore-state",
            ],
        );
        const of = (type: string, name: string) =>
            registered.find((each) => each.type.endsWith(`:${type}`) && each.name === name)!;
        assert.ok(of("Job", "etcd-rollout").options.dependsOn.includes("etcd-restore"));
        assert.ok(of("Job", "etcd-restore").options.dependsOn.includes("etcd"));
        // The members and the Job get the same unique file name.
        const nonce = "etcd-recovery-generated".padEnd(32, "x");
        const request = `1 ${nonce} backup-${nonce}.db`;
        const { annotations } = of("ConfigMap", "etcd-recovery").inputs.metadata as Record<string, object>;
        assert.deepEqual((annotations as Record<string, string>)["etcd-cluster/recover-from"], request);
        const text = JSON.stringify(of("Job", "etcd-restore").inputs);
        assert.ok(text.includes(`{"name":"RECOVERY","value":"${request}"}`), text);
        assert.ok(text.includes('{"name":"SOURCE","value":"backup:2026-11-27T03:00:00.000Z"}'), text);
    });
});
