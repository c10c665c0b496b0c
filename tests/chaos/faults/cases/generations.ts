/**
 * Recovery generations: a paused majority that a recovery supersedes, and a cluster-state ConfigMap that records a
 * recovery that never happened.
 */
import assert from "node:assert/strict";
import * as path from "path";

import type { Finding } from "../../../../cli/diagnosis/finding";
import { away, cordoned, describes, loseDisk, nameOf, podOf, renewed, quarantinedOrdinals } from "../pods";
import { cli, exits } from "../../../support/e2e/cli";
import { daemons, containerProcesses, frozen, seconds } from "../../../support/e2e/processes";
import { base64, call, login, readPrefix } from "../../../support/shell/client";
import { sleep, waitFor } from "../../../support/shell/wait";
import type { Case } from "../case";
import { putSnapshot, takeSnapshot } from "../snapshots";
import type { World } from "../world";

/** Writes continuously to one member, and records which cluster ID acknowledged each write and when. */
class Witness {
    readonly acknowledged: { clusterId: string; key: string; at: number }[] = [];
    private running = true;
    private readonly work: Promise<void>;

    constructor(
        private readonly url: string,
        private readonly password: string,
        private readonly prefix: string,
    ) {
        this.work = this.run();
    }

    /** The writes that a cluster with a different ID acknowledged after `since`. */
    fromOtherClusters(clusterId: string, since = 0) {
        return this.acknowledged.filter((each) => each.clusterId !== clusterId && each.at > since);
    }

    async stop(): Promise<void> {
        this.running = false;
        await this.work;
    }

    private async run(): Promise<void> {
        let token: string | undefined;
        for (let n = 0; this.running; n++) {
            const key = `${this.prefix}${n}`;
            try {
                token ??= await login(this.url, this.password, 3000);
                const answer = await call(this.url, "kv/put", { key: base64(key), value: base64("x") }, token, 3000);
                const { cluster_id: clusterId } = answer.header as { cluster_id: string };
                this.acknowledged.push({ clusterId, key, at: Date.now() });
            } catch {
                token = undefined;
            }
            await sleep(200);
        }
    }
}

/** Pauses members as a hypervisor would. Their kubelets are paused too, so that nothing restarts them. */
async function paused(world: World, ordinals: number[], work: () => Promise<void>): Promise<void> {
    const pods = await Promise.all(ordinals.map((ordinal) => podOf(world, ordinal)));
    const nodes = pods.map(({ node }) => node);
    const kubelets = daemons("kubelet", nodes);
    assert.equal(kubelets.length, nodes.length);
    await cordoned(nodes, () =>
        frozen([...kubelets, ...pods.flatMap(({ containerId }) => containerProcesses(containerId))], work),
    );
}

const clusterStateName = ({ stack }: World) => `${stack.name}-formation`;

async function recordFalseRecovery(world: World): Promise<void> {
    const data = JSON.stringify({ data: { recovered: "2 edited" } });
    await world.stack.kubectl("patch", "configmap", clusterStateName(world), "--type=merge", "-p", data);
}

/** The doctor's command for members that are fenced because of a recovery that never happened, if there are any. */
async function askForCorrection(world: World): Promise<string | undefined> {
    const findings: Finding[] = JSON.parse((await cli(world.stack, "doctor -o json")).stdout).findings;
    const advice = findings.map((finding) => finding.advice).join("\n");
    return /^Only if that recovery never happened, .* run: (.*)$/m.exec(advice)?.[1];
}

/** Waits until all members serve, and asserts that none has quarantined its data. */
async function returnedWhole(world: World): Promise<void> {
    const isOver = async () => {
        const pods = await world.view.pods();
        if (pods.length === 3 && pods.every(({ ready }) => ready)) {
            return true;
        }
        // A pod that starts late may hold the recovered cluster, so the others are fenced until a person decides.
        const correction = await askForCorrection(world);
        if (correction) {
            await exits(0, world.stack, correction);
        }
        return (await quarantinedOrdinals(world)).length > 0;
    };
    await waitFor("all members, or quarantined data", isOver, { limit: 240, interval: 2000 });
    const quarantined = await quarantinedOrdinals(world);
    assert.deepEqual(quarantined, [], "data was quarantined based on the cluster-state ConfigMap alone");
    await world.view.complete(3);
}

async function restartedWhole(world: World): Promise<void> {
    await world.stack.kubectl("delete", "pod", ...[0, 1, 2].map((ordinal) => nameOf(world, ordinal)));
    await returnedWhole(world);
}

export const GENERATIONS: Case[] = [
    {
        id: "57",
        title: "a snapshot is restored while the old majority is only paused, and that majority then resumes",
        injected:
            "etcdctl snapshot save; all processes of two members and the kubelets of their nodes stopped; recoverFrom and recoverSnapshot on the third, pulumi up; when that serves, SIGCONT",
        alone: true,
        run: async (world) => {
            const { stack, view } = world;
            const file = path.join(process.env.TEST_WORK!, "snapshot.db");
            const [begun, ended] = await takeSnapshot(world, file);
            await seconds(3);
            const old = await view.clusterId();
            await world.load.stop();
            world.load.rewind(begun, ended);
            const survivor = ((await view.leader()) + 1) % 3;
            const others = [0, 1, 2].filter((ordinal) => ordinal !== survivor);
            const witnesses = [0, 1, 2].map(
                (ordinal) => new Witness(view.endpoints[ordinal]!, view.password, `witness/${ordinal}/`),
            );
            const ofNewGeneration = () => witnesses[survivor]!.fromOtherClusters(old);
            let rolling: Promise<unknown> = Promise.resolve();
            let thawed = 0;
            try {
                await paused(world, others, async () => {
                    await describes(world, survivor, /no leader/);
                    await putSnapshot(world, survivor, file);
                    await stack.configure({ recoverFrom: survivor, recoverSnapshot: "snapshot.db" });
                    const { text } = await stack.up();
                    await stack.configure({
                        confirmRollback: /confirmRollback (\S+)'/.exec(text)?.[1] ?? assert.fail(text),
                    });
                    rolling = stack.up();
                    await waitFor("the new generation to acknowledge a write", () => ofNewGeneration().length > 0, {
                        limit: 300,
                    });
                    await seconds(3);
                    thawed = Date.now();
                });
                const clusterId = ofNewGeneration()[0]!.clusterId;
                // All members can reach the API server as soon as they resume.
                await seconds(60);
                const minute = Date.now();
                await seconds(30);
                for (const ordinal of others) {
                    const late = witnesses[ordinal]!.fromOtherClusters(clusterId, minute);
                    const after = late.length > 0 ? Math.round((late.at(-1)!.at - thawed) / 1000) : 0;
                    assert.equal(
                        late.length,
                        0,
                        `ordinal ${ordinal} of the superseded generation still acknowledged writes ${after} s after it resumed`,
                    );
                }
                await rolling;
                await renewed(world, [0, 1, 2]);
                // Check only the others: the survivor's data was also quarantined, when the snapshot replaced it.
                const quarantined = await quarantinedOrdinals(world);
                const gone = others.filter((ordinal) => !quarantined.includes(ordinal));
                assert.deepEqual(gone, [], "the data of the superseded generation is gone");
                assert.equal(await view.clusterId(), clusterId);
            } finally {
                await Promise.all(witnesses.map((witness) => witness.stop()));
            }
            await world.renamed();
            const found = await readPrefix(view.endpoint, "witness/", await login(view.endpoint, view.password));
            const lost = witnesses.flatMap((witness) =>
                witness.acknowledged.filter(({ clusterId, key }) => clusterId !== old && !found.has(key)),
            );
            assert.deepEqual(lost, [], "writes that the new generation acknowledged are lost");
            await stack.unset("confirmRollback");
            await stack.unset("recoverSnapshot");
            await stack.unset("recoverFrom");
            await stack.upped();
        },
    },
    {
        id: "58",
        title: "the cluster-state ConfigMap is edited to record a false recovery, and all pods are restarted",
        injected:
            "kubectl patch of its key `recovered`, all pods deleted; kubectl delete pvc and pod of one member, and all pods deleted again",
        alone: true,
        run: async (world) => {
            await recordFalseRecovery(world);
            await restartedWhole(world);
            await world.kept();
            await loseDisk(world, 1);
            await renewed(world, [1]);
            await restartedWhole(world);
            await renewed(world, [1]);
        },
    },
    {
        id: "58b",
        title: "the cluster-state ConfigMap records a false recovery, and one pod starts too late to refute it",
        injected:
            "all pods kept Pending; kubectl patch of the key `recovered`; two pods start, and the third once they are fenced; the doctor's correction",
        alone: true,
        run: async (world) => {
            await away(world, [2], async () => {
                await away(world, [0, 1], () => recordFalseRecovery(world));
                await waitFor("fenced members", () => askForCorrection(world), { limit: 240, interval: 2000 });
            });
            await returnedWhole(world);
            await world.kept();
        },
    },
];
