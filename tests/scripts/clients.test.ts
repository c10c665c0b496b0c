// The rollout creates client users in a real etcd from the list that the program generates. They get exactly the
// declared permissions, and unmanaged users are left alone.
import assert from "node:assert/strict";
import { createHash } from "crypto";

import * as pulumi from "@pulumi/pulumi";

import type { EtcdClient } from "../../components";
import { userListSecret } from "../../components/etcd-cluster/resources/clients/secrets";
import { valueOf } from "../support/unit/mocks";
import { base64, call, login, put, readPrefix, Writer } from "../support/shell/client";
import { Cluster } from "../support/shell/cluster";
import type { FakePod } from "../support/shell/pod";
import { PodObjects } from "../support/shell/pod-objects";
import { areOpen, OpenWatch } from "../support/shell/watch";
import { optionsOf } from "../support/unit/options";

const PASSWORD = "password-of-an-application";

/** The file that the rollout pod mounts. Here each user has the same name as its client. */
async function listOf(clients: Record<string, EtcdClient>): Promise<string> {
    const options = optionsOf({ clients });
    const logins = options.clients.map(({ name, login }) => [
        { user: pulumi.output(name), ...(login === "password" && { password: pulumi.output(PASSWORD) }) },
    ]);
    const { data } = userListSecret(options, "list", logins) as { data: Record<string, pulumi.Output<string>> };
    return Buffer.from(await valueOf(data.list!), "base64").toString();
}

/** Starts a rollout that has no pod to restart. */
async function startRollout(
    cluster: Cluster,
    clients: Record<string, EtcdClient>,
    env: Record<string, string> = {},
): Promise<FakePod> {
    const users = Object.keys(clients);
    const hash = createHash("sha256").update(JSON.stringify(clients)).digest("hex");
    const job = await cluster.addRollout({ ...(users.length > 0 && { LOGINS: [hash, ...users].join(" ") }), ...env });
    if (users.length > 0) {
        job.mountSecrets({ "clients/list": await listOf(clients) });
    }
    await job.create();
    return job;
}

/** Runs that rollout until it has succeeded. */
async function rollOut(...args: Parameters<typeof startRollout>): Promise<FakePod> {
    const [cluster] = args;
    const job = await startRollout(...args);
    await cluster.waitFor("the rollout to end", () => job.exit);
    assert.equal(job.exit!.code, 0, job.said);
    return job;
}

async function withOneMember(options: object, work: (cluster: Cluster) => Promise<void>): Promise<void> {
    await Cluster.with({ replicas: 1, ...options }, async (cluster) => {
        await cluster.createPods();
        await cluster.allReady();
        const pods = new PodObjects(cluster);
        await pods.newest("new");
        await pods.add(0, "new");
        await work(cluster);
    });
}

/** Starts a watch on the range. Returns "begun", or the reason why etcd cancelled it. */
async function watched(url: string, range: object, token: string): Promise<string> {
    const ended = new AbortController();
    const { body } = await fetch(`${url}/v3/watch`, {
        method: "POST",
        headers: { Authorization: token },
        body: JSON.stringify({ create_request: range }),
        signal: ended.signal,
    });
    // The response is an endless stream, so read only its first line.
    const { value } = await body!.getReader().read();
    ended.abort();
    const { result } = JSON.parse(Buffer.from(value!).toString().split("\n")[0]!) as {
        result: { canceled?: boolean; cancel_reason?: string };
    };
    return result.canceled ? String(result.cancel_reason) : "begun";
}

describe("client users", () => {
    it("have the declared permissions from the rollout that creates them until the one that deletes them", () =>
        withOneMember({}, async (cluster) => {
            const pod = cluster.pod(0);
            const url = pod.clientUrl;
            const as = (name: string) => login(url, PASSWORD, undefined, name);
            const denied = /permission denied/;
            await cluster.etcdctl(pod, ["user", "add", "somebody", "--no-password"]);
            await cluster.etcdctl(pod, ["role", "add", "somebody"]);

            const access = [{ prefix: "/orders/" }, { key: "/shared", rights: "read" as const }];
            await rollOut(cluster, { orders: { access }, boss: { admin: true }, all: { access: [{ prefix: "" }] } });
            let orders = await as("orders");
            await put(url, "/orders/1", "a", orders);
            await put(url, "/shared", "b", await as("boss"));
            await put(url, "\u0001first", "c", await as("all"));
            assert.deepEqual([...(await readPrefix(url, "/orders/", orders)).values()], ["a"]);
            for (const key of ["/shared", "/orders", "/orders0"]) {
                await assert.rejects(put(url, key, "c", orders), denied);
            }
            assert.equal((await cluster.etcdctl(pod, ["user", "get", "boss"])).match(/root/g)?.length, 1);

            const other = [
                { prefix: "/orders/", rights: "read" as const },
                { key: "/a", rangeEnd: "/c" },
            ];
            await rollOut(cluster, { orders: { access: other }, boss: { access: [{ key: "--odd" }] } });
            // etcd has restarted, and forgotten its simple tokens.
            orders = await as("orders");
            await assert.rejects(put(url, "/orders/2", "a", orders), denied);
            assert.deepEqual([...(await readPrefix(url, "/orders/", orders)).values()], ["a"]);
            await put(url, "/b", "a", orders);
            await assert.rejects(readPrefix(url, "/shared", orders), denied);
            const boss = await as("boss");
            await put(url, "--odd", "a", boss);
            await assert.rejects(put(url, "/shared", "a", boss), denied);
            await assert.rejects(as("all"), /authentication failed/);

            const last = await rollOut(cluster, {});
            assert.match(last.said, /deleted user orders, which is not declared/);
            assert.deepEqual((await cluster.etcdctl(pod, ["user", "list"])).split("\n").sort(), ["root", "somebody"]);
            assert.deepEqual((await cluster.etcdctl(pod, ["role", "list"])).split("\n").sort(), ["root", "somebody"]);
        }));

    it("cannot reach other keys through watches, transactions or leases, as several etcd versions allowed", () =>
        withOneMember({}, async (cluster) => {
            const pod = cluster.pod(0);
            const url = pod.clientUrl;
            const access = [{ prefix: "/orders/" }, { key: "/shared", rights: "read" as const }];
            const write = [{ key: "/inbox", rights: "write" as const }];
            await rollOut(cluster, { orders: { access: [...access, ...write] }, boss: { admin: true } });
            const [orders, boss] = [
                await login(url, PASSWORD, undefined, "orders"),
                await login(url, PASSWORD, undefined, "boss"),
            ];
            await put(url, "/secret", "of another", boss);
            await put(url, "/inbox", "of another", boss);
            const { ID: lease } = await call(url, "lease/grant", { TTL: "600" }, boss);
            await call(url, "kv/put", { key: base64("/secret2"), value: "", lease }, boss);

            const key = (name: string, end?: string) => ({ key: base64(name), ...(end && { range_end: base64(end) }) });
            const asks = (...each: object[]) => call(url, "kv/txn", { success: each }, orders);
            const mine = { request_put: { ...key("/orders/1"), value: base64("a") } };
            await asks(mine, { request_range: key("/shared") }, { request_put: { ...key("/inbox"), value: "" } });
            const denied = /permission denied/;
            const other = { request_range: key("/secret") };
            const refused: Record<string, object[]> = {
                "another key": [mine, other],
                "a transaction within": [{ request_txn: { success: [{ request_txn: { failure: [other] } }] } }],
                "what was there before": [{ request_put: { ...key("/inbox"), value: "", prev_kv: true } }],
                "a deletion": [{ request_delete_range: key("/shared") }],
                "a lease with keys of others": [{ request_put: { ...key("/orders/1"), value: "", lease } }],
            };
            for (const [what, requests] of Object.entries(refused)) {
                await assert.rejects(asks(...requests), denied, what);
            }
            const compare = [{ ...key("/secret"), target: "VALUE", value: base64("of another") }];
            await assert.rejects(call(url, "kv/txn", { compare, success: [mine] }, orders), denied, "a comparison");
            await assert.rejects(call(url, "lease/revoke", { ID: lease }, orders), denied);
            await assert.rejects(call(url, "lease/timetolive", { ID: lease, keys: true }, orders), denied);

            assert.equal(await watched(url, key("/orders/", "/orders0"), orders), "begun");
            assert.equal(await watched(url, key("/shared"), orders), "begun");
            for (const range of [key("/secret"), key("/shared", "\0"), key("/orders/", "\0"), key("\0", "\0")]) {
                assert.match(await watched(url, range, orders), denied, JSON.stringify(range));
            }
        }));

    it("log in only with a certificate that was issued to them", () =>
        withOneMember({ tls: true, tlsClientAuth: true }, async (cluster) => {
            await rollOut(cluster, { registry: { login: "certificate", access: [{ prefix: "/registry/" }] } });
            const pod = cluster.pod(0);
            const asked = async (commonName: string, key: string) => {
                const files = await cluster.ca.issue(cluster.componentOptions, { commonName });
                pod.mountSecrets({ "app/tls.crt": files["tls.crt"], "app/tls.key": files["tls.key"] });
                const identity = "--cacert=/secrets/tls/ca.crt --cert=/secrets/app/tls.crt --key=/secrets/app/tls.key";
                const command = `etcdctl ${identity} --endpoints=https://${cluster.host(0)}:2379 put ${key} a`;
                return (await pod.exec(["/toolbox/sh", "-c", command], 20)).output;
            };
            assert.match(await asked("registry", "/registry/a"), /^OK/);
            assert.match(await asked("registry", "/other"), /permission denied/);
            assert.match(await asked("registry2", "/registry/a"), /permission denied|user name/);
        }));
});

describe("a removed client", function () {
    // Each test continues with the cluster that the previous one left.
    this.bail(true);
    const UNCHANGED = { MEMBERS_TRIGGER: "first" };
    const admins = (...names: string[]) => Object.fromEntries(names.map((name) => [name, { admin: true }]));
    let cluster: Cluster;
    let pods: PodObjects;
    let remaining: OpenWatch[];

    const loginAs = (name: string) => login(cluster.pod(0).clientUrl, PASSWORD, undefined, name);

    /** Stops a member as the loss of its node would. */
    async function lose(ordinal: number): Promise<void> {
        await cluster.pod(ordinal).vanish();
        await pods.condition(ordinal, "False");
    }

    const starts = () => cluster.pods.map((pod) => pod.log.match(/"msg":"starting an etcd server"/g)?.length);

    async function watchAs(name: string, ordinal: number): Promise<OpenWatch> {
        const url = cluster.pod(ordinal).clientUrl;
        return OpenWatch.on(url, "key", await login(url, PASSWORD, undefined, name));
    }

    before(async () => {
        ({ cluster, pods } = await PodObjects.ofThree("new"));
        await pods.reset("new", "new", "new");
        await rollOut(cluster, admins("kept", "watcher", "first", "second"), UNCHANGED);
    });

    afterEach(() => Promise.all(cluster.jobs.map((job) => job.vanish())));
    after(() => cluster.destroy());

    it("has no open watch after the rollout, which restarts one member at a time and loses no write", async () => {
        const watches = await Promise.all([0, 1, 2].map((ordinal) => watchAs("watcher", ordinal)));
        const before = starts();
        const writer = new Writer(() => cluster.pods.map(({ clientUrl }) => clientUrl), PASSWORD, "w/", "kept", 100);
        const job = await startRollout(cluster, admins("kept", "first", "second"), UNCHANGED);
        let fewest = 3;
        await cluster
            .waitFor("the rollout to end", async () => {
                const answers = await Promise.allSettled(cluster.pods.map((pod) => fetch(`${pod.clientUrl}/version`)));
                fewest = Math.min(fewest, answers.filter(({ status }) => status === "fulfilled").length);
                return job.exit;
            })
            .finally(() => writer.stop());
        assert.equal(job.exit!.code, 0, job.said);
        assert.deepEqual(areOpen(watches), [false, false, false]);
        assert.equal(fewest, 2);
        assert.deepEqual(
            starts(),
            before.map((count) => count! + 1),
        );
        assert.deepEqual([await pods.stopping(), cluster.pods.map(({ restarts }) => restarts)], [[], [0, 0, 0]]);
        assert.deepEqual(await writer.lost(cluster.pod(0).clientUrl), []);
        assert.match((await cluster.readClusterState()).lock!, /^\d+$/, "the lock must be free");
    });

    it("is deleted while one of three members is down, and the failure names the watches that remain", async () => {
        await lose(2);
        await cluster.allReady(0, 1);
        const token = await cluster.waitFor("a login", () => loginAs("first"));
        remaining = await Promise.all([0, 1].map((ordinal) => watchAs("first", ordinal)));
        const job = await startRollout(cluster, admins("kept", "second"), { ...UNCHANGED, NO_PROGRESS_SECONDS: "8" });
        await cluster.waitFor("the rollout to end", () => job.exit);
        assert.equal(job.exit!.code, 1, job.said);
        assert.match(job.file("state/verdict"), /-2 is not Ready.* open watches continue until .*-1 \S+-0\./);
        await assert.rejects(loginAs("first"), /authentication failed/);
        await assert.rejects(put(cluster.pod(0).clientUrl, "key", "value", token), /invalid auth token/);
        await put(cluster.pod(0).clientUrl, "key", "late", await loginAs("kept"));
        await cluster.waitFor("the value in both watches", () => remaining.every((watch) => watch.hasSeen("late")));
    });

    it("loses those watches in the next rollout, which spares the member that has returned", async () => {
        await cluster.pod(2).create();
        await cluster.allReady();
        await pods.condition(2, "True");
        const [first, second, returned] = starts();
        await rollOut(cluster, admins("kept", "second"), UNCHANGED);
        assert.deepEqual(areOpen(remaining), [false, false]);
        assert.deepEqual(starts(), [first! + 1, second! + 1, returned]);
    });

    it("is unlike a new client, which needs no restart and only a quorum", async () => {
        await lose(2);
        await cluster.allReady(0, 1);
        const job = await rollOut(cluster, admins("kept", "second", "third"), UNCHANGED);
        assert.match(job.file("state/verdict"), /^the client users are up to date, and no member needs a restart/);
        await loginAs("third");
    });

    it("is named in the failure message if there is no quorum", async () => {
        await lose(1);
        const job = await startRollout(cluster, admins("kept", "second"), { ...UNCHANGED, NO_PROGRESS_SECONDS: "5" });
        await cluster.waitFor("the rollout to end", () => job.exit);
        assert.equal(job.exit!.code, 1, job.said);
        assert.match(job.file("state/verdict"), /These removed logins are still valid, [^:]*: third\./);
    });
});
