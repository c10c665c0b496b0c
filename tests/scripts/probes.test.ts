// The probes and the member table: what they report, and that running them leaks nothing.
import assert from "node:assert/strict";
import * as fs from "fs";

import { Cluster } from "../support/shell/cluster";

describe("probes", () => {
    let cluster: Cluster;

    before(async () => {
        cluster = await Cluster.ready({ replicas: 2 });
    });

    after(() => cluster.destroy());

    it("print the member table", async () => {
        const table = await cluster.pod(1).members();
        assert.equal(table.code, 0, table.output);
        const [head, ...rows] = table.output
            .trim()
            .split("\n")
            .map((line) => line.trim().split(/\s+/));
        assert.deepEqual(head, ["NAME", "ID", "ROLE", "VERSION", "DB-SIZE", "HEALTH"]);
        const members = await cluster.memberList();
        assert.deepEqual(
            rows.map(([name, id]) => [name, id]),
            members.map(({ name, id }) => [name, id]).sort(),
        );
        assert.deepEqual(rows.map(([, , role]) => role).sort(), ["follower", "leader"]);
        rows.forEach((row) => assert.match(row.slice(3).join(" "), /^3\.\d+\.\d+ \d+(\.\d+)?[kKMG]?B healthy$/));
    });

    it("leave no zombies or files behind, however often they run", async () => {
        const pod = cluster.pod(0);
        const files = () => fs.readdirSync(pod.path("state"), { recursive: true }).length;
        await pod.ready();
        const before = files();
        for (let i = 0; i < 10; i++) {
            await Promise.all([pod.ready(), pod.live(), pod.ready(), pod.live(), pod.members()]);
        }
        // A process that has just exited is a zombie until PID 1 reaps it.
        const zombies = () => pod.processes().filter((each) => each.state === "Z");
        await cluster.waitFor("all exited processes to be reaped", () => zombies().length === 0);
        // The reconcile loop creates a few files, some only once. A probe that leaked a file would have left ten.
        assert.ok(
            files() < before + 10,
            `${before} files in the state folder became ${files()}: ${fs.readdirSync(pod.path("state"), { recursive: true })}`,
        );
    });

    it("report a lost quorum without killing the pod", async () => {
        await cluster.pod(1).kill9();
        const probe = await cluster.saysUnready(cluster.pod(0), /no leader/);
        assert.ok(probe.milliseconds < 8000, `${probe.milliseconds} ms`);
        assert.equal((await cluster.pod(0).live()).code, 0);
        await cluster.pod(1).start();
        await cluster.allReady();
    });

    it("fail in time when etcd hangs", async () => {
        const pod = cluster.pod(1);
        pod.signalEtcd("SIGSTOP");
        const [live, ready] = await Promise.all([pod.live(), pod.ready()]);
        for (const probe of [live, ready]) {
            assert.equal(probe.code, 1, probe.output);
            assert.match(probe.output, /\S/);
            assert.ok(probe.milliseconds < 8000, `${probe.milliseconds} ms`);
        }
        pod.signalEtcd("SIGCONT");
        await cluster.allReady();
        assert.equal((await pod.live()).code, 0);
    });

    it("restart an etcd that has made no progress since it started, and the next one serves", async () => {
        const pod = cluster.pod(1);
        await pod.kill9();
        await pod.start();
        await cluster.waitFor("etcd", () => pod.etcd);
        pod.signalEtcd("SIGSTOP");
        assert.equal(pod.file("state/phase"), "starting");
        assert.equal((await pod.live()).code, 0);
        // Move the last activity five minutes into the past.
        const [since, ...rest] = pod.file("state/starting").split(" ");
        fs.writeFileSync(pod.path("state/starting"), `${[Number(since) - 301, ...rest].join(" ")}\n`);
        const probe = await pod.live();
        assert.equal(probe.code, 1, probe.output);
        assert.match(probe.output, /has been idle for 300 s/);
        // The kubelet's reaction to a failed liveness probe.
        assert.equal((await pod.preStop()).code, 0);
        await pod.term(5);
        await pod.start();
        await cluster.allReady();
    });
});
