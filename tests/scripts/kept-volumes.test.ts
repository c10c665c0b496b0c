// A new stack, with another token and password, on the volumes or a snapshot file of a destroyed one.
import assert from "node:assert/strict";
import * as fs from "fs";

import { printedKeepStep } from "../support/runbook";
import { call, login } from "../support/shell/client";
import { Cluster } from "../support/shell/cluster";
import { environment } from "../support/shell/environment";
import { waitFor } from "../support/shell/wait";

const OLD_PASSWORD = "the password that destroy deleted";
const SECRET = "root-password/password";

/** Starts the cluster with the old password, on PVCs. */
async function startOld(cluster: Cluster): Promise<void> {
    const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
    for (const pod of cluster.pods) {
        const metadata = { name: `datadir-${pod.name}`, namespace: cluster.namespace };
        await environment().api.apply({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec });
        pod.spec.secrets[SECRET] = OLD_PASSWORD;
    }
    await cluster.createPods();
    await cluster.allReady();
}

async function destroy(cluster: Cluster, token = "new"): Promise<void> {
    await Promise.all(cluster.pods.map((pod) => pod.vanish()));
    await cluster.recreateClusterState();
    for (const { spec } of cluster.pods) {
        spec.env = { ...spec.env, INITIAL_CLUSTER_TOKEN: token, AUTH: "on" };
        spec.secrets[SECRET] = cluster.password;
    }
}

async function printedConfirmation(cluster: Cluster, ordinal = 0): Promise<string> {
    const { output } = await cluster.saysUnready(cluster.pod(ordinal), /confirmKeptVolumes/);
    return printedKeepStep(output).split(" ")[5]!;
}

/** As Pulumi does for a stack's first ConfigMap. */
async function permitBootstrap(cluster: Cluster): Promise<void> {
    const uid = await cluster.kubectl("get", "configmap", cluster.clusterStateName, "-o", "jsonpath={.metadata.uid}");
    await cluster.kubectl("annotate", "configmap", `${cluster.set}-recovery`, `etcd-cluster/bootstrap-in=${uid}`);
}

/** Saves the old data, destroys the stack, and requests the restore of that file on empty volumes. */
async function requestRestore(cluster: Cluster): Promise<void> {
    const pod = cluster.pod(0);
    const file = `${cluster.folder}/snapshot.db`;
    await cluster.etcdctl(pod, ["snapshot", "save", file], OLD_PASSWORD);
    await destroy(cluster);
    cluster.pods.forEach((each) => each.wipeData());
    await cluster.ask("0 first snapshot.db");
    fs.copyFileSync(file, pod.path("data/snapshot.db"));
}

async function assertKept(cluster: Cluster): Promise<void> {
    await cluster.allReady();
    for (const pod of cluster.pods) {
        assert.equal(await cluster.etcdctl(pod, ["get", "kept", "--print-value-only"]), "yes");
        await assert.rejects(login(pod.clientUrl, OLD_PASSWORD), /authentication failed/);
        await assert.rejects(fetch(`http://${pod.spec.address}:2377/version`));
        assert.equal(pod.restarts, 0);
    }
}

describe("the data of a destroyed stack", () => {
    it("continues as the same cluster although ordinal 0 lags, and serves no client before it has the new password", () =>
        Cluster.with({ replicas: 3, tls: true }, async (cluster) => {
            await startOld(cluster);
            const lagging = cluster.pod(0);
            const ids = () => cluster.pods.map((pod) => pod.file("data/member-id"));
            const members = ids();
            await lagging.delete();
            await cluster.etcdctl(cluster.pod(1), ["put", "kept", "yes"], OLD_PASSWORD);
            await destroy(cluster);
            await cluster.createPods();
            const confirmation = await printedConfirmation(cluster);

            await cluster.confirmKeptVolumes(`${confirmation.split(",")[0]},1-00000000,2-00000000`);
            await cluster.saysUnready(lagging, /no leader/);
            await cluster.saysUnready(cluster.pod(1), /REFUSED.*To keep this volume too/);
            const flags = fs.readFileSync(`/proc/${lagging.etcd}/cmdline`, "utf8").split("\0");
            assert.ok(flags.includes(`--listen-client-urls=http://${lagging.spec.env.LOCAL_ADDRESS}:2377`), `${flags}`);
            await lagging.kill9();
            await lagging.create();

            await cluster.confirmKeptVolumes(confirmation);
            await assertKept(cluster);
            assert.deepEqual(ids(), members);
            await cluster.sameData();
        }));

    for (const [title, options, token] of [
        ["with the old token, but without the old password", { token: "same", authTokenType: "jwt" }, "same"],
        ["if it has auth off and a root user", { env: { AUTH: "off" } }, "new"],
    ] as const) {
        it(`is kept ${title}`, () =>
            Cluster.with({ replicas: 1, ...options }, async (cluster) => {
                await startOld(cluster);
                await cluster.etcdctl(cluster.pod(0), ["put", "kept", "yes"], OLD_PASSWORD);
                if ("env" in options) {
                    await call(cluster.pod(0).clientUrl, "auth/user/add", { name: "root", password: OLD_PASSWORD });
                }
                await destroy(cluster, token);
                await cluster.createPods();
                await cluster.confirmKeptVolumes(await printedConfirmation(cluster));
                await assertKept(cluster);
            }));
    }

    it("is restored from a snapshot file without its password and its alarms", () =>
        Cluster.with({ replicas: 2 }, async (cluster) => {
            await startOld(cluster);
            const pod = cluster.pod(0);
            await cluster.etcdctl(pod, ["put", "kept", "yes"], OLD_PASSWORD);
            const token = await login(pod.clientUrl, OLD_PASSWORD);
            for (const alarm of ["NOSPACE", "CORRUPT"]) {
                await call(pod.clientUrl, "maintenance/alarm", { action: "ACTIVATE", memberID: "7", alarm }, token);
            }
            await requestRestore(cluster);
            await cluster.createPods();
            await assertKept(cluster);
            assert.equal(await cluster.etcdctl(pod, ["alarm", "list"]), "");
        }));

    for (const source of ["a snapshot file", "a kept volume"]) {
        it(`waits in ${source} while the Secret has another key, and continues once that is corrected`, () =>
            Cluster.with({ replicas: 1, env: { VETO_SECONDS: "8" } }, async (cluster) => {
                await startOld(cluster);
                const pod = cluster.pod(0);
                await cluster.etcdctl(pod, ["put", "kept", "yes"], OLD_PASSWORD);
                await (source === "a snapshot file" ? requestRestore(cluster) : destroy(cluster));
                pod.spec.env.PASSWORD_KEY = "mistyped";
                await pod.create();
                if (source === "a kept volume") {
                    await cluster.confirmKeptVolumes(await printedConfirmation(cluster));
                }
                await cluster.saysUnready(pod, /key 'mistyped'/);
                await pod.delete();
                pod.spec.env.PASSWORD_KEY = "password";
                await pod.create();
                await assertKept(cluster);
                assert.equal(pod.file("data/inherited"), "");
            }));
    }

    it("gets the password again if the Secret changes before root has logged in", () =>
        Cluster.with({ replicas: 1 }, async (cluster) => {
            await startOld(cluster);
            const pod = cluster.pod(0);
            await cluster.etcdctl(pod, ["put", "kept", "yes"], OLD_PASSWORD);
            await destroy(cluster);
            pod.spec.secrets[SECRET] = "a password that is replaced at once";
            await pod.create();
            const confirmation = await printedConfirmation(cluster);
            await cluster.confirmKeptVolumes(confirmation);
            await waitFor("the takeover", () => pod.file("data/inherited") === "volume", { interval: 10 });
            // While it is set, it allows another reset.
            const unset = cluster.confirmKeptVolumes("");
            await waitFor("the reset", () => pod.file("data/inherited") !== "volume", { interval: 10 });
            pod.mountSecrets({ [SECRET]: cluster.password });
            await unset;
            await assertKept(cluster);
        }));

    for (const token of ["new", "same"]) {
        it(`is the restored data, although the members that missed the restore start first, with the ${token} token`, () =>
            Cluster.with({ replicas: 3, token: "same", env: { VETO_SECONDS: "8" } }, async (cluster) => {
                await startOld(cluster);
                const pod = cluster.pod(0);
                const file = `${cluster.folder}/snapshot.db`;
                await cluster.etcdctl(pod, ["snapshot", "save", file], OLD_PASSWORD);
                fs.copyFileSync(file, pod.path("data/snapshot.db"));
                await Promise.all([cluster.pod(1).vanish(), cluster.pod(2).vanish()]);
                await cluster.ask("0 first snapshot.db");
                await cluster.waitFor("the restore", async () => (await cluster.readClusterState()).recovered);
                await cluster.allReady(0);
                await cluster.etcdctl(pod, ["put", "kept", "yes"], OLD_PASSWORD);
                await cluster.kubectl("delete", "configmap", `${cluster.set}-recovery`);
                await destroy(cluster, token);
                await permitBootstrap(cluster);

                await cluster.createPods(1, 2);
                if (token === "new") {
                    await cluster.confirmKeptVolumes(await printedConfirmation(cluster, 1));
                }
                await cluster.saysUnready(
                    cluster.pod(1),
                    /Waiting for pod \S+-0, whose volume may have newer data/,
                    60,
                );
                await cluster.createPods(0);
                await cluster.saysUnready(cluster.pod(1), /choose which data to keep/);
                assert.deepEqual(cluster.pods.map(({ etcd }) => etcd).filter(Boolean), []);
                await cluster.confirmKeptVolumes(await printedConfirmation(cluster, 1));
                await assertKept(cluster);
            }));
    }

    it("gives no token that can be guessed, when a member that missed logins with JWTs returns with simple tokens", () =>
        Cluster.with({ replicas: 3, authTokenType: "jwt" }, async (cluster) => {
            await startOld(cluster);
            const late = cluster.pod(2);
            await late.delete();
            await cluster.etcdctl(cluster.pod(0), ["put", "kept", "yes"], OLD_PASSWORD);
            for (let count = 0; count < 10; count++) {
                await login(cluster.pod(0).clientUrl, OLD_PASSWORD);
            }
            const status = await cluster.etcdctl(cluster.pod(0), ["endpoint", "status", "-w", "json"], OLD_PASSWORD);
            const { raftIndex } = JSON.parse(status)[0].Status;
            await destroy(cluster);
            cluster.pods.forEach(({ spec }) => (spec.env.ETCD_AUTH_TOKEN = "simple"));
            await cluster.createPods(0, 1);
            await cluster.confirmKeptVolumes((await printedConfirmation(cluster)).split(",").slice(0, 2).join());
            await cluster.allReady(0, 1);
            await late.create();
            await assertKept(cluster);
            for (let index = raftIndex - 12; index <= raftIndex; index++) {
                await assert.rejects(call(late.clientUrl, "auth/user/list", {}, `.${index}`), /invalid auth token/);
            }
        }));
});
