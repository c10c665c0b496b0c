// The v2 API on the last minor version that has it. It requires the password, and etcd 3.6 is blocked until the v2 data
// is deleted.
import assert from "node:assert/strict";

import { Cluster } from "../support/shell/cluster";
import { environment, imageOf } from "../support/shell/environment";
import type { FakePod } from "../support/shell/pod";

const VERSION = "3.5.37";
/** The body of a v2 request that adds a member. */
const MEMBER = JSON.stringify({ peerURLs: ["http://127.0.0.1:1"] });

describe("the v2 API", () => {
    let image: string;
    before("an image of etcd 3.5", () => {
        image = imageOf(VERSION);
    });

    /** Sends a v2 request, and returns the status and the response body. */
    async function ask(pod: FakePod, method: string, path: string, password?: string, body?: string) {
        const login = password && { authorization: `Basic ${Buffer.from(`root:${password}`).toString("base64")}` };
        const form = {
            "content-type": path.startsWith("keys") ? "application/x-www-form-urlencoded" : "application/json",
        };
        const answer = await fetch(`${pod.clientUrl}/v2/${path}`, { method, headers: { ...login, ...form }, body });
        return { status: answer.status, text: await answer.text() };
    }
    const statusOf = async (...args: Parameters<typeof ask>) => (await ask(...args)).status;

    it("requires the root password, including after a rotation", async () => {
        const env = { ETCD_ENABLE_V2: "true" };
        await Cluster.with({ replicas: 2, tls: false, version: VERSION, image, env }, async (cluster) => {
            const [first, second] = cluster.pods as [FakePod, FakePod];
            await cluster.createPods();
            await cluster.allReady();
            for (const pod of cluster.pods) {
                assert.equal(await statusOf(pod, "GET", "keys/"), 401);
                assert.equal(await statusOf(pod, "PUT", "keys/key", undefined, "value=mine"), 401);
                assert.equal(await statusOf(pod, "PUT", "keys/key", "wrong", "value=mine"), 401);
                assert.equal(await statusOf(pod, "POST", "members", undefined, MEMBER), 401);
            }
            assert.equal(await statusOf(first, "PUT", "keys/key", cluster.password, "value=mine"), 201);
            assert.match((await ask(second, "GET", "keys/key?quorum=true", cluster.password)).text, /"value":"mine"/);

            const password = `new$"'\\password`;
            environment().leaks.forbid(password);
            for (const pod of cluster.pods) {
                pod.mountSecrets({ "root-password/password": password, "root-password/previous": cluster.password });
            }
            await cluster.waitFor(
                "the new password",
                async () => (await statusOf(second, "GET", "keys/key", password)) === 200,
            );
            assert.equal(await statusOf(first, "GET", "keys/key", cluster.password), 401);
            assert.equal(await statusOf(first, "GET", "keys/"), 401);

            // Legacy scripts pass the password on the command line, so the leak detector is not told about this one.
            const typed = "typed-by-hand";
            for (const pod of cluster.pods) {
                pod.mountSecrets({ "root-password/password": typed, "root-password/previous": password });
            }
            await cluster.waitFor(
                "the third password",
                async () => (await statusOf(second, "GET", "keys/key", typed)) === 200,
            );
            const etcdctl = async (...args: string[]) => {
                const asks = `ETCDCTL_API=2 exec etcdctl --endpoints=${second.clientUrl} --username=root:${typed} "$@"`;
                return (await second.exec(["/toolbox/sh", "-c", asks, "sh", ...args], 60)).output;
            };
            assert.equal(await etcdctl("get", "/key"), "mine\n");
            assert.equal((await etcdctl("member", "list")).trim().split("\n").length, 2);
            // v3 auth is enabled, and does not recognise users who log in through v2.
            assert.match(await etcdctl("member", "add", "other", "http://127.0.0.1:1"), /has no leader/);
            assert.match(second.log, /failed to add a member.*auth: user name is empty/);
        });
    });

    it("blocks etcd 3.6 until the v2 data is deleted", async () => {
        const env = { ETCD_ENABLE_V2: "true", ETCD_SNAPSHOT_COUNT: "10" };
        await Cluster.with({ replicas: 1, tls: false, version: VERSION, image, env }, async (cluster) => {
            const { password } = cluster;
            const pod = cluster.pod(0);
            await cluster.createPods();
            await cluster.allReady();
            assert.equal(await statusOf(pod, "PUT", "keys/key", password, "value=mine"), 201);
            const found = async () => (await cluster.readClusterState())["v2-0"];
            /** Restarts the member with the v2 API disabled. */
            const closed = async () => {
                await cluster.wantMinor("3.5");
                await pod.delete();
                delete pod.spec.env["ETCD_ENABLE_V2"];
                await pod.create();
                await cluster.allReady();
                await cluster.wantMinor("3.6");
            };
            await cluster.wantMinor("3.6");
            await cluster.waitFor("the member to report that it serves v2", async () => (await found()) === "served");
            await closed();
            await cluster.waitFor("the member to report v2 data", async () =>
                /^detected custom/.test((await found()) ?? ""),
            );
            await cluster.wantMinor("3.5");
            await pod.delete();
            Object.assign(pod.spec.env, env);
            await pod.create();
            await cluster.allReady();

            // The steps in docs/migration.md, 'The v2 API'.
            assert.equal(await statusOf(pod, "DELETE", "keys/key", password), 200);
            assert.equal(await statusOf(pod, "DELETE", "auth/enable", password), 200);
            assert.equal(await statusOf(pod, "DELETE", "auth/users/root"), 200);
            assert.equal(await statusOf(pod, "DELETE", "auth/roles/guest"), 200);
            assert.equal(await statusOf(pod, "POST", "members", undefined, MEMBER), 500);
            const writer = cluster.writer();
            await cluster.waitFor("a snapshot", () => writer.acknowledged.size > 30);
            await writer.stop();
            await closed();
            await cluster.waitFor("the member to report no v2 data", async () => (await found()) === "none");

            await pod.delete();
            pod.spec.image = environment().image;
            await pod.create();
            await cluster.allReady();
            assert.deepEqual(await writer.lost(pod.clientUrl), []);
        });
    });
});
