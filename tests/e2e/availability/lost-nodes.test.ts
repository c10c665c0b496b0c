// replaceLostMemberAfter on three nodes with local volumes. No test runs a command that repairs anything.
import assert from "node:assert/strict";
import * as fs from "fs";

import { signal } from "../../../tools/support/signal";
import { cli, cliOk } from "../../support/e2e/cli";
import { volumeOf } from "../../support/e2e/disks";
import { EtcdView, type Pod } from "../../support/e2e/etcd";
import { kubectl } from "../../support/e2e/kubectl";
import { containerProcesses, daemons, frozen, nodeCutOff, seconds } from "../../support/e2e/processes";
import { EtcdStack } from "../../support/e2e/stack";
import type { Writer } from "../../support/shell/client";
import { waitFor } from "../../support/shell/wait";

const HOSTNAME = "kubernetes.io/hostname";
const SLOW = { limit: 600, interval: 2000 };

describe("with replaceLostMemberAfter", function () {
    this.bail(true);
    this.timeout(1_800_000);
    let stack: EtcdStack;
    let view: EtcdView;
    let writer: Writer;
    let nodes: string[];

    const claims = async () =>
        (await stack.kubectl("get", "pvc", "-o", "jsonpath={.items[*].metadata.uid}")).split(" ");
    const state = (key: string) =>
        stack.kubectl("get", "configmap", `${stack.name}-formation`, "-o", `jsonpath={.data.${key}}`);
    const records = (key: string, pattern: RegExp) =>
        waitFor(`${key} to match ${pattern}`, async () => pattern.test(await state(key)), SLOW).catch(async (error) =>
            assert.fail(`${error.message}\n${await stack.report()}`),
        );
    const ordinalOf = ({ name }: Pod) => name.at(-1)!;
    const forceDelete = (...pods: Pod[]) =>
        stack.kubectl("delete", "pod", ...pods.map(({ name }) => name), "--grace-period=0", "--force");
    /** The first node also runs the control plane. */
    const onWorker = async () => (await view.pods()).find(({ node }) => node !== nodes[0])!;

    /** No pod can use the node's volumes while it is cordoned. Kubernetes deletes the pods of a node that is gone. */
    async function destroyNodeOf(pod: Pod): Promise<void> {
        await kubectl("cordon", pod.node);
        const data = `${await volumeOf(stack, Number(ordinalOf(pod)))}/default.etcd`;
        containerProcesses(pod.containerId).forEach((pid) => signal(pid, "SIGKILL"));
        // The other way round, the kubelet could restart the container on the empty volume, and it would begin to rejoin.
        await forceDelete(pod);
        fs.rmSync(data, { recursive: true, force: true, maxRetries: 5 });
    }

    /** Kills the Job in the middle of the delay, and leaves a lock as if it had held that. */
    async function killJobWithLock(): Promise<void> {
        await records("replacement", /^waiting \d \w+ [1-9]/);
        const lock = JSON.stringify({ data: { lock: "1 pod killed" } });
        await stack.kubectl("patch", "configmap", `${stack.name}-formation`, "--type=merge", "-p", lock);
        const running = await stack.kubectl("get", "pods", "--field-selector=status.phase=Running", "-o", "name");
        await stack.kubectl("delete", /^pod\/\S+-repair-\S+/m.exec(running)![0], "--grace-period=0", "--force");
    }

    async function keepsAllVolumes(work: () => Promise<void>): Promise<void> {
        const before = await claims();
        await work();
        await view.settled(3);
        await records("replacement", /^$/);
        assert.deepEqual(await claims(), before);
    }

    before(async () => {
        nodes = (await kubectl("get", "nodes", "-o", "jsonpath={.items[*].metadata.name}")).split(" ");
        stack = await EtcdStack.create({ affinity: "hard" }, "etcd-deployer");
        await stack.upped();
        view = await EtcdView.of(stack);
        const pods = await view.pods();
        await stack.configure({ replaceLostMemberAfter: "1m" });
        await stack.upped();
        assert.deepEqual(await view.pods(), pods);
        writer = view.writer();
    });

    after(async () => {
        await writer?.stop();
        await kubectl("uncordon", ...nodes);
        for (const node of nodes) {
            await kubectl("label", "node", node, `${HOSTNAME}=${node}`, "--overwrite");
        }
        await stack?.remove();
    });

    it("the preview tells a deployer who may not delete PVCs", async () => {
        const other = await EtcdStack.create({ replaceLostMemberAfter: "15m" }, "etcd-deployer");
        try {
            const { rules } = JSON.parse(await other.kubectl("get", "role", "etcd-deployer", "-o", "json"));
            for (const rule of rules.filter((each: { resources: string[] }) =>
                each.resources.includes("persistentvolumeclaims"),
            )) {
                rule.verbs = rule.verbs.filter((verb: string) => verb !== "delete");
            }
            await other.kubectl("patch", "role", "etcd-deployer", "--type=merge", "-p", JSON.stringify({ rules }));
            const { ok, text } = await other.preview();
            assert.equal(ok, false, text);
            assert.match(text, /replaceLostMemberAfter: you may not delete PersistentVolumeClaims/);
        } finally {
            await other.remove();
        }
    });

    it("a node that returns within the delay keeps its volume", () =>
        keepsAllVolumes(async () => {
            const pod = await onWorker();
            await kubectl("cordon", pod.node);
            await forceDelete(pod);
            await records("replacement", /^waiting/);
            await kubectl("uncordon", pod.node);
        }));

    it("a member whose kubelet is dead keeps its volume, because its etcd still serves", () =>
        keepsAllVolumes(async () => {
            await frozen(daemons("kubelet", [(await onWorker()).node]), async () => {
                await records("replacement", /^blocked \d reachable/);
                await seconds(70);
                assert.match((await cli(stack, "doctor")).stdout, /is not replaced: its etcd still talks/);
            });
        }));

    it("nothing is deleted while two members, and then all, are Pending", () =>
        keepsAllVolumes(async () => {
            const pods = await view.pods();
            // The Job still runs, but no member can.
            const rename = (suffix: string) =>
                Promise.all(
                    nodes.map((node) => kubectl("label", "node", node, `${HOSTNAME}=${node}${suffix}`, "--overwrite")),
                );
            await rename("-away");
            for (const some of [pods.slice(1), pods.slice(0, 1)]) {
                await forceDelete(...some);
                await records("replacement", new RegExp(`^blocked ${ordinalOf(some[0]!)} other-down`));
                await seconds(70);
            }
            await rename("");
        }));

    it("a node pool upgrade that destroys each node with its disk ends with three voters", async () => {
        const before = await claims();
        for (const ordinal of [0, 1, 2]) {
            const pod = (await view.pods())[ordinal]!;
            await destroyNodeOf(pod);
            await (ordinal === 1 && killJobWithLock());
            // The new node takes its place only after that, or the old volume would be found again.
            await records("replaced", new RegExp(`^begun ${ordinal} `));
            await waitFor("a new PVC", async () => !(await claims()).includes(before[ordinal]!), SLOW);
            await kubectl("uncordon", pod.node);
            await records("replaced", new RegExp(`^done ${ordinal} ${before[ordinal]}`));
            await view.complete(3);
        }
        assert.match(await cliOk(stack, "status"), /^replacement: \S+-2 was given a new volume/m);
        assert.match(await stack.kubectl("get", "events", "--field-selector=reason=MemberReplaced"), /serves again/);
    });

    it("a volume that does not mount is kept, until the node of that unready member dies", async () => {
        const pod = await onWorker();
        const ordinal = Number(ordinalOf(pod));
        const before = await claims();
        const volume = await volumeOf(stack, ordinal);
        fs.renameSync(volume, `${volume}-away`);
        await forceDelete(pod);
        await records("replacement", /^blocked \d no-evidence/);
        assert.deepEqual(await claims(), before);
        await frozen(daemons("kubelet", [pod.node]), async () => {
            // Kubernetes evicts after five minutes, and the grace period is three more.
            await seconds(480);
            await waitFor("a new PVC", async () => !(await claims()).includes(before[ordinal]!), SLOW);
        });
        await records("replaced", new RegExp(`^done ${ordinal} ${before[ordinal]}`));
    });

    it("a member on a dead node is replaced, and its old pod does no harm when it returns", async () => {
        // Its successor must share a node.
        await stack.unset("affinity");
        assert.match((await stack.upped()).text, /replaceLostMemberAfter is set, but affinity is soft/);
        const pod = await onWorker();
        const done = new RegExp(`^done ${ordinalOf(pod)} ${(await claims())[Number(ordinalOf(pod))]}`);
        await frozen(daemons("kubelet", [pod.node]), async () => {
            await nodeCutOff(pod.node, async () => void (await records("replaced", done)));
            const members = await view.members();
            await seconds(45);
            assert.notDeepEqual(containerProcesses(pod.containerId), []);
            assert.deepEqual(await view.members(), members);
        });
        await waitFor("the old pod to stop", () => containerProcesses(pod.containerId).length === 0, SLOW);
        await view.complete(3);
    });

    it("no acknowledged write was lost", async () => {
        await writer.stop();
        assert.deepEqual(await writer.lost(view.endpoint), []);
        await view.sameData();
    });
});
