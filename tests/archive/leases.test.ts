// Leases between the members, the archive and a replay.
import assert from "node:assert/strict";

import { Site } from "../support/archive/archiver";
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

    it("has its new TTL if its ID is granted again, after a base, in a later segment or in the same one", () =>
        Site.with({}, async (site) => {
            const { members } = site;
            const ID = "7";
            const grant = async (TTL: number) => {
                await members.call("lease/grant", { ID, TTL });
                return members.put("a", "", ID);
            };
            const grantAgain = (TTL: number) => members.call("lease/revoke", { ID }).then(() => grant(TTL));
            await grant(600);
            const archiver = site.archiver();
            await archiver.caughtUp();
            const revisions = [await grantAgain(700)];
            await archiver.caughtUp();
            await grantAgain(800);
            await sleep(1000);
            revisions.push(await grantAgain(900));
            await archiver.caughtUp();
            const ttls = [];
            for (const revision of revisions) {
                ttls.push((await site.restored(revision, (etcd) => etcd.call("lease/timetolive", { ID }))).grantedTTL);
            }
            assert.deepEqual(ttls, ["700", "900"]);
        }));

    it("is restored only if it has keys, however many leases and keys there are", () =>
        Site.with({}, async (site) => {
            const { members } = site;
            const archiver = site.archiver({ VERIFY_SECONDS: "3" });
            await archiver.caughtUp();
            for (let ID = 1; ID <= 1200; ID++) {
                await members.call("lease/grant", { ID, TTL: 600 });
                await members.put(`${ID % 3}`, "", `${ID}`);
                await members.put(`long/${ID}`.padEnd(100), "", "1");
            }
            assert.equal((await archiver.verified()).gap, undefined);
            const { leases } = await site.restored("latest", (etcd) => etcd.call("lease/leases"));
            assert.deepEqual(leases.map(({ ID }: { ID: string }) => ID).sort(), ["1", "1198", "1199", "1200"]);
        }));
});
