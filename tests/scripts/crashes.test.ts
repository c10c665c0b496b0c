// After etcd crashes or a script is interrupted, a learner's data may be discarded but a voter's never is, and
// interrupted steps are completed.
import assert from "node:assert/strict";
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

    it("a learner whose etcd dies three times starts over with a new ID", async () => {
        await pod.create();
        // A learner is not promoted while it cannot check that it is still desired.
        await waitFor("the joining file", () => pod.file("data/joining") === "0", {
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
            // The crash is counted before it is logged, and by then the previous status is gone.
            const said = () => pod.said.match(/etcd exited after \d+ s with status/g)?.length;
            await cluster.waitFor("the crash to be logged", () => said() === Number(crash));
            assert.equal(pod.file("data/joining"), crash);
        }
        await pod.api.set("up");
        await cluster.allReady();
        assert.match(pod.said, new RegExp(`quarantining the data of member ${first}`));
        const members = await cluster.settledAt(2);
        assert.ok(!members.some(({ id }) => id === first), `${first} is back`);
        assert.equal(pod.restarts, 3);
    });

    it("a voter keeps its data even if its joining file still counts three crashes", async () => {
        const id = pod.file("data/member-id");
        // Simulates a crash between the promotion and the deletion of that file.
        await pod.kill9();
        fs.writeFileSync(pod.path("data/joining"), "3\n");
        await pod.start();
        await cluster.allReady();
        assert.ok((await cluster.settledAt(2)).some((member) => member.id === id));
        assert.doesNotMatch(pod.said, new RegExp(`quarantining the data of member ${id}`));
        await cluster.waitFor("the joining file to be deleted", () => pod.file("data/joining") === "");
    });

    it("an interrupted quarantine is completed at the next start", async () => {
        const removed = pod.file("data/member-id");
        await cluster.scale(1);
        await cluster.settledAt(1);
        await cluster.setReplicas(2);
        await cluster.controllerHasSeen();
        fs.mkdirSync(pod.path("data/set-aside"), { recursive: true });
        await pod.api.set("refused");
        await pod.create();
        // The old quarantine directory cannot be deleted while it is a mount point.
        const mount = await pod.exec(["/toolbox/mount", "-t", "tmpfs", "none", "/var/run/etcd/set-aside"], 10);
        assert.equal(mount.code, 0, mount.output);
        await pod.exec(["/toolbox/touch", "/var/run/etcd/set-aside/expendable"], 10);
        await pod.api.set("up");
        await cluster.waitFor("a failure half way", () => /deciding how to start failed/.test(pod.said));
        assert.ok(fs.existsSync(pod.path("data/default.etcd")));
        await pod.kill9();
        fs.writeFileSync(pod.path("data/set-aside/expendable"), "");
        await pod.start();
        await cluster.allReady();
        assert.ok(!(await cluster.settledAt(2)).some(({ id }) => id === removed), `${removed} is back`);
        assert.ok(fs.existsSync(pod.path("data/set-aside/member")));
    });

    it("a learner that was removed before it heard from the leader joins again", async () => {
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

/**
 * Reduces the disk to that of a new learner that has received nothing from the leader: a WAL that holds only its
 * header.
 */
function keepHeadOfLog(pod: FakePod): void {
    const member = pod.path("data/default.etcd/member");
    fs.rmSync(path.join(member, "snap"), { recursive: true });
    const [first, ...later] = fs.readdirSync(path.join(member, "wal")).filter((name) => name.endsWith(".wal"));
    later.forEach((name) => fs.rmSync(path.join(member, "wal", name)));
    const file = path.join(member, "wal", first!);
    const log = fs.readFileSync(file);
    let end = 0;
    // Three records: the checksum, the member and cluster IDs, and the empty initial snapshot. Each has a length and
    // padding.
    for (let record = 0; record < 3; record++) {
        const padding = log[end + 7]! & 0x80 ? log[end + 7]! & 0x7 : 0;
        end += 8 + log.readUIntLE(end, 6) + padding;
    }
    fs.writeFileSync(file, log.fill(0, end));
    fs.writeFileSync(pod.path("data/joining"), "0\n");
}
