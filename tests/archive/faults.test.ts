// The archiver through faults of the members, the store and itself.
import assert from "node:assert/strict";
import { randomBytes } from "crypto";
import * as fs from "fs";

import { peakMemoryOf, Site } from "../support/archive/archiver";
import { Writer } from "../support/shell/client";
import { sleep, waitFor } from "../support/shell/wait";

const OFTEN = { VERIFY_SECONDS: "5" };
const MANIFESTS = /^[^/]+\/[^/]+\.json$/;

async function underLoad({ members }: Site, work: () => Promise<void>): Promise<void> {
    const writer = new Writer(
        () => members.ordinals.map((ordinal) => members.url(ordinal)),
        members.password,
        `${Date.now()}/`,
        "root",
        20,
    );
    await work().finally(() => writer.stop());
    assert.ok(writer.acknowledged.size > 10);
}

describe("the archiver", () => {
    it("only lists the store, and downloads no base again, while the cluster is idle", () =>
        Site.with({}, async (site) => {
            const archiver = site.archiver(OFTEN);
            await archiver.verified();
            const requests: string[] = [];
            site.store.intercept = ({ method, url }) => void requests.push(`${method} ${url}`);
            const since = Date.now();
            await archiver.until("later rounds", ({ verified }) => verified!.time > since + 10_000);
            assert.deepEqual(
                requests.filter((each) => !/^HEAD |^GET [^?]*\?.*prefix=/.test(each)),
                [],
            );
            await site.members.put("a", "1");
            await archiver.verified();
            assert.equal(requests.filter((each) => each.startsWith("PUT")).length, 1);
            assert.deepEqual(
                requests.filter((each) => /\.db/.test(each)),
                [],
            );
        }));

    it("follows killed, stopped and frozen members, and a new root password", () =>
        Site.with({ count: 3 }, async (site) => {
            const { members } = site;
            const archiver = site.archiver(OFTEN);
            await archiver.caughtUp();
            await underLoad(site, async () => {
                for (const ordinal of members.ordinals) {
                    await members.kill(ordinal, ordinal === 1 ? "SIGTERM" : "SIGKILL");
                    await sleep(2000);
                    await members.launch(ordinal);
                }
                for (const ordinal of members.ordinals) {
                    const since = Date.now();
                    members.processes[ordinal]!.kill("SIGSTOP");
                    await archiver.until(
                        "progress",
                        ({ lagSeconds }) => Date.now() - lagSeconds * 1000 > since + 1000,
                        60,
                    );
                    members.processes[ordinal]!.kill("SIGCONT");
                    await sleep(2000);
                }
            });
            await members.call("auth/user/changepw", { name: "root", password: "rotated" });
            fs.writeFileSync(members.passwordFile, "rotated");
            await members.put("a", "1");
            await waitFor("a base with the new password", () => site.files(MANIFESTS).length === 2, { limit: 90 });
            assert.equal((await archiver.verified()).gap, undefined);
            await site.assertRestores();
        }));

    it("continues after a kill, runs beside a second one, and uploads its last writes when it is stopped", () =>
        Site.with({}, async (site) => {
            let first = site.archiver();
            await first.caughtUp();
            await underLoad(site, async () => {
                await sleep(7000);
                first.kill();
                first = site.archiver();
                await first.caughtUp();
                const second = site.archiver(OFTEN);
                await second.verified();
                await sleep(6000);
                second.kill();
            });
            const revision = await site.members.put("last", "");
            await first.until("the watch", (status) => status.revision === revision);
            await first.terminate();
            const firsts = site.files().map((name) => /\/(\d+)-(\d+)-\d+-\w+\.gz/.exec(name)!.slice(1).map(Number));
            assert.ok(
                firsts.some(([from], index) =>
                    firsts.some(([a, b], other) => other !== index && a! <= from! && from! <= b!),
                ),
                "no overlap",
            );
            assert.equal(site.files(MANIFESTS).length, 1);
            await site.assertRestores();
        }));

    it("loses nothing in an outage of the store, although the members compact", () =>
        Site.with({}, async (site) => {
            const archiver = site.archiver();
            await archiver.caughtUp();
            site.store.intercept = (request) => (request.socket.destroy(), true);
            await underLoad(site, async () => {
                const { problems, revision } = await archiver.until("the lag", ({ lagSeconds }) => lagSeconds > 30);
                assert.match(problems.join(), /cannot upload/);
                await site.members.call("kv/compaction", { revision });
            });
            site.store.intercept = () => {};
            assert.equal((await archiver.caughtUp()).gap, undefined);
            assert.ok(site.files().length <= 3);
            await site.assertRestores();
        }));

    it("records a gap and takes a new base if the members compacted past it", () =>
        Site.with({}, async (site) => {
            const { members } = site;
            const old = site.archiver();
            await old.caughtUp();
            const before = await members.put("a", "1");
            await old.caughtUp();
            old.kill();
            const lost = await members.put("a", "2");
            const after = await members.put("a", "3");
            await members.call("kv/compaction", { revision: after });
            const archiver = site.archiver();
            assert.match((await archiver.verified()).gap!.reason, /compacted/);
            const metrics = await (await fetch(`http://127.0.0.1:${archiver.env.STATUS_PORT}/metrics`)).text();
            assert.match(metrics, /^etcd_archive_last_gap_timestamp_seconds\{.*\} \d{10}/m);
            const nearest = await site.assertRefused(lost, /outside the windows/);
            assert.deepEqual(
                nearest.map((name) => Number(name.split("-")[1])),
                [before, after],
            );
            await site.assertRestores();
        }));

    it("begins a new history if the volumes were rolled back and the revisions are used again", () =>
        Site.with({}, async (site) => {
            const { members } = site;
            const old = site.archiver();
            await old.caughtUp();
            await members.kill(0, "SIGTERM");
            fs.cpSync(members.dataOf(0), `${members.directory}/copy`, { recursive: true });
            await members.launch(0);
            const twice = await members.put("a", "discarded");
            await old.caughtUp();
            old.kill();
            await members.kill(0);
            fs.rmSync(members.dataOf(0), { recursive: true });
            fs.renameSync(`${members.directory}/copy`, members.dataOf(0));
            await members.launch(0);
            assert.equal(await members.put("b", "kept"), twice);
            await members.put("c", "kept");
            assert.match((await site.archiver().verified()).gap!.reason, /went back/);
            await site.assertRestores();
        }));

    it("finds by the hash that the members hold other data, and takes a new base", () =>
        Site.with({}, async (site) => {
            const { members } = site;
            const archiver = site.archiver(OFTEN);
            await archiver.caughtUp();
            await members.put("colour", "white-wall");
            await archiver.verified();
            await members.put("a", "1");
            await archiver.verified();
            await members.kill(0, "SIGTERM");
            const database = `${members.dataOf(0)}/member/snap/db`;
            fs.writeFileSync(
                database,
                fs.readFileSync(database, "latin1").replaceAll("white-wall", "black-wall"),
                "latin1",
            );
            await members.launch(0);
            await members.put("a", "2");
            await archiver.until("the gap", ({ gap }) => /did not match/.test(gap?.reason ?? ""));
            await archiver.verified();
            await site.assertRestores();
        }));

    it("continues with a new base after the encryption key was lost", () =>
        Site.with({}, async (site) => {
            site.rotateKey();
            const old = site.archiver();
            await old.caughtUp();
            await site.members.put("a", "1");
            await old.caughtUp();
            old.kill();
            fs.rmSync(`${site.storeSecrets}/backup-key`, { recursive: true });
            site.rotateKey();
            await site.members.put("a", "2");
            await site.archiver(OFTEN).verified();
            await site.assertRestores();
        }));

    it("takes a base and archives deletions under alarm NOSPACE", () =>
        Site.with({ flags: ["--quota-backend-bytes=4000000"] }, async (site) => {
            await assert.rejects(async () => {
                for (let index = 0; ; index++) {
                    await site.members.put(`${index}`, randomBytes(200_000));
                }
            }, /space exceeded/);
            const archiver = site.archiver(OFTEN);
            await archiver.caughtUp();
            await site.members.call("kv/deleterange", { key: btoa("1") });
            await archiver.verified();
            await site.assertRestores();
        }));

    it("archives 300 MB in values of 1.5 MB and a deletion of 100,000 keys in bounded memory, beside a short lease", () =>
        Site.with({}, async (site) => {
            const { members } = site;
            const first = site.archiver();
            await first.caughtUp();
            first.kill();
            for (let index = 0; index < 200; index++) {
                await members.put(`large/${index % 5}`, randomBytes(1_500_000));
            }
            const archiver = site.archiver();
            await archiver.caughtUp(300);
            for (let from = 0; from < 100_000; from += 125) {
                const success = [...Array(125).keys()].map((index) => ({
                    request_put: { key: btoa(`small/${from + index}`) },
                }));
                await members.call("kv/txn", { success });
            }
            await members.put("lock", "", (await members.call("lease/grant", { TTL: 2 })).ID);
            const { deleted } = await members.call("kv/deleterange", {
                key: btoa("small/"),
                range_end: btoa("small0"),
            });
            assert.equal(deleted, "100000");
            await waitFor("the expiry", async () => (await members.dump()).length === 5);
            assert.equal((await archiver.caughtUp()).gap, undefined);
            // The deletion delays the watch by seconds, which the lag does not show.
            const revision = await members.revision();
            await archiver.until("the expiry's segment", ({ current }) => current!.revision === revision);
            assert.ok(peakMemoryOf(archiver.program) < 256, `${peakMemoryOf(archiver.program)} MiB`);
            await site.assertRestores();
        }));
});
