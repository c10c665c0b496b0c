/** The steps of the check. Each builds on the previous one, and ends with a healthy cluster that has all its data. */
import { spawn } from "child_process";
import * as path from "path";

import type { V1PersistentVolumeClaim } from "@kubernetes/client-node";

import { poll, type PlainArgs } from "../../../components/etcd-cluster/for-cli";
import type { Cluster } from "../../cluster/cluster";
import { isHealthy } from "../../cluster/evidence";
import { collect } from "../../cluster/kubectl";
import { memberAt, readView, type Member, type View } from "../../cluster/view";
import { awaitSuccessor, awaitView, deleteVolume } from "../../cluster/wait";
import { describeSlowness, findSlowness, isSustained, SLOW_MANUAL, type Slowness } from "../../diagnosis/slow";
import { log } from "../../terminal/output";
import { Client, type Write } from "./client";
import type { ThrowawayStack } from "./stack";

export interface Measured {
    /** The writes that etcd acknowledged during the step. */
    writes?: number;
    /** The longest time between two acknowledged writes, in seconds. */
    gap?: number;
    /** A problem that does not fail the step. */
    warning?: string;
}

/** The schedule is yearly, because the check takes its own backup. `ephemeralStorage` gives the work directory a `sizeLimit`. */
const BACKUP = { schedule: "0 0 1 1 *", volume: "backups", ephemeralStorage: "768Mi" };
const RESUME_SECONDS = 120;
/** Twice the time after which a slow disk counts as sustained. */
const VERDICT_SECONDS = 120;

/** Gives the doctor's verdict on the members' disks. While a disk has only just been slow, it waits for more evidence. */
export async function judgeDisks(read: () => Promise<View>, signal?: AbortSignal): Promise<Measured> {
    let disks: Slowness[] = [];
    await poll({ limitMs: VERDICT_SECONDS * 1000, signal }, async () => {
        disks = findSlowness(await read()).filter(({ id }) => id === "slow-disk");
        return disks.every(({ verdict }) => verdict !== "new");
    });
    const text = `${describeSlowness(disks)} Try a faster StorageClass with --set storageClass=CLASS. See ${SLOW_MANUAL}`;
    if (disks.some(isSustained)) {
        throw new Error(text);
    }
    return disks.length > 0 ? { warning: text } : {};
}

export class Journey {
    readonly steps: Record<string, () => Promise<Measured | void>> = {
        create: () => this.create(),
        load: () => this.load(),
        "disk speed": () => judgeDisks(() => readView(this.cluster), this.signal),
        "scale to 5": () => this.underLoad(() => this.change({ replicas: 5 })),
        "scale to 1": () => this.underLoad(() => this.change({ replicas: 1 })),
        "scale to 3": () => this.underLoad(() => this.change({ replicas: 3 })),
        "rolling change": () => this.underLoad(() => this.restartAll()),
        "lost disk": () => this.underLoad(() => this.loseDisk()),
        backup: () => this.underLoad(() => this.backUp()),
        restore: () => this.restore(),
    };

    private readonly client: Client;
    private hash = "";
    private backedUp: Write[] = [];

    constructor(
        private readonly cluster: Cluster,
        private readonly stack: ThrowawayStack,
        private args: PlainArgs,
        private readonly signal: AbortSignal,
    ) {
        this.client = new Client(cluster);
    }

    /** Runs `doctor` and `report` after a failure, because the evidence is about to be deleted with the namespace. */
    async explain(): Promise<void> {
        if (await readView(this.cluster).catch(() => undefined)) {
            for (const words of [["doctor"], ["report", `${this.cluster.namespace}-report.json`]]) {
                log((await this.command(words)).output);
            }
        }
    }

    private async create(): Promise<void> {
        await this.change({ replicas: 3 });
    }

    private async load(): Promise<void> {
        await this.client.start(await readView(this.cluster), this.args);
        await this.client.load();
        this.hash = await this.client.readDataHash();
    }

    private async change(changes: PlainArgs): Promise<View> {
        this.args = { ...this.args, ...changes };
        await this.stack.up(this.args);
        return this.awaitHealthy();
    }

    private async restartAll(): Promise<void> {
        const podUid = ({ pod }: Member) => pod?.metadata?.uid;
        const before = (await readView(this.cluster)).members.map(podUid);
        const { members } = await this.change({ restartTrigger: "check" });
        const kept = members.find((member) => before.includes(podUid(member)));
        if (kept) {
            throw new Error(`pulumi up succeeded, but ${kept.name} was not restarted`);
        }
    }

    private async loseDisk(): Promise<void> {
        const member = memberAt(await readView(this.cluster), 1);
        await deleteVolume(this.cluster, member);
        await awaitSuccessor(this.cluster, member);
        const { membership } = await this.awaitHealthy();
        if (membership!.members.some(({ id }) => id === member.report?.metrics?.id)) {
            throw new Error(`${member.name} has kept its member ID, although its PVC was deleted`);
        }
    }

    private async backUp(): Promise<void> {
        const { claim } = memberAt(await readView(this.cluster), 0);
        const { accessModes, resources, storageClassName } = claim!.spec!;
        await this.cluster.write<V1PersistentVolumeClaim>({
            apiVersion: "v1",
            kind: "PersistentVolumeClaim",
            metadata: { name: BACKUP.volume, labels: this.args.commonLabels, annotations: this.args.commonAnnotations },
            spec: { accessModes, resources, storageClassName },
        });
        await this.change({ backup: BACKUP });
        this.backedUp = await this.client.readAcknowledged();
        await this.succeed("backup", "now");
    }

    private async restore(): Promise<void> {
        const { members } = await readView(this.cluster);
        await Promise.all(members.map((member) => deleteVolume(this.cluster, member)));
        for (const member of members) {
            await awaitSuccessor(this.cluster, member, ({ report }) => report?.hasData === false);
        }
        await this.succeed("restore", "backup:latest", "--yes");
        await this.awaitHealthy();
        await this.awaitNextWrite();
        await this.verify(this.backedUp);
    }

    private async underLoad(work: () => Promise<unknown>): Promise<Measured> {
        const first = (await this.awaitNextWrite()).length - 1;
        await work();
        const writes = await this.awaitNextWrite();
        await this.verify(writes);
        const gaps = writes.slice(first + 1).map(({ time }, index) => time - writes[first + index]!.time);
        return { writes: gaps.length, gap: Number(Math.max(...gaps).toFixed(1)) };
    }

    /** Waits for one more acknowledged write, and returns all of them. */
    private async awaitNextWrite(): Promise<Write[]> {
        const { length } = await this.client.readAcknowledged();
        const writes = await poll({ limitMs: RESUME_SECONDS * 1000, signal: this.signal }, async () => {
            const all = await this.client.readAcknowledged();
            return all.length > length && all;
        });
        this.signal.throwIfAborted();
        if (writes) {
            return writes;
        }
        throw new Error(
            `for ${RESUME_SECONDS} s, no write through Service ${this.cluster.names.clientService} succeeded`,
        );
    }

    private async verify(acknowledged: Write[]): Promise<void> {
        const stored = await this.client.readStoredKeys();
        const lost = acknowledged.filter(({ key }) => !stored.has(key));
        if (lost.length > 0) {
            throw new Error(`${lost.length} acknowledged writes are missing, such as ${lost[0]!.key}`);
        }
        if ((await this.client.readDataHash()) !== this.hash) {
            throw new Error("the data differs from the data that was loaded");
        }
    }

    private awaitHealthy(): Promise<View> {
        const { replicas } = this.args;
        return awaitView(this.cluster, "healthy members", ({ members, membership }) => {
            const voters = membership?.members.filter(({ isLearner }) => !isLearner);
            return voters?.length === replicas && members.filter(isHealthy).length === replicas;
        });
    }

    private async succeed(...words: string[]): Promise<void> {
        const { status, output } = await this.command(words);
        if (status !== 0) {
            throw new Error(`etcd-cluster ${words.join(" ")} failed:\n${output}`);
        }
    }

    private async command(words: string[]): Promise<{ status: number; output: string }> {
        this.signal.throwIfAborted();
        const child = spawn(process.execPath, [path.resolve(process.argv[1]!), ...this.cluster.flags, ...words]);
        const { status, stdout, stderr } = await collect(child, { seconds: 3600, signal: this.signal });
        return { status, output: `${stderr}${stdout}`.trim() };
    }
}
