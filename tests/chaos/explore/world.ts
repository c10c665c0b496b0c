/** A cluster with its simulated environment, and the operations that a sequence can perform on them. */
import * as fs from "fs";
import * as path from "path";

import { Cluster, PASSWORD } from "../../support/shell/cluster";
import { DnsServer } from "../../support/shell/dns";
import { environment, imageWith } from "../../support/shell/environment";
import type { FakePod } from "../../support/shell/pod";
import { Client } from "./clients";
import { Clock, CLOCK_ENVIRONMENT, SHELL, SPEED } from "./clock";
import { Disk } from "./disks";
import { History } from "./history";
import { Kubelet } from "./kubelet";
import { ordinals } from "./model";
import { Objects, type Data } from "./objects";
import { Watch } from "./watch";
import { now, sleep } from "./pace";

let count = 0;

/** Twelve explorer seconds, on the scripts' clock. */
const VETO_SECONDS = 12 * SPEED;

/** The termination grace period in seconds, lengthened for a busy machine. */
const GRACE = 900;

export class World {
    readonly disks: Disk[] = [];
    readonly clients: Client[] = [];
    /** Every observed version of the cluster state, oldest first. */
    readonly clusterStates: Data[] = [];
    /** The cluster-state keys that the sequence edited, with their original values. */
    readonly edited = new Map<string, { now: string | null; before: string | null }>();
    /** Root passwords, newest first. */
    readonly passwords = [PASSWORD];
    /** Work that is still running in the background. */
    readonly background: Promise<unknown>[] = [];
    /** The clusters' tokens, the newest last. */
    readonly tokens: string[];
    /** When the current snapshot was started. */
    snapshotAt: number | undefined;
    /** The sequence has ended, so no further fault may begin. */
    isOver = false;
    ended = false;
    private requests = 0;

    private constructor(
        readonly cluster: Cluster,
        readonly dns: DnsServer,
        readonly kubelet: Kubelet,
        readonly objects: Objects,
        readonly clock: Clock,
        readonly watch: Watch,
        readonly history: History,
    ) {
        this.tokens = [cluster.token];
    }

    /** `scripts` is a directory of scripts to run instead of those under test. */
    static async make(size: number, scripts?: string): Promise<World> {
        const dns = new DnsServer(`127.200.${++count >> 8}.${count & 255}`);
        await dns.start();
        const cluster = await Cluster.create({
            replicas: 0,
            initialClusterSize: size,
            shell: SHELL,
            grace: GRACE,
            image: scripts && imageWith(scripts),
            dns,
            env: {
                VETO_SECONDS: String(VETO_SECONDS),
                ...CLOCK_ENVIRONMENT,
            },
        });
        const clock = new Clock(path.join(cluster.folder, "points"));
        fs.writeFileSync(path.join(cluster.folder, "file-modes"), "");
        const objects = new Objects(cluster, size);
        await objects.deleteClusterState();
        await objects.up(size);
        let world: World | undefined = undefined;
        const firstPod = (pod: FakePod, ordinal: number) => world!.attach(pod, ordinal);
        const history = new History();
        const watch = new Watch(history, () => cluster.pods);
        // The kubelet first calls `firstPod` on a later turn of the event loop, when `world` is set.
        const kubelet = new Kubelet(cluster, size, firstPod);
        world = new World(cluster, dns, kubelet, objects, clock, watch, history);
        kubelet.onGone = (ordinal) => {
            history.end(ordinal, "frozen");
            history.killed.push({ at: now(), pod: ordinal });
        };
        world.wants(size);
        return world;
    }

    /** `pulumi config rm recoverFrom`, and `up`. */
    async withdrawRequest(): Promise<void> {
        this.history.withdrawn.push(now());
        await this.objects.ask(undefined);
    }

    /** Sets the desired replica count. */
    wants(replicas: number): void {
        const { kubelet } = this;
        kubelet.replicas = replicas;
        const up = kubelet.up.filter((ordinal) => !kubelet.isFrozen(ordinal));
        this.history.wanted.push({ at: now(), replicas, up });
    }

    /** Ordinals that have a disk. */
    get ordinals(): number[] {
        return ordinals(this.disks.length);
    }

    pod(ordinal: number): FakePod {
        return this.cluster.pod(ordinal);
    }

    has(ordinal: number): boolean {
        return ordinal < this.disks.length;
    }

    /**
     * Whether the pod is Ready. Asks etcd first, which starts no process: the probe cannot pass unless etcd is ready.
     */
    async isReady(ordinal: number): Promise<boolean> {
        const running = this.kubelet.up.includes(ordinal) && !this.kubelet.isFrozen(ordinal);
        return running && (await this.serves(ordinal)) && (await this.pod(ordinal).ready()).code === 0;
    }

    private async serves(ordinal: number): Promise<boolean> {
        const signal = AbortSignal.timeout(7000);
        const answer = await fetch(`${this.pod(ordinal).metricsUrl}/readyz`, { signal }).catch(() => undefined);
        await answer?.body?.cancel();
        return answer?.ok ?? false;
    }

    /** Whether all pods are Ready, except Pending and frozen ones. */
    async allReady(): Promise<boolean> {
        const able = ordinals(this.kubelet.replicas).filter((each) => !this.kubelet.pending.has(each));
        for (const ordinal of able.filter((each) => !this.kubelet.isFrozen(each))) {
            if (!(await this.isReady(ordinal).catch(() => false))) {
                return false;
            }
        }
        return able.length > 0;
    }

    /** Waits up to `limit` seconds until all pods that can run are Ready. */
    async settle(limit: number): Promise<boolean> {
        const deadline = now() + limit * 1000;
        while (now() < deadline && !this.ended) {
            if (await this.allReady()) {
                return true;
            }
            await sleep(500);
        }
        return false;
    }

    /** Takes the snapshot that recoveries restore, if any member can provide one. */
    async takeSnapshot(): Promise<void> {
        const at = now();
        const part = `${this.snapshot}.part`;
        for (const ordinal of this.kubelet.up) {
            try {
                await this.cluster.etcdctl(this.pod(ordinal), ["snapshot", "save", part], this.passwords[0]);
                fs.renameSync(part, this.snapshot);
                this.snapshotAt = at;
                return;
            } catch {
                fs.rmSync(part, { force: true });
            }
        }
    }

    get snapshot(): string {
        return path.join(this.cluster.folder, "snapshot.db");
    }

    /** Whether a disk has the data of that member. */
    holds(ordinal: number, member: string): boolean {
        if (!this.has(ordinal)) {
            return false;
        }
        const wal = this.pod(ordinal).path("data/default.etcd/member/wal");
        const logs = fs.existsSync(wal) ? fs.readdirSync(wal).filter((name) => name.endsWith(".wal")) : [];
        return logs.length > 0 && this.pod(ordinal).file("data/member-id") === member;
    }

    /** Gives the cluster a new identity. */
    newToken(): void {
        this.useToken(`${this.tokens[0]}-${this.tokens.length}`);
    }

    useToken(token: string): void {
        this.tokens.push(token);
        this.ordinals.forEach((ordinal) => (this.pod(ordinal).spec.env.INITIAL_CLUSTER_TOKEN = token));
    }

    /** Returns a unique recovery request. */
    newRequest(ordinal: number, file?: string): string {
        return [ordinal, `r${++this.requests}`, ...(file ? [file] : [])].join(" ");
    }

    /** Returns a unique value for `acceptVolumes`. */
    newAcceptValue(): string {
        return `w${++this.requests}`;
    }

    async recordClusterState(): Promise<void> {
        const data = await this.objects.clusterState().catch(() => undefined);
        const refused = data?.["recovery-refused"];
        if (refused && !this.history.refused.has(refused)) {
            this.history.refused.set(refused, now());
        }
        if (data && JSON.stringify(data) !== JSON.stringify(this.clusterStates.at(-1))) {
            this.clusterStates.push(data);
        }
    }

    /** Tracks background work, which `end` waits for. */
    beside(work: Promise<unknown>): void {
        this.background.push(work.catch(() => undefined));
    }

    /** Records that a disk was wiped. */
    wiped(ordinal: number): void {
        this.history.begin(ordinal, "wiped");
        this.history.end(ordinal, "wiped");
    }

    async end(): Promise<void> {
        this.ended = true;
        this.watch.stop();
        this.clock.stop();
        await this.kubelet.stop();
        await Promise.all(this.clients.map((client) => client.stop()));
        await Promise.all(this.ordinals.map((ordinal) => this.kubelet.vanish(ordinal)));
        await Promise.all(this.background);
        await Promise.all(this.disks.map((disk) => disk.detach()));
        this.dns.stop();
        await this.cluster.destroy();
    }

    private async attach(pod: FakePod, ordinal: number): Promise<void> {
        const disk = new Disk(pod);
        await disk.attach();
        this.disks.push(disk);
        pod.spec.env.INITIAL_CLUSTER_TOKEN = this.tokens.at(-1)!;
        this.giveSecrets(pod);
        await this.objects.claim(ordinal);
        const isThere = () => this.kubelet.up.includes(ordinal);
        this.clients.push(
            new Client(ordinal, pod.clientUrl, isThere, () => this.passwords, this.history, this.cluster.set),
        );
    }

    /** Mounts the current root password Secret into a pod. */
    giveSecrets(pod: FakePod): void {
        const [password = "", previous] = this.passwords;
        pod.mountSecrets({
            "root-password/password": password,
            ...(previous !== undefined && { "root-password/previous": previous }),
        });
    }

    forbid(password: string): void {
        environment().leaks.forbid(password);
    }
}
