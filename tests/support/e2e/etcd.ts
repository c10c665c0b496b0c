// Inspects a stack's etcd cluster: members, cluster ID, data consistency, leader and pod restarts.
import { read } from "./api";
import type { EtcdStack } from "./stack";
import { call, login, Writer } from "../shell/client";
import { waitFor } from "../shell/wait";
import { trust } from "../trust";

const WRITER_PAUSE_MS = 50;

export interface Member {
    id: string;
    name: string;
    learner: boolean;
}

export interface Pod {
    name: string;
    uid: string;
    address: string;
    node: string;
    ready: boolean;
    restarts: number;
    containerId: string;
}

interface PodObject {
    metadata: { name: string; uid: string; deletionTimestamp?: string };
    spec: { nodeName?: string };
    status: {
        podIP?: string;
        conditions?: { type: string; status: string }[];
        containerStatuses?: { restartCount: number; containerID?: string }[];
    };
}

export class EtcdView {
    private constructor(
        private readonly stack: EtcdStack,
        readonly endpoint: string,
        readonly endpoints: string[],
        readonly password: string,
    ) {}

    static async of(stack: EtcdStack): Promise<EtcdView> {
        const { endpoint, endpoints, rootPassword, caCert } = await stack.outputs();
        if (caCert) {
            trust(`${stack.namespace}/${stack.name}`, caCert as string);
        }
        return new EtcdView(stack, endpoint as string, endpoints as string[], rootPassword as string);
    }

    /** A pod's client URL by IP address, which avoids DNS. */
    urlOf({ address }: { address: string }): string {
        return `${new URL(this.endpoint).protocol}//${address}:2379`;
    }

    /** Logs in, with retries: just after a fault a member may not know the leader yet. */
    private token(url = this.endpoint): Promise<string> {
        return waitFor(`a login at ${url}`, () => login(url, this.password));
    }

    /** A linearizable member list, sorted by name. */
    async members(): Promise<Member[]> {
        const token = await this.token();
        const { members } = (await call(this.endpoint, "cluster/member/list", { linearizable: true }, token)) as {
            members: { ID: string; name?: string; isLearner?: boolean }[];
        };
        return members
            .map(({ ID, name = "", isLearner = false }) => ({ id: ID, name, learner: isLearner }))
            .sort((a, b) => (a.name < b.name ? -1 : 1));
    }

    /** Waits until {@link complete} succeeds, and returns the members. */
    async settled(replicas: number): Promise<Member[]> {
        return waitFor(`${replicas} started voters`, () => this.complete(replicas), { limit: 240, interval: 500 });
    }

    /**
     * Returns the members. Throws unless they are exactly the ordinals 0 to n-1, all started voters with Ready pods.
     */
    async complete(replicas: number): Promise<Member[]> {
        const wanted = Array.from({ length: replicas }, (_, ordinal) => `${this.stack.name}-${ordinal}`);
        const members = await this.members();
        const pods = await this.pods();
        const right = members.map(({ name }) => name).join() === wanted.join();
        const voters = members.every(({ learner }) => !learner);
        if (!right || !voters || pods.length !== replicas || !pods.every(({ ready }) => ready)) {
            throw new Error(JSON.stringify({ members, pods }));
        }
        return members;
    }

    /** Returns the cluster ID. Throws if the members disagree. */
    async clusterId(): Promise<string> {
        const ids = new Set<string>();
        for (const pod of await this.pods()) {
            const url = this.urlOf(pod);
            const token = await this.token(url);
            const status = await waitFor(`the status of ${url}`, () => call(url, "maintenance/status", {}, token));
            ids.add((status as { header: { cluster_id: string } }).header.cluster_id);
        }
        if (ids.size !== 1) {
            throw new Error(`the members have different cluster IDs: ${[...ids].join(", ")}`);
        }
        return [...ids][0]!;
    }

    /** Waits until all members have the same data at one revision. Writes may continue meanwhile. */
    async sameData(): Promise<void> {
        await waitFor("equal hashkv", async () => {
            const pods = await this.pods();
            const token = await this.token();
            const { header } = (await call(this.endpoint, "kv/range", { key: "AA==" }, token)) as {
                header: { revision: string };
            };
            const hashes = await Promise.all(pods.map((pod) => this.hash(this.urlOf(pod), header.revision)));
            if (new Set(hashes).size !== 1) {
                throw new Error(hashes.join());
            }
            return true;
        });
    }

    /** The newest revision. */
    async revision(): Promise<number> {
        const token = await this.token();
        const { header } = (await call(this.endpoint, "kv/range", { key: "AA==" }, token)) as {
            header: { revision: string };
        };
        return Number(header.revision);
    }

    /** Discards all revisions but the newest. */
    async compact(): Promise<void> {
        const revision = String(await this.revision());
        await call(this.endpoint, "kv/compaction", { revision }, await this.token());
    }

    /** Rewrites the database file of one member. */
    async defragment(url: string): Promise<void> {
        await call(url, "maintenance/defragment", {}, await this.token(url));
    }

    /** Asks the leader to hand over to that ordinal. */
    async moveLeader(ordinal: number): Promise<void> {
        const target = (await this.members()).find(({ name }) => name === `${this.stack.name}-${ordinal}`);
        const leader = (await this.pods())[await this.leader()]!;
        const url = this.urlOf(leader);
        const token = await this.token(url);
        await call(url, "maintenance/transfer-leadership", { targetID: target!.id }, token);
    }

    private async hash(url: string, revision: string): Promise<string> {
        const token = await this.token(url);
        const { hash, compact_revision } = await call(url, "maintenance/hashkv", { revision }, token);
        return `${String(hash)} ${String(compact_revision)}`;
    }

    /** Ordinal of the leader. */
    async leader(): Promise<number> {
        const { ordinal } = await waitFor("a leader", async () => {
            const token = await this.token();
            const { leader } = (await call(this.endpoint, "maintenance/status", {}, token)) as { leader: string };
            const name = (await this.members()).find(({ id }) => id === leader)?.name;
            return name === undefined ? undefined : { ordinal: Number(name.split("-").pop()) };
        });
        return ordinal;
    }

    /** The pods that are not terminating, sorted by name. */
    async pods(): Promise<Pod[]> {
        const labelSelector = `app=etcd,k8s-app=${this.stack.name}`;
        const { items } = (await read(`/api/v1/namespaces/${this.stack.namespace}/pods`, { labelSelector })) as {
            items: PodObject[];
        };
        return items
            .filter(({ metadata }) => !metadata.deletionTimestamp)
            .map(({ metadata, spec, status }) => ({
                name: metadata.name,
                uid: metadata.uid,
                address: status.podIP ?? "",
                node: spec.nodeName ?? "",
                ready: status.conditions?.some(({ type, status: is }) => type === "Ready" && is === "True") ?? false,
                restarts: status.containerStatuses?.[0]?.restartCount ?? 0,
                containerId: status.containerStatuses?.[0]?.containerID?.replace(/^.*\/\//, "") ?? "",
            }))
            .sort((a, b) => (a.name < b.name ? -1 : 1));
    }

    /** Starts a client that writes to the client Service. At full speed, it would starve the tests that run beside it. */
    writer(): Writer {
        return new Writer(() => [this.endpoint], this.password, "writer/", "root", WRITER_PAUSE_MS);
    }
}
