// Quarantined data is kept while the volume has enough free space. The volume here is small enough for the test to
// fill.
import assert from "node:assert/strict";
import { execFileSync } from "child_process";
import * as fs from "fs";

import { Cluster } from "../support/shell/cluster";
import { sleep } from "../support/shell/wait";

/** etcd preallocates a third of this for its WAL. */
const MEGABYTES = 400;
const FILLER = 180;

describe("quarantined data", () => {
    it("is deleted when the volume fills up, and not before", async () => {
        await Cluster.with({ replicas: 1 }, async (cluster) => {
            const pod = cluster.pod(0);
            const volume = pod.path("data");
            fs.mkdirSync(volume, { recursive: true });
            execFileSync("busybox", ["mount", "-t", "tmpfs", "-o", `size=${MEGABYTES}m`, "volume", volume]);
            /** Waits for the first free-space check after a start. The next one comes a minute later. */
            const looked = () => cluster.waitFor("the free-space check", () => pod.file("state/last-prune-quarantine"));
            try {
                fs.mkdirSync(pod.path("data/set-aside"));
                await pod.create();
                await looked();
                await sleep(1000);
                assert.ok(fs.existsSync(pod.path("data/set-aside")), pod.said);
                fs.writeFileSync(pod.path("data/filler"), Buffer.alloc(FILLER << 20));
                await pod.kill9();
                await pod.start();
                await cluster.waitFor("the copy to be gone", () => !fs.existsSync(pod.path("data/set-aside")));
                assert.match(pod.said, /the volume is \d+% full: deleting the quarantined data/);
                await cluster.allReady();
            } finally {
                await pod.vanish();
                execFileSync("busybox", ["umount", volume]);
            }
        });
    });
});
