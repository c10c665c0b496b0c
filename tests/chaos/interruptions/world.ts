/**
 * A cluster whose scripts log their kill points. Consecutive runs reuse it, and its invariants are checked after each.
 */
import assert from "node:assert/strict";

import { Writer, login, put, readPrefix } from "../../support/shell/client";
import { Cluster } from "../../support/shell/cluster";
import { Points, SHELL } from "./points";

/** Milliseconds between writes. The load is light to leave CPU for the members. */
const PAUSE = 150;

export class World {
    /** All writes that were acknowledged since bootstrap. */
    private readonly acknowledged = new Map<string, string>();
    private writers = 0;
    private current: Writer | undefined;
    private formed = false;
    /** The cluster ID since bootstrap. */
    private identity: string | undefined;

    private constructor(
        readonly cluster: Cluster,
        readonly points: Points,
        readonly replicas: number,
    ) {}

    static async make(replicas: number): Promise<World> {
        const options = { replicas, initialClusterSize: replicas, shell: SHELL, env: { VETO_SECONDS: "1" } };
        const cluster = await Cluster.create(options);
        return new World(cluster, new Points(cluster), replicas);
    }

    /** Resets the cluster to its state before the first pod started. */
    async unformed(): Promise<void> {
        const { cluster } = this;
        await Promise.all(cluster.pods.map((pod) => pod.vanish()));
        cluster.pods.forEach((pod) => pod.wipeData());
        await cluster.recreateClusterState();
        this.acknowledged.clear();
        this.identity = undefined;
        this.formed = false;
    }

    /** Brings the cluster to `size` healthy members. Wipes the disks of surplus members unless `kept` is set. */
    async healthy(size: number, kept = false): Promise<void> {
        const { cluster } = this;
        if (!this.formed) {
            await this.form();
        }
        if (cluster.live().length > size) {
            await this.removeSurplus(size);
        }
        if (cluster.live().length < size) {
            await cluster.scale(size);
        }
        if (!kept) {
            cluster.pods.slice(size).forEach((pod) => pod.wipeData());
        }
        await this.settled(size);
    }

    /** Starts a writer that runs until the final checks. */
    writer(): Writer {
        const urls = () => this.cluster.live().map((pod) => pod.clientUrl);
        return (this.current = new Writer(urls, this.cluster.password, `writer/${this.writers++}/`, "root", PAUSE));
    }

    /** Stops the current writer. */
    async end(): Promise<void> {
        await this.current?.stop();
    }

    async form(): Promise<void> {
        await this.cluster.createPods(...this.ordinals(this.replicas));
        await this.settled(this.replicas);
        this.formed = true;
    }

    /** Accepts a new cluster ID, which a snapshot restore assigns. */
    expectAnotherIdentity(): void {
        this.identity = undefined;
    }

    async settled(size: number): Promise<void> {
        await this.cluster.allReady(...this.ordinals(size));
        await this.cluster.settledAt(size);
    }

    async convergedAt(size: number): Promise<void> {
        const look = async () => (await this.cluster.memberList()).length === size;
        await this.cluster.waitFor(`a member list of ${size}`, look, 150);
        await this.settled(size);
    }

    /** Asserts the invariants that must hold after every run, whichever pod was killed. */
    async judge(size: number, writer: Writer): Promise<void> {
        const { cluster } = this;
        await this.settled(size);
        const before = writer.acknowledged.size;
        await cluster.waitFor("a write to be acknowledged", () => writer.acknowledged.size > before);
        await this.collect(writer);
        const pods = cluster.pods.slice(0, size);
        const url = pods[0]!.clientUrl;
        const found = await readPrefix(url, "writer/", await login(url, cluster.password));
        const lost = [...this.acknowledged].filter(([key, value]) => found.get(key) !== value);
        assert.deepEqual(lost, [], "acknowledged writes were lost");

        const clusterState = await cluster.readClusterState();
        this.identity ??= clusterState.formed;
        assert.match(this.identity ?? "", /^[0-9a-f]+$/, "the cluster-state ConfigMap does not record the bootstrap");
        const identities = await Promise.all(pods.map((pod) => cluster.clusterId(pod)));
        assert.deepEqual(
            new Set([clusterState.formed, ...identities]),
            new Set([this.identity]),
            "there is a second cluster",
        );
        assert.equal(clusterState.root, "made");
        for (const ordinal of this.ordinals(this.replicas)) {
            assert.match(clusterState[`member-${ordinal}`] ?? "", /^started [0-9a-f]{32}$/);
        }
        const running = cluster.live().map(({ name }) => name);
        assert.deepEqual(
            running,
            pods.map(({ name }) => name),
        );
        for (const pod of pods) {
            await assert.rejects(
                put(pod.clientUrl, "key", "value"),
                /user name is empty/,
                `auth is off at ${pod.name}`,
            );
        }
        await cluster.sameData();
    }

    /** Stops a writer and records its acknowledged writes. */
    async collect(writer: Writer): Promise<void> {
        await writer.stop();
        writer.acknowledged.forEach((value, key) => this.acknowledged.set(key, value));
    }

    /** Removes surplus members directly, because the scripts' scale-down is not under test here. */
    private async removeSurplus(size: number): Promise<void> {
        const { cluster } = this;
        await cluster.setReplicas(size);
        const members = await cluster.memberList(cluster.pod(0));
        for (const pod of cluster.pods.slice(size).filter(({ running }) => running)) {
            const { id } = members.find(({ name }) => name === pod.name)!;
            await cluster.etcdctl(cluster.pod(0), ["member", "remove", id]);
            await pod.vanish();
        }
        await cluster.controllerHasSeen();
    }

    private ordinals(size: number): number[] {
        return [...Array(size).keys()];
    }
}
