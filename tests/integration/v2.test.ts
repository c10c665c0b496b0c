// The API of version 2, on the last minor that has it: nobody gets in without the password, and etcd 3.6 comes when its data has gone.
import assert from "assert";

import { Cluster } from "../support/shell/cluster";
import { environment, imageOf } from "../support/shell/environment";
import type { FakePod } from "../support/shell/pod";

const VERSION = "3.5.35";
/** One more member, as a request of this API has it. */
const MEMBER = JSON.stringify({ peerURLs: ["http://127.0.0.1:1"] });

describe("the API of version 2", () => {
    let image: string;
    before("an image of etcd 3.5", () => {
        image = imageOf(VERSION);
    });

    /** As a client would ask it; the status, and what it was told. */
    async function ask(pod: FakePod, method: string, path: string, password?: string, body?: string) {
        const login = password && { authorization: `Basic ${Buffer.from(`root:${password}`).toString("base64")}` };
        const form = {
            "content-type": path.startsWith("keys") ? "application/x-www-form-urlencoded" : "application/json",
        };
        const answer = await fetch(`${pod.clientUrl}/v2/${path}`, { method, headers: { ...login, ...form }, body });
        return { status: answer.status, text: await answer.text() };
    }
    const statusOf = async (...args: Parameters<typeof ask>) => (await ask(...args)).status;

    it("asks for the password of user root, also after that is another one", async () => {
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

            // As scripts of its time have it: with the password on the command line, so this one is not watched for.
            const typed = "typed-by-hand";
            for (const pod of cluster.pods) {
                pod.mountSecrets({ "root-password/password": typed, "root-password/previous": password });
            }
            await cluster.waitFor("that one", async () => (await statusOf(second, "GET", "keys/key", typed)) === 200);
            const etcdctl = async (...args: string[]) => {
                const asks = `ETCDCTL_API=2 exec etcdctl --endpoints=${second.clientUrl} --username=root:${typed} "$@"`;
                return (await second.exec(["/toolbox/sh", "-c", asks, "sh", ...args], 60)).output;
            };
            assert.equal(await etcdctl("get", "/key"), "mine\n");
            assert.equal((await etcdctl("member", "list")).trim().split("\n").length, 2);
            // The v3 API has auth on, and knows nobody who comes by this one.
            assert.match(await etcdctl("member", "add", "other", "http://127.0.0.1:1"), /has no leader/);
            assert.match(second.log, /failed to add a member.*auth: user name is empty/);
        });
    });

    it("holds up etcd 3.6 until its data has gone", async () => {
        const env = { ETCD_ENABLE_V2: "true", ETCD_SNAPSHOT_COUNT: "10" };
        await Cluster.with({ replicas: 1, tls: false, version: VERSION, image, env }, async (cluster) => {
            const { password } = cluster;
            const pod = cluster.pod(0);
            await cluster.createPods();
            await cluster.allReady();
            assert.equal(await statusOf(pod, "PUT", "keys/key", password, "value=mine"), 201);
            const found = async () => (await cluster.readMarker())["v2-0"];
            /** The same member, without that API. */
            const closed = async () => {
                await cluster.wantMinor("3.5");
                await pod.delete();
                delete pod.spec.env["ETCD_ENABLE_V2"];
                await pod.create();
                await cluster.allReady();
                await cluster.wantMinor("3.6");
            };
            await cluster.wantMinor("3.6");
            await cluster.waitFor("that it is served", async () => (await found()) === "served");
            await closed();
            await cluster.waitFor("what the member has found", async () =>
                /^detected custom/.test((await found()) ?? ""),
            );
            await cluster.wantMinor("3.5");
            await pod.delete();
            Object.assign(pod.spec.env, env);
            await pod.create();
            await cluster.allReady();

            // What docs/migration.md has under "The v2 API".
            assert.equal(await statusOf(pod, "DELETE", "keys/key", password), 200);
            assert.equal(await statusOf(pod, "DELETE", "auth/enable", password), 200);
            assert.equal(await statusOf(pod, "DELETE", "auth/users/root"), 200);
            assert.equal(await statusOf(pod, "DELETE", "auth/roles/guest"), 200);
            assert.equal(await statusOf(pod, "POST", "members", undefined, MEMBER), 500);
            const writer = cluster.writer();
            await cluster.waitFor("a snapshot", () => writer.acknowledged.size > 30);
            await writer.stop();
            await closed();
            await cluster.waitFor("a look that finds nothing", async () => (await found()) === "none");

            await pod.delete();
            pod.spec.image = environment().image;
            await pod.create();
            await cluster.allReady();
            assert.deepEqual(await writer.lost(pod.clientUrl), []);
        });
    });
});
