// A pod is Ready only when auth is enabled with the configured root password, unless auth is turned off.
import assert from "node:assert/strict";
import { spawn } from "child_process";
import { createHash } from "crypto";
import { once } from "events";

import { call, login, put, Writer } from "../support/shell/client";
import { Cluster } from "../support/shell/cluster";
import { environment } from "../support/shell/environment";
import { PodObjects } from "../support/shell/pod-objects";

describe("auth", () => {
    for (const authTokenType of ["simple", "jwt"] as const) {
        it(`rejects clients without a password, and accepts one ${authTokenType} token on every member`, async () => {
            await Cluster.with({ replicas: 3, authTokenType }, async (cluster) => {
                await cluster.createPods();
                await cluster.allReady();
                for (const pod of cluster.pods) {
                    await assert.rejects(put(pod.clientUrl, "key", "value"), /user name is empty/);
                    await assert.rejects(call(pod.clientUrl, "kv/range", { key: "a2V5" }), /user name is empty/);
                    await assert.rejects(login(pod.clientUrl, "wrong"), /authentication failed/);
                }
                const token = await login(cluster.pod(0).clientUrl, cluster.password);
                assert.equal(token.split(".").length, authTokenType === "jwt" ? 3 : 2);
                for (const pod of cluster.pods) {
                    await put(pod.clientUrl, `from ${pod.name}`, "value", token);
                    await put(cluster.pod(0).clientUrl, "back", "value", await login(pod.clientUrl, cluster.password));
                }
            });
        });
    }

    it("is turned off by the rollout, stays off after a restart, and is turned on again by a member", async () => {
        await Cluster.with({ replicas: 1 }, async (cluster) => {
            const pod = cluster.pod(0);
            const restartWith = async (auth: "on" | "off") => {
                await pod.delete();
                pod.spec.env.AUTH = auth;
                await pod.create();
                await cluster.allReady();
            };
            const rollOut = async () => {
                const job = await cluster.addRollout({ AUTH: "off" });
                await job.create();
                await cluster.waitFor("the rollout to end", () => job.exit);
                assert.equal(job.exit!.code, 0, job.said);
            };
            await cluster.createPods();
            await cluster.allReady();
            const pods = new PodObjects(cluster);
            await pods.newest("new");
            await pods.add(0, "new");

            await restartWith("off");
            await assert.rejects(put(pod.clientUrl, "key", "value"), /user name is empty/);
            await rollOut();
            await put(pod.clientUrl, "key", "value");
            await restartWith("off");
            // A later rollout finds auth disabled already.
            await rollOut();
            await put(pod.clientUrl, "key", "value");

            await restartWith("on");
            await assert.rejects(put(pod.clientUrl, "key", "value"), /user name is empty/);
            await put(pod.clientUrl, "key", "value", await login(pod.clientUrl, cluster.password));
        });
    });

    it("is enabled before a pod first becomes Ready", async () => {
        await Cluster.with({ replicas: 3 }, async (cluster) => {
            await cluster.createPods();
            // Check readiness first: from the moment a pod is Ready, it must reject anonymous clients.
            await Promise.all(
                cluster.pods.map(async (pod) => {
                    await cluster.waitFor(`${pod.name} to be ready`, async () => (await pod.ready()).code === 0);
                    await assert.rejects(put(pod.clientUrl, "key", "value"), /user name is empty/);
                }),
            );
        });
    });

    it("keeps the pod unready, with a reason, when the Secret holds the wrong password", async () => {
        await Cluster.with({ replicas: 1 }, async (cluster) => {
            const pod = cluster.pod(0);
            await cluster.createPods();
            await cluster.allReady();
            await pod.delete();
            pod.spec.secrets["root-password/password"] = "something else";
            await pod.create();
            await cluster.saysUnready(pod, /does not accept the password in Secret/);
            assert.equal((await pod.live()).code, 0);
            await pod.delete();
            pod.spec.secrets["root-password/password"] = cluster.password;
            await pod.create();
            await cluster.allReady();
        });
    });

    it("lets a pod that was never Ready continue once the Secret holds etcd's password as the previous one", async () => {
        await Cluster.with({ replicas: 1 }, async (cluster) => {
            const pod = cluster.pod(0);
            await cluster.createPods();
            await cluster.allReady();
            await pod.delete();
            pod.spec.secrets["root-password/password"] = "another-password";
            await pod.create();
            await cluster.saysUnready(pod, /does not accept the password in Secret/);
            // This is the effect of docs/troubleshooting.md, 'Wrong root password'.
            pod.mountSecrets({
                "root-password/password": "another-password",
                "root-password/previous": cluster.password,
            });
            await cluster.waitFor("the pod to be Ready", async () => (await pod.ready()).code === 0);
        });
    });

    it("keeps the pod unready, with a reason, when etcd has unknown users", async () => {
        await Cluster.with({ replicas: 1 }, async (cluster) => {
            const pod = cluster.pod(0);
            await cluster.createPods();
            await cluster.allReady();
            // An administrator disables auth and adds a user.
            await cluster.etcdctl(pod, ["auth", "disable"]);
            await cluster.etcdctl(pod, ["user", "add", "mallory", "--no-password"], "");
            await pod.kill9();
            await pod.start();
            await cluster.saysUnready(pod, /'mallory'/);
            await put(pod.clientUrl, "auth", "still off");
            await cluster.etcdctl(pod, ["user", "delete", "mallory"], "");
            await cluster.allReady();
            await assert.rejects(put(pod.clientUrl, "key", "value"), /user name is empty/);
        });
    });

    it("does not take over a root user that someone else created before auth was enabled", async () => {
        await Cluster.with({ replicas: 1 }, async (cluster) => {
            const pod = cluster.pod(0);
            await cluster.createPods();
            await cluster.allReady();
            await cluster.etcdctl(pod, ["auth", "disable"]);
            // Make the cluster state say that the scripts have not created the root user yet.
            const patch = JSON.stringify([{ op: "remove", path: "/data/root" }]);
            await cluster.kubectl("patch", "configmap", cluster.clusterStateName, "--type=json", "-p", patch);
            await pod.kill9();
            await pod.start();
            await cluster.saysUnready(pod, /a user 'root' that this program did not create/);
            await put(pod.clientUrl, "auth", "still off");
            // One of the two fixes that the message suggests.
            await cluster.etcdctl(pod, ["user", "delete", "root"], "");
            await cluster.allReady();
            await assert.rejects(put(pod.clientUrl, "key", "value"), /user name is empty/);
            await login(pod.clientUrl, cluster.password);
        });
    });

    it("rotates the root password under writes without a restart, and rejects the old password afterwards", async () => {
        await Cluster.with({ replicas: 3 }, async (cluster) => {
            const password = `new$"'\\password`;
            environment().leaks.forbid(password);
            const pods = cluster.pods;
            await cluster.createPods();
            await cluster.allReady();
            // The application has its own user.
            for (const args of [
                ["user", "add", "app:application"],
                ["role", "add", "app"],
                ["role", "grant-permission", "app", "--prefix=true", "readwrite", "app/"],
                ["user", "grant-role", "app", "app"],
            ]) {
                await cluster.etcdctl(pods[0]!, args);
            }
            const writer = new Writer(() => pods.map(({ clientUrl }) => clientUrl), "application", "app/", "app");
            await cluster.waitFor("writes", () => writer.acknowledged.size > 20);

            const secrets = { "root-password/password": password, "root-password/previous": cluster.password };
            const opens = (url: string) => (word: string) =>
                login(url, word).then(
                    () => true,
                    () => false,
                );
            // The kubelets update the Secret one pod at a time, and pods may be killed or recreated meanwhile.
            pods[1]!.mountSecrets(secrets);
            await pods[1]!.kill9();
            await pods[1]!.start();
            await cluster.waitFor("the new password", () => opens(pods[0]!.clientUrl)(password));
            pods[0]!.mountSecrets(secrets);
            await pods[2]!.vanish();
            await pods[2]!.create();
            await cluster.saysUnready(pods[2]!, /does not accept the password in Secret/);
            pods[2]!.mountSecrets(secrets);
            await cluster.allReady();
            for (const { clientUrl } of pods) {
                assert.deepEqual(await Promise.all([cluster.password, password].map(opens(clientUrl))), [false, true]);
            }
            const verifiedHashes = () => pods.map((pod) => pod.file("state/auth-verified").split(" ")[0]);
            const hash = createHash("sha256").update(password).digest("hex");
            await cluster.waitFor("every pod to verify the new password", () =>
                verifiedHashes().every((proof) => proof === hash),
            );
            assert.equal(pods[0]!.restarts, 0);
            assert.deepEqual(
                cluster.live().flatMap((pod) => (/has the new password/.test(pod.said) ? [pod.name] : [])),
                [pods[1]!.name],
            );

            const before = writer.acknowledged.size;
            await cluster.waitFor("a write after the rotation", () => writer.acknowledged.size > before);
            await writer.stop();
            assert.deepEqual(await writer.lost(pods[0]!.clientUrl), []);
        });
    });

    it("has a leak detector that notices a password on a command line", async () => {
        const secret = "a secret that only this test knows";
        environment().leaks.forbid(secret);
        const command = ["-c", "echo begun; sleep 30", Buffer.from(secret).toString("base64")];
        const leaking = spawn("sh", command, { detached: true });
        await once(leaking.stdout, "data");
        const leaks = await environment().leaks.take();
        process.kill(-leaking.pid!);
        assert.equal(leaks.length, 1);
        await new Promise((resolve) => leaking.once("exit", resolve));
        await environment().leaks.take();
    });
});
