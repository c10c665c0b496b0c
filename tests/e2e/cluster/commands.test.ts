// The everyday commands of `etcd-cluster`, as a namespace admin, on one cluster.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { loseAllVolumes } from "../../support/e2e/backups";
import { cli, cliOk, diagnosed, repaired, shell } from "../../support/e2e/cli";
import { EtcdView } from "../../support/e2e/etcd";
import { EtcdStack } from "../../support/e2e/stack";
import { setRollbackAlarm, Writer } from "../../support/shell/client";
import { waitFor } from "../../support/shell/wait";

describe("etcd-cluster", () => {
    let stack: EtcdStack;
    let view: EtcdView;
    const file = (name: string) => path.join(process.env.TEST_WORK!, `${stack.namespace}-${name}`);
    const uids = async () => (await view.pods()).map(({ uid }) => uid);

    before(async () => {
        stack = await EtcdStack.create({ quotaBackendBytes: "32Mi" });
        await stack.upped();
        view = await EtcdView.of(stack);
        await view.complete(3);
    });

    after(() => stack?.remove());

    it("shows the status and the open items of the checklist", async () => {
        const status = JSON.parse(await cliOk(stack, "status -o json"));
        assert.deepEqual(status.members.map(({ role }: { role: string }) => role).sort(), [
            "follower",
            "follower",
            "leader",
        ]);
        assert.deepEqual(
            [status.pods, status.alarms, status.quota],
            [{ wanted: 3, ready: 3, outdated: 0 }, [], 32 * 2 ** 20],
        );
        assert.ok(status.members[0].raftIndex > 0 && new Date(status.certificateEnds) > new Date());
        const [table, doctor] = [await cliOk(stack, "status"), await cliOk(stack, "doctor")];
        assert.equal(table.match(/ healthy$/gm)?.length, 3);
        assert.match(doctor, /Schedule backups[^]*Restrict the client port/);
        assert.doesNotMatch(doctor, /Turn on|three or five/);
    });

    it("passes input and the exit code to etcdctl, and connects a local one", async () => {
        assert.equal(await cliOk(stack, "etcdctl -- put private-key", "private-value"), "OK\n");
        assert.equal((await cli(stack, "etcdctl -- get")).status, 128);
        assert.equal(await cliOk(stack, "connect -- etcdctl get private-key --print-value-only"), "private-value\n");
    });

    it("leaves a shell loop its input, and no process in the pod", async () => {
        const etcdctl = `etcd-cluster -n ${stack.namespace} etcdctl --`;
        assert.equal(
            (await shell(stack, `printf 'a\\nb\\nc\\n' | while read k; do ${etcdctl} put /$k 1; done`)).stdout,
            "OK\n".repeat(3),
        );
        assert.match((await shell(stack, `timeout 20 ${etcdctl} lock /lock`)).stdout, /^\/lock\//);
        await waitFor("the release", async () => (await cliOk(stack, "etcdctl -- get --prefix /lock")) === "", {
            limit: 30,
        });
    });

    it("finds a deletion in etcd's own history, and brings the prefix back without backups", async () => {
        await cliOk(stack, "etcdctl -- put /app/1 kept");
        await cliOk(stack, "etcdctl -- del --prefix /app/");
        const { revision } = JSON.parse(await cliOk(stack, "history --prefix /app/ -o json")).at(-1);
        const restore = `etcd-cluster -n ${stack.namespace} restore --prefix /app/ --to ${revision - 1} --yes`;
        const { status, stderr } = await shell(stack, `cd ${process.env.TEST_WORK} && ${restore}`);
        assert.equal(status, 0, stderr);
        assert.equal(await cliOk(stack, "etcdctl -- get --prefix /app/"), "/app/1\nkept\n");
    });

    it("finds the cluster of a stack", async () => {
        const { stdout, stderr } = await shell(stack, "etcd-cluster restart --stack test --dry-run -o json");
        assert.equal(JSON.parse(stdout).plan.namespace, stack.namespace, stderr);
    });

    it("connects again after the pod behind the forward has restarted", async () => {
        const restart = `kubectl -n ${stack.namespace} delete pod ${stack.name}-0`;
        const retry = "for try in $(seq 20); do etcdctl get /a --keys-only && exit; sleep 1; done; exit 1";
        assert.match(await cliOk(stack, `connect -- sh -c '${restart} >&2; ${retry}'`), /^\/a$/m);
        await view.settled(3);
    });

    it("saves and uploads a snapshot, and refuses a damaged one", async () => {
        const { sha256 } = JSON.parse(await cliOk(stack, `snapshot save ${file("s.db")} -o json`));
        await cliOk(stack, `snapshot upload ${file("s.db")} --member 1`);
        const there = await stack.kubectl(
            "exec",
            `${stack.name}-1`,
            "-c",
            "etcd",
            "--",
            "/toolbox/sha256sum",
            "/var/run/etcd/snapshot.db",
        );
        assert.equal(there.split(" ")[0], sha256);
        fs.writeFileSync(file("s.db"), "damage", { flag: "r+" });
        const { status, stderr } = await cli(stack, `snapshot upload ${file("s.db")}`);
        assert.deepEqual([status, /is damaged/.test(stderr)], [3, true]);
    });

    it("reclaims a full database", async () => {
        const fill =
            "while head -c 1000000 /dev/zero | tr '\\0' x | /toolbox/sh /scripts/etcdctl.sh put private-key; do :; done";
        await stack.kubectl("exec", `${stack.name}-0`, "-c", "etcd", "--", "/toolbox/sh", "-c", fill);
        await diagnosed(stack, "database-full");
        assert.match(await cliOk(stack, "usage"), /^PREFIX.*\nprivate-key +1 +0 +1\.0MB +[\d.]+MB /m);
        await cliOk(stack, "reclaim --dry-run");
        assert.equal((await cli(stack, "reclaim", "another-name\n")).status, 3);
        await repaired(stack, "database-full");
        assert.equal(await cliOk(stack, "etcdctl -- put after reclaim"), "OK\n");
    });

    it("writes a report without secrets, keys or values, although etcd has logged a key", async () => {
        await cli(stack, "etcdctl -- put private-key private-value --lease=1234");
        assert.match(await stack.kubectl("logs", `${stack.name}-0`, "-c", "etcd"), /private-key/);
        await cliOk(stack, `report ${file("report.json")}`);
        const text = fs.readFileSync(file("report.json"), "utf8");
        assert.match(text, /failed to apply request|apply request took too long/);
        assert.doesNotMatch(text, /private-(key|value)|PRIVATE KEY/);
        assert.ok(!text.includes(view.password));
    });

    it("does not disarm the alarm of a rollback", async () => {
        await setRollbackAlarm(view.endpoint, view.password, "ACTIVATE");
        await diagnosed(stack, "rollback");
        assert.equal((await cli(stack, "reclaim --yes")).status, 3);
        assert.match(await cliOk(stack, "etcdctl -- alarm list"), /memberID:1 alarm:NOSPACE/);
        await setRollbackAlarm(view.endpoint, view.password, "DEACTIVATE");
    });

    it("restarts every member and replaces one, and loses no write", async () => {
        const [pods, members] = [await uids(), await view.members()];
        const writer = new Writer(() => [view.endpoint], view.password, "w/", "root", 100);
        try {
            await cliOk(stack, "restart");
            assert.deepEqual(
                (await uids()).filter((uid) => pods.includes(uid)),
                [],
            );
            assert.deepEqual(await view.complete(3), members);
            await cliOk(stack, "member replace 1 --yes");
        } finally {
            await writer.stop();
        }
        assert.notEqual((await view.complete(3))[1]!.id, members[1]!.id);
        assert.ok(writer.acknowledged.size > 0);
        assert.deepEqual(await writer.lost(view.endpoint), []);
    });

    it("repairs a StatefulSet that was scaled to zero", async () => {
        await stack.configure({ replicas: 1 });
        await stack.upped();
        await stack.kubectl("scale", "statefulset", stack.name, "--replicas=0");
        await stack.kubectl("wait", "--for=delete", "pod", "--selector=app=etcd", "--timeout=5m");
        assert.match((await diagnosed(stack, "scaled-to-zero")).next, /--replicas=1$/);
        await repaired(stack, "scaled-to-zero");
        await stack.configure({ replicas: 3 });
        await stack.upped();
    });

    it("restores a snapshot file after all volumes were lost", async () => {
        await cliOk(stack, `snapshot save ${file("last.db")}`);
        await loseAllVolumes(stack);
        await diagnosed(stack, "all-volumes-lost");
        await cliOk(stack, `restore ${file("last.db")} --yes`);
        assert.equal(await cliOk(stack, "etcdctl -- get after"), "after\nreclaim\n");
    });

    it("restores a member's gzipped database, and says what that may lack", async () => {
        await cliOk(stack, "etcdctl --member 0 -- put bare yes");
        const copy = `exec ${stack.name}-0 -c etcd -- /toolbox/gzip -c /var/run/etcd/default.etcd/member/snap/db`;
        await cliOk(stack, `kubectl -- ${copy} >${file("db.gz")}`);
        await loseAllVolumes(stack);
        await diagnosed(stack, "all-volumes-lost");
        const { status, stderr } = await cli(stack, `restore ${file("db.gz")} --yes`);
        assert.deepEqual([status, /lacks the writes that were only in the WAL/.test(stderr)], [0, true], stderr);
        assert.equal(await cliOk(stack, "etcdctl -- get bare"), "bare\nyes\n");
    });
});
