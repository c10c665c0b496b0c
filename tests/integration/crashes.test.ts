// What becomes of data when etcd crashes, or a script half way: a learner's may go, a voter's never, and what was begun is ended.
import assert from "assert";
import * as fs from "fs";
import * as path from "path";

import { Cluster } from "../support/shell/cluster";
import type { FakePod } from "../support/shell/pod";
import { waitFor } from "../support/shell/wait";

describe("after a crash", () => {
    let cluster: Cluster;
    let pod: FakePod;

    before(async () => {
        cluster = await Cluster.ready({ replicas: 1 });
        await cluster.setReplicas(2);
        pod = await cluster.addPod();
        await cluster.controllerHasSeen();
    });

    after(() => cluster.destroy());

    it("a learner whose etcd dies three times starts over under another ID", async () => {
        await pod.create();
        // It is not promoted as long as it cannot ask whether it is wanted.
        await waitFor("the note of a learner", () => pod.file("data/joining") === "0", {
            interval: 1,
            report: () => pod.said,
        });
        await pod.api.set("refused");
        await cluster.saysUnready(pod, /is a learner, catching up/);
        const first = pod.file("data/member-id");
        for (const crash of ["1", "2", "3"]) {
            await cluster.saysUnready(pod, /is a learner, catching up/);
            assert.equal(pod.file("data/member-id"), first);
            pod.signalEtcd("SIGKILL");
            // It is counted, and then said: by then the status of before is gone.
            const said = () => pod.said.match(/etcd exited on its own with status/g)?.length;
            await cluster.waitFor("the crash to be told", () => said() === Number(crash));
            assert.equal(pod.file("data/joining"), crash);
        }
        await pod.api.set("up");
        await cluster.allReady();
        assert.match(pod.said, new RegExp(`quarantining the data of member ${first}`));
        const members = await cluster.settledAt(2);
        assert.ok(!members.some(({ id }) => id === first), `${first} is back`);
        assert.equal(pod.restarts, 3);
    });

    it("a voter keeps its data, though it still has the note of a learner that died three times", async () => {
        const id = pod.file("data/member-id");
        // As when it dies between its promotion and the end of the note.
        await pod.kill9();
        fs.writeFileSync(pod.path("data/joining"), "3\n");
        await pod.start();
        await cluster.allReady();
        assert.ok((await cluster.settledAt(2)).some((member) => member.id === id));
        assert.doesNotMatch(pod.said, new RegExp(`quarantining the data of member ${id}`));
        await cluster.waitFor("the note to be gone", () => pod.file("data/joining") === "");
    });

    it("data that was being set aside is set aside by the next run", async () => {
        const removed = pod.file("data/member-id");
        await cluster.scale(1);
        await cluster.settledAt(1);
        await cluster.setReplicas(2);
        await cluster.controllerHasSeen();
        fs.mkdirSync(pod.path("data/set-aside"), { recursive: true });
        await pod.api.set("refused");
        await pod.create();
        // What is in the way of the new copy cannot be removed as long as it is a mount point.
        const mount = await pod.exec(["/toolbox/mount", "-t", "tmpfs", "none", "/var/run/etcd/set-aside"], 10);
        assert.equal(mount.code, 0, mount.output);
        await pod.api.set("up");
        await cluster.waitFor("a failure half way", () => /deciding how to start failed/.test(pod.said));
        assert.ok(fs.existsSync(pod.path("data/default.etcd")));
        await pod.kill9();
        await pod.start();
        await cluster.allReady();
        assert.ok(!(await cluster.settledAt(2)).some(({ id }) => id === removed), `${removed} is back`);
        assert.ok(fs.existsSync(pod.path("data/set-aside/member")));
    });

    it("a learner that heard nothing from the leader before it was taken out again joins anew", async () => {
        const removed = pod.file("data/member-id");
        await cluster.scale(1);
        await cluster.settledAt(1);
        keepHeadOfLog(pod);
        await cluster.setReplicas(2);
        await cluster.controllerHasSeen();
        await pod.create();
        await cluster.allReady();
        assert.match(pod.said, new RegExp(`member ${removed} was removed from the cluster`));
        assert.ok(!(await cluster.settledAt(2)).some(({ id }) => id === removed), `${removed} is back`);
    });
});

/** What a fresh learner has on its disk before the leader sends it the first thing: a log that says only whose it is. */
function keepHeadOfLog(pod: FakePod): void {
    const member = pod.path("data/default.etcd/member");
    fs.rmSync(path.join(member, "snap"), { recursive: true });
    const [first, ...later] = fs.readdirSync(path.join(member, "wal")).filter((name) => name.endsWith(".wal"));
    later.forEach((name) => fs.rmSync(path.join(member, "wal", name)));
    const file = path.join(member, "wal", first!);
    const log = fs.readFileSync(file);
    let end = 0;
    // The checksum, the IDs of member and cluster, and the snapshot that it begins with, which is none. Each has its length, and its padding.
    for (let record = 0; record < 3; record++) {
        const padding = log[end + 7]! & 0x80 ? log[end + 7]! & 0x7 : 0;
        end += 8 + log.readUIntLE(end, 6) + padding;
    }
    fs.writeFileSync(file, log.fill(0, end));
    fs.writeFileSync(pod.path("data/joining"), "0\n");
}
