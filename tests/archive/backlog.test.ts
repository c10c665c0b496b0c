// An archiver that is far behind skips to the newest writes, and fills in the rest from a base.
import assert from "node:assert/strict";
import { randomBytes } from "crypto";
import * as fs from "fs";

import { Site, type Pod } from "../support/archive/archiver";
import { sleep } from "../support/shell/wait";

const BACKLOG = 11_000;
const EVENTS = "etcd_debugging_mvcc_events_total";

/** Stops the archiver and writes a backlog. Returns the state near its start. */
async function fallBehind(site: Site) {
    const { members } = site;
    const old = site.archiver();
    await old.caughtUp();
    await members.put("a", "1");
    await old.caughtUp();
    old.kill();
    await members.put("leased", "", (await members.call("lease/grant", { TTL: 900, ID: 7 })).ID);
    await members.put("large", randomBytes(100_000));
    await members.call("kv/deleterange", { key: btoa("a") });
    const revision = await members.revision();
    const keys = await members.dump();
    await members.flood(BACKLOG);
    return { revision, keys };
}

const filled = (archiver: Pod) =>
    archiver.until("the backlog", ({ hasBase, backlog }) => hasBase && backlog === 0, 300);

const windows = async (archiver: Pod) => (await archiver.query(["windows"])).length;

describe("an archiver with a backlog", () => {
    it("asks no member for it, protects the newest writes first, and gives up no revision, although it is killed", () =>
        Site.with({}, async (site) => {
            const { members } = site;
            const { revision, keys } = await fallBehind(site);
            // A time is refused only if the archiver had been away for ten seconds.
            await sleep(11_000);
            const during = new Date().toISOString();
            await members.flood(10);
            const sent = await members.metric(EVENTS);
            // Only the first segment of the backlog arrives.
            site.store.intercept = ({ method, url, socket }) => {
                const first = Number(/\/(\d+)-\d+-\d+-\w+\.gz/.exec(url!)?.[1]);
                return method === "PUT" && first > 3 && first < BACKLOG ? (socket.destroy(), true) : undefined;
            };
            const first = site.archiver();
            await first.until("the watch", (status) => status.revision! > BACKLOG);
            await members.put("newest", "");
            assert.ok((await first.caughtUp()).backlog! > BACKLOG);
            assert.ok((await members.metric(EVENTS)) - sent < 10);
            await site.assertRestores();
            await first.until("the first segment", () => site.files(/\/3-\d+-\d+-/).length === 1);
            first.kill();

            site.store.intercept = () => {};
            const second = site.archiver();
            await second.until("the rest", () => /filled in/.test(second.log));
            assert.deepEqual([(await filled(second)).gap, await windows(second)], [undefined, 1]);
            await site.restored(revision, async (etcd) => {
                assert.deepEqual(await etcd.dump(), keys);
                assert.equal((await etcd.call("lease/timetolive", { ID: 7 })).grantedTTL, "900");
            });
            await site.assertRefused(during, /the archiver was not watching/);
        }));

    it("fills in exactly the events that a watch reports", () =>
        Site.with({}, async (site) => {
            const { members } = site;
            const archiver = site.archiver({ VERIFY_SECONDS: "3" });
            await archiver.caughtUp();
            await members.put("a", randomBytes(20_000), (await members.call("lease/grant", { TTL: 900 })).ID);
            await members.flood(300);
            await members.call("kv/deleterange", { key: btoa("a"), range_end: btoa("flood/2") });
            await archiver.caughtUp();
            const revision = await members.revision();
            const keys = await members.dump();
            const watched = site.files().map((name) => [name, fs.readFileSync(site.fileOf(name))] as const);
            await members.put("b", "1");
            await archiver.caughtUp();
            watched.forEach(([name]) => fs.rmSync(site.fileOf(name)));
            await archiver.until("the repair", () => /filled in/.test(archiver.log));
            // Overlapping segments must agree in every byte of their events.
            await site.store.putAll(Object.fromEntries(watched.map(([name, all]) => [`${members.name}/${name}`, all])));
            assert.deepEqual(await site.restored(revision, (etcd) => etcd.dump()), keys);
        }));

    it("reports a gap if the members have compacted it", () =>
        Site.with({}, async (site) => {
            const { revision } = await fallBehind(site);
            await site.members.call("kv/compaction", { revision });
            assert.match((await site.archiver().caughtUp()).gap!.reason, /compacted/);
            await site.assertRefused(revision, /it is in a gap/);
        }));

    it("lets the newest writes overtake a full outbox", () =>
        Site.with({}, async (site) => {
            const { members } = site;
            const archiver = site.archiver({ OUTBOX_BYTES: String(12 << 20) });
            await archiver.caughtUp();
            site.store.intercept = (request) => (request.socket.destroy(), true);
            await members.flood(30, () => randomBytes(1 << 20));
            const revision = await members.revision();
            const keys = await members.dump();
            await archiver.until("the outage", ({ problems }) => problems.length > 0);
            await members.put("a", "1");
            // The store accepts one of the waiting segments, and then only the newest, until they are protected.
            // It refuses slowly, because the archiver begins no base while it knows that uploads fail.
            site.store.intercept = ({ method, url, socket }) => {
                const first = Number(/\/(\d+)-\d+-\d+-\w+\.gz/.exec(url!)?.[1]);
                const isOld = method === "PUT" && first > 2 && first <= revision;
                return isOld ? (setTimeout(() => socket.end(), 2000), true) : undefined;
            };
            await archiver.until("the watch", (status) => status.revision! > revision);
            await members.put("newest", "");
            await archiver.caughtUp();
            await site.assertRestores();
            site.store.intercept = () => {};
            assert.deepEqual([(await filled(archiver)).gap, await windows(archiver)], [undefined, 1]);
            assert.deepEqual(await site.restored(revision, (etcd) => etcd.dump()), keys);
        }));

    it("reports a gap while it keeps falling behind, and fills all in afterwards", () =>
        Site.with({}, async (site) => {
            const { members } = site;
            const archiver = site.archiver();
            await archiver.caughtUp();
            for (let round = 0; round < 2; round++) {
                archiver.program.kill("SIGSTOP");
                await members.flood(1500, () => Buffer.alloc(40_000));
                archiver.program.kill("SIGCONT");
                const revision = await members.revision();
                await archiver.until("the skip", (status) => status.revision === revision);
            }
            assert.match((await archiver.status()).gap!.reason, /write faster/);
            assert.deepEqual([(await filled(archiver)).gap, await windows(archiver)], [undefined, 1]);
        }));
});
