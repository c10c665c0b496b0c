// etcd keeps one "active" flag per peer. A failed request clears it, and only a new connection sets it again.
import assert from "node:assert/strict";
import { once } from "events";
import * as fs from "fs";
import { createServer, type AddressInfo, type Socket } from "net";
import * as path from "path";

import { SCRIPTS } from "../../tools/support/scripts";
import { Cluster } from "../support/shell/cluster";
import type { FakePod } from "../support/shell/pod";

/** How many raft messages etcd posts to a peer at a time while it has no stream to it. */
const PARALLEL_POSTS = 4;

/** Stands for a pod's previous address: posts to it hang until the test makes them fail. */
async function deadAddress() {
    const posts: Socket[] = [];
    const server = createServer((socket) => {
        socket.on("error", () => undefined);
        socket.once("data", (request) => (String(request).startsWith("POST") ? posts.push(socket) : socket.destroy()));
    });
    await once(server.listen(0, "127.0.0.1").unref(), "listening");
    return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, posts };
}

async function countOf(pod: FakePod, id: string): Promise<number> {
    const metrics = await (await fetch(`${pod.metricsUrl}/metrics`)).text();
    return Number(new RegExp(`^etcd_network_active_peers\\{.*Remote="${id}"\\} (\\d+)$`, "m").exec(metrics)?.[1]);
}

const seesAsActive = async (pod: FakePod, id: string): Promise<boolean> => (await countOf(pod, id)) === 1;

describe("a member whose old address fails after its new one has answered", () => {
    it("reconnects before it is Ready, so that the leader still adds members", () =>
        Cluster.with({ replicas: 3, tls: false, env: { CONFIRM_SECONDS: "8" } }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            const members = await cluster.settledAt(3);
            const leader = await cluster.leader();
            const pod = cluster.pods.find((each) => each !== leader)!;
            const { id } = members.find(({ name }) => name === pod.name)!;
            const { url, posts } = await deadAddress();

            await cluster.etcdctl(leader, ["member", "update", id, `--peer-urls=${url}`]);
            await pod.vanish();
            await cluster.waitFor("hanging posts", async () => posts.length >= PARALLEL_POSTS);
            await pod.create();
            await cluster.waitFor("the new URL", async () =>
                (await cluster.memberList(leader)).every(({ peerUrl }) => peerUrl !== url),
            );
            // The first failure frees a sender, which delivers the queued messages to the new URL.
            posts.pop()!.destroy();
            await cluster.waitFor("the leader to connect", () => seesAsActive(leader, id));
            await cluster.etcdctl(pod, ["get", "any-key"]);
            posts.forEach((post) => post.destroy());

            await cluster.allReady();
            assert.ok(await seesAsActive(leader, id), "the leader counts a Ready member as inactive");
            assert.match(pod.said, /restarting etcd once to reconnect/);
            assert.deepEqual(await cluster.settledAt(3), members);
            const add = ["member", "add", "next", "--learner", "--peer-urls=http://next.example:2380"];
            await cluster.waitFor("the leader to add a member", () => cluster.etcdctl(leader, add), 30);
        }));
});

describe("a member whose peer has received a snapshot", () => {
    const env = { ETCD_SNAPSHOT_COUNT: "10", ETCD_SNAPSHOT_CATCHUP_ENTRIES: "10" };

    /** Runs `work` with a follower that etcd counts twice on `peer`, the other follower. */
    const afterSnapshot = (work: (cluster: Cluster, pod: FakePod, others: FakePod[]) => Promise<void>) =>
        Cluster.with({ replicas: 3, tls: false, env }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            const members = await cluster.settledAt(3);
            const leader = await cluster.leader();
            const [peer, pod] = cluster.pods.filter((each) => each !== leader) as [FakePod, FakePod];
            const { id } = members.find(({ name }) => name === pod.name)!;

            await peer.vanish();
            for (let count = 0; count < 50; count++) {
                await cluster.etcdctl(leader, ["put", "key", String(count)]);
            }
            await peer.create();
            await cluster.allReady();
            assert.equal(await countOf(peer, id), 2, "etcd counts each peer again after a snapshot");
            await work(cluster, pod, [leader, peer]);
        });

    it("is Ready after a restart without restarting etcd again", () =>
        afterSnapshot(async (cluster, pod) => {
            await pod.vanish();
            await pod.create();
            await cluster.allReady();
            assert.doesNotMatch(pod.said, /restarting etcd once to reconnect|continuing anyway/);
        }));

    it("counts as cut off for replaceLostMemberAfter once it is gone, and not before", () =>
        afterSnapshot(async (cluster, pod, others) => {
            const script = `for module in env text file clock pod etcd membership; do . /scripts/lib/$module.sh; done
                ${fs.readFileSync(path.join(SCRIPTS, "replace/lost.sh"), "utf8")}
                LOST=${pod.spec.ordinal}
                etcd_read_members "$LOCAL_CLIENT_URL"
                if lost_is_cut_off '${others.map(({ spec }) => spec.ordinal).join(" ")}'; then echo cut off; else echo reached; fi`;
            const verdict = async () => (await others[0]!.exec(["/toolbox/sh", "-c", script], 60)).output.trim();
            assert.equal(await verdict(), "reached");
            await pod.vanish();
            await cluster.waitFor("the member to count as cut off", async () => (await verdict()) === "cut off", 30);
        }));
});
