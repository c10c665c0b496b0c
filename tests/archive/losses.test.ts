// The store loses files behind the archiver's back. "Verified" must then stop, until a restore works again.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { Site, type Pod } from "../support/archive/archiver";

const OFTEN = { VERIFY_SECONDS: "3" };
const BASES = /^[^/]+\/[^/]+\.db/;

/** Two segments after the base, which the members have compacted. */
async function archived(site: Site): Promise<Pod> {
    const archiver = site.archiver(OFTEN);
    await archiver.caughtUp();
    for (const value of ["1", "2"]) {
        await site.members.put("a", value);
        await archiver.caughtUp();
    }
    await archiver.verified();
    await site.members.call("kv/compaction", { revision: await site.members.revision() });
    return archiver;
}

const windowsOf = async (archiver: Pod) =>
    (await archiver.query(["windows"])).map(({ from, to }) => [from.revision, to.revision]);

const rewrite = (site: Site, name: string) =>
    site.store.put(path.join(site.members.name, name), fs.readFileSync(site.fileOf(name)).subarray(1));

/** Each with what is reported, and the windows that remain beside the new base's. */
const LOSSES: [string, (site: Site) => unknown, RegExp, number[][]][] = [
    ["the base is deleted", (site) => fs.rmSync(site.fileOf(site.files(BASES)[0]!)), /has no base/, []],
    ["the base is cut short", (site) => rewrite(site, site.files(BASES)[0]!), /bytes instead of/, []],
    ["the last segment is deleted", (site) => fs.rmSync(site.fileOf(site.files()[1]!)), /revision 3/, [[1, 2]]],
    ["a segment is cut short", (site) => rewrite(site, site.files()[0]!), /revision 2/, [[1, 1]]],
    ["everything is deleted", (site) => fs.rmSync(site.fileOf(""), { recursive: true }), /has no base/, []],
    [
        "the key is replaced",
        (site) => (fs.rmSync(`${site.storeSecrets}/backup-key`, { recursive: true }), site.rotateKey()),
        /key of fingerprint/,
        [],
    ],
];

describe("the archiver of an idle cluster", () => {
    for (const [what, lose, reason, remaining] of LOSSES) {
        it(`reports it and takes a new base if ${what}`, () =>
            Site.with({}, async (site) => {
                site.rotateKey();
                const archiver = await archived(site);
                await lose(site);
                const lost = await archiver.until("the loss", ({ hasBase }) => !hasBase, 40);
                assert.deepEqual([lost.verified, reason.test(lost.problems.join())], [undefined, true]);
                assert.ok((await archiver.verified()).gap);
                assert.deepEqual(await windowsOf(archiver), [...remaining, [3, 3]]);
                await site.assertRestores();
            }));
    }

    it("takes a failed listing for neither a loss nor a verification", () =>
        Site.with({}, async (site) => {
            const archiver = await archived(site);
            site.store.intercept = (request) => (request.socket.destroy(), true);
            const failed = await archiver.until("the failure", ({ problems }) => /cannot verify/.test(problems.join()));
            assert.ok(failed.hasBase && !failed.gap);
            site.store.intercept = () => {};
            await archiver.until("the next round", ({ verified }) => verified!.time > failed.verified!.time);
            assert.equal(site.files(BASES).length, 1);
        }));

    it("finds a missing segment from before the newest base, without downloading one", () =>
        Site.with({}, async (site) => {
            const archiver = await archived(site);
            await site.members.call("auth/user/add", { name: "orders", password: "secret" });
            await archiver.until("a second base", () => site.files(/^[^/]+\/[^/]+\.json$/).length === 2);
            const downloads: string[] = [];
            site.store.intercept = ({ url }) => void downloads.push(...(/\.gz$/.exec(url!) ?? []));
            fs.rmSync(site.fileOf(site.files()[0]!));
            const { gap, hasBase } = await archiver.until("the loss", (status) => status.gap, 60);
            assert.deepEqual([/revisions 2 to 2/.test(gap!.reason), hasBase, downloads], [true, true, []]);
            assert.deepEqual(await windowsOf(archiver), [
                [1, 1],
                [3, 3],
            ]);
        }));
});
