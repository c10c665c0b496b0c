// An archive is stored data, so what an earlier version wrote must open whole.
import assert from "node:assert/strict";

import { Site } from "../support/archive/archiver";

describe("an archive", () => {
    for (const [format, isEncrypted] of [
        [4, false],
        [4, true],
        [5, true],
        [6, true],
        [7, false],
        [7, true],
        [8, true],
    ] as const) {
        it(`of format ${format} is restored and continued ${isEncrypted ? "with" : "without"} encryption`, () =>
            Site.with({}, async (site) => {
                const { members } = site;
                if (isEncrypted) {
                    site.rotateKey();
                }
                const old = site.archiver(await site.released(format));
                await old.caughtUp();
                await members.put("lock", "", (await members.call("lease/grant", { TTL: 900, ID: 7 })).ID);
                await members.flood(300);
                await members.call("kv/deleterange", { key: btoa("flood/1"), range_end: btoa("flood/2") });
                const revision = await members.revision();
                const keys = await members.dump();
                await old.caughtUp();
                await old.terminate();
                await site.assertRestores();

                await members.put("meanwhile", "");
                const archiver = site.archiver({ VERIFY_SECONDS: "3" });
                await members.put("afterwards", "");
                assert.equal((await archiver.verified()).gap, undefined);
                assert.deepEqual([site.files(/\.db/).length, (await archiver.query(["windows"])).length], [1, 1]);
                await site.assertRestores();
                await site.restored(revision, async (etcd) => {
                    assert.deepEqual(await etcd.dump(), keys);
                    assert.equal((await etcd.call("lease/timetolive", { ID: 7 })).grantedTTL, "900");
                });
            }));
    }
});
