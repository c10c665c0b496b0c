// Leases between the members, the archive and a replay.
import assert from "assert";

import { Connection } from "../../archiver/etcd/connection";
import { Leases } from "../../archiver/replay/leases";
import { Site } from "../support/archive/archiver";
import { login } from "../support/shell/client";
import { sleep } from "../support/shell/wait";

describe("a lease", () => {
    for (const [seconds, how] of [
        [5, "by asking again"],
        [16, "from a later segment"],
    ] as const) {
        it(`keeps its TTL ${how}, if no member answers for ${seconds} s`, () =>
            Site.with({}, async (site) => {
                const { members } = site;
                const archiver = site.archiver();
                await archiver.verified();
                const { ID } = await members.call("lease/grant", { TTL: 86_400 });
                archiver.program.kill("SIGSTOP");
                const revision = await members.put("a", "", ID);
                await sleep(500);
                members.processes[0]!.kill("SIGSTOP");
                archiver.program.kill("SIGCONT");
                await sleep(seconds * 1000);
                members.processes[0]!.kill("SIGCONT");
                await members.put("b", "");
                await archiver.caughtUp();
                const { grantedTTL } = await site.restored(revision, (etcd) => etcd.call("lease/timetolive", { ID }));
                assert.equal(grantedTTL, "86400");
            }));
    }

    it("is still renewed in a replay after a revision has taken over a second", () =>
        Site.with({}, async ({ members }) => {
            for (let from = 0; from < 10_000; from += 125) {
                const keys = [...Array(125).keys()].map((index) => btoa(`${from + index}`));
                await members.call("kv/txn", { success: keys.map((key) => ({ request_put: { key } })) });
            }
            const scan = { request_range: { key: "AA==", range_end: "AA==", min_mod_revision: 1e9 } };
            const slow = { success: [{ request_put: { key: "AQ==" } }, ...Array(120).fill(scan)] };
            const etcd = await Connection.open(members.url(), () => login(members.url(), members.password));
            try {
                await members.put("lock", "", (await members.call("lease/grant", { TTL: 30 })).ID);
                const [expired, began] = [sleep(36_000), performance.now()];
                await Leases.keptAlive(etcd);
                await Promise.all([1, 2, 3].map(() => members.call("kv/txn", slow).catch(() => {})));
                assert.ok(performance.now() - began > 1500, "the revisions were too fast");
                await expired;
                assert.equal((await members.call("kv/range", { key: btoa("lock") })).count, "1");
            } finally {
                etcd.close();
            }
        }));
});
