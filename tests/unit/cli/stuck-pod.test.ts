// A pod on a hung disk or a dead node never finishes stopping, and so would block the replacement of its volume.
import assert from "node:assert/strict";

import { Cluster } from "../../../cli/cluster/cluster";
import type { Kubectl } from "../../../cli/cluster/kubectl";
import { readView } from "../../../cli/cluster/view";
import { awaitSuccessor, deleteVolume } from "../../../cli/cluster/wait";
import { CONTRACT_VERSION } from "../../../components/etcd-cluster/contract/version";
import { OWN_VERSION } from "../../support/unit/cli-view";

const NOW = 1000;
const at = (seconds: number) => new Date(seconds * 1000).toISOString();

/** One Ready member, whose pod is replaced after two readings. `gracePeriods` records each deletion of a pod. */
function clusterWith(status: string, podEnds?: string, claimDeleted?: string) {
    const gracePeriods: (number | undefined)[] = [];
    let readings = 0;
    const objects = (isReplaced: boolean) => [
        {
            kind: "Pod",
            metadata: {
                name: "db-0",
                uid: isReplaced ? "new" : "old",
                deletionTimestamp: podEnds,
                annotations: OWN_VERSION,
            },
            status: {
                conditions: [{ type: "Ready", status: "True" }],
                containerStatuses: [{ name: "etcd", state: { running: {} } }],
            },
        },
        { kind: "PersistentVolumeClaim", metadata: { name: "datadir-db-0", deletionTimestamp: claimDeleted } },
    ];
    async function run(args: string[], { input = "{}" } = {}) {
        if (args[0] === "delete" && args.join().includes("/pods/")) {
            gracePeriods.push(JSON.parse(input).gracePeriodSeconds);
        }
        const stdout =
            args[0] === "get"
                ? JSON.stringify({ items: objects(++readings > 2) })
                : `version ${CONTRACT_VERSION}\ntime ${NOW}\n${status}\n`;
        return { status: 0, stdout, stderr: "" };
    }
    return { cluster: new Cluster("db", "infra", { run } as Kubectl), gracePeriods };
}

describe("the deletion of a member's volume", () => {
    async function deleted(status: string) {
        const { cluster, gracePeriods } = clusterWith(status);
        await deleteVolume(cluster, (await readView(cluster)).members[0]!);
        return gracePeriods;
    }

    it("gives a Ready pod its grace period", async () => assert.deepEqual(await deleted(""), [undefined]));

    it("does not wait for a Ready pod that reports a hung disk", async () =>
        assert.deepEqual(await deleted("status NOT READY: it hangs\nstatus reason-code: unready-disk"), [0]));
});

describe("the wait for a member's next pod", () => {
    async function awaited(podEnds: string, claimDeleted?: string) {
        const { cluster, gracePeriods } = clusterWith("", podEnds, claimDeleted);
        await awaitSuccessor(cluster, (await readView(cluster)).members[0]!, () => true);
        return gracePeriods;
    }

    it("force-deletes the old pod after its grace period, if its volume is being deleted", async () =>
        assert.deepEqual(await awaited(at(NOW - 1), at(NOW - 181)), [0]));

    it("leaves the old pod its grace period", async () =>
        assert.deepEqual(await awaited(at(NOW + 1), at(NOW - 179)), []));

    it("never starts a second pod on a volume that stays", async () =>
        assert.deepEqual(await awaited(at(NOW - 1)), []));
});
