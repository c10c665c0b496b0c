// Quarantined data on a volume that is small enough for the test to fill.
import assert from "node:assert/strict";
import { execFileSync } from "child_process";
import * as fs from "fs";

import { Cluster } from "../support/shell/cluster";

/** etcd preallocates a third of this for its WAL. */
const MEGABYTES = 400;

describe("the data of a majority that returns after a recovery", () => {
    it("is kept although the volume has no space for both, and its member joins once it has", async () => {
        const env = { VETO_SECONDS: "2", ETCD_QUOTA_BACKEND_BYTES: String(250 << 20) };
        await Cluster.with({ replicas: 2, env }, async (cluster) => {
            const [survivor, absent] = [cluster.pod(0), cluster.pod(1)];
            const volume = absent.path("data");
            fs.mkdirSync(volume, { recursive: true });
            execFileSync("busybox", ["mount", "-t", "tmpfs", "-o", `size=${MEGABYTES}m`, "volume", volume]);
            try {
                await cluster.createPods();
                await cluster.allReady();
                // With this, the data takes over a third of the volume, and the volume is 70 % full.
                fs.writeFileSync(absent.path("data/default.etcd/filler"), Buffer.alloc(180 << 20));
                await absent.vanish();
                await cluster.ask("0 word");
                await cluster.waitFor("the recovery", async () => (await cluster.readClusterState()).recovered);
                await absent.create();
                await cluster.saysUnready(absent, /HELD: the volume .* has no space .* member replace 1/);
                assert.ok(fs.existsSync(absent.path("data/set-aside/member/snap/db")));
                assert.equal((await cluster.memberList(survivor)).length, 1);

                execFileSync("busybox", ["mount", "-o", "remount,size=1g", volume]);
                await cluster.settledAt(2);
                assert.ok(fs.existsSync(absent.path("data/set-aside/member/snap/db")));
            } finally {
                await absent.vanish();
                execFileSync("busybox", ["umount", volume]);
            }
        });
    });
});
