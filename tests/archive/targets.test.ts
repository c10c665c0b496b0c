// What a restore from the archive selects, includes and refuses.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { pack, sha256, unpack } from "../../backup-restore/contents/segments";
import { groupHistories } from "../../backup-restore/catalogue/histories";
import { Site, type Pod } from "../support/archive/archiver";
import { sleep, waitFor } from "../support/shell/wait";

const now = () => new Date().toISOString();
const valuesAt = (site: Site, selector: string | number) => site.restored(selector, (etcd) => etcd.values());

describe("a restore from the archive", () => {
    it("selects a time, a revision or the latest write, across a rotation of the encryption key", () =>
        Site.with({}, async (site) => {
            site.rotateKey();
            const archiver = site.archiver();
            const tooEarly = new Date(Date.now() - 60_000).toISOString();
            await archiver.caughtUp();
            const first = await site.members.put("plain-key", "1");
            await sleep(500);
            const between = now();
            await sleep(500);
            await site.members.put("plain-key", "2");
            await archiver.caughtUp();
            site.rotateKey();
            const last = await site.members.put("plain-key", "3");
            await archiver.caughtUp();
            assert.deepEqual(site.files(/archive.*(?<!\.enc)$/), []);
            assert.equal(new Set(site.files().map((name) => name.split(".").at(-2))).size, 2);
            assert.deepEqual(await valuesAt(site, between), { "plain-key": "1" });
            assert.deepEqual(await valuesAt(site, first + 1), { "plain-key": "2" });
            assert.deepEqual(await valuesAt(site, "latest"), { "plain-key": "3" });
            const [oldest] = await site.assertRefused(tooEarly, /outside the windows/);
            assert.deepEqual(await valuesAt(site, oldest!), {});
            const [newest] = await site.assertRefused(last + 1, /outside the windows/);
            assert.match(newest!, new RegExp(`-${last}-`));
            archiver.kill();
            const keys = `${site.storeSecrets}/backup-key`;
            const current = fs.readFileSync(`${keys}/key`, "utf8");
            const copies = fs
                .readdirSync(keys)
                .filter((name) => fs.readFileSync(`${keys}/${name}`, "utf8") === current);
            copies.forEach((name) => fs.rmSync(`${keys}/${name}`));
            await site.assertRefused("latest", /latest writes cannot be restored.*key of fingerprint/);
        }));

    it("takes the confirmed point, although latest has advanced", () =>
        Site.with({}, async (site) => {
            const archiver = site.archiver();
            await archiver.caughtUp();
            const revision = await site.members.put("a", "1");
            await archiver.caughtUp();
            const { name } = (await site.replay("backup:latest")).source!;
            await site.members.put("a", "2");
            await archiver.caughtUp();
            const confirmed = await site.replay("backup:latest", { confirmedName: name });
            assert.deepEqual([confirmed.source!.name, confirmed.source!.revision], [name, revision]);
        }));

    it("keeps short leases during the replay, lets them expire afterwards, and brings no ended lease back", () =>
        Site.with({}, async (site) => {
            const { members } = site;
            const archiver = site.archiver();
            await archiver.caughtUp();
            await members.put("ended", "", (await members.call("lease/grant", { TTL: 600, ID: 7 })).ID);
            await members.call("lease/revoke", { ID: 7 });
            const revision = await members.put("lock", "", (await members.call("lease/grant", { TTL: 5, ID: 8 })).ID);
            await archiver.caughtUp();
            await site.restored(revision, async (etcd) => {
                assert.deepEqual((await etcd.call("lease/leases")).leases, [{ ID: "8" }]);
                assert.equal((await etcd.call("lease/timetolive", { ID: 8 })).grantedTTL, "5");
                assert.deepEqual(await etcd.values(), { lock: "" });
                await waitFor("the expiry", async () => (await etcd.dump()).length === 0, { limit: 20 });
            });
        }));

    it("has the users of that time, or names the changes that it lacks", () =>
        Site.with({}, async (site) => {
            const { members } = site;
            const archiver = site.archiver();
            await archiver.caughtUp();
            const usersAt = (selector: string | number) =>
                site.restored(selector, async (etcd, text) => [
                    (await etcd.call("auth/user/list")).users,
                    /lacks.*/.exec(text)?.[0],
                ]);
            const before = await members.put("a", "1");
            await sleep(7000);
            await members.call("auth/user/add", { name: "orders", password: "secret" });
            const after = await members.put("a", "2");
            await members.put("a", "3");
            await waitFor("a second base", () => site.files(/^[^/]+\/[^/]+\.json$/).length === 2, { limit: 60 });
            assert.deepEqual(await usersAt(before), [["root"], undefined]);
            assert.deepEqual(await usersAt(after), [["root"], "lacks these changes: user orders was added"]);
            const [{ warning }] = await archiver.query(["resolve", `archive:${after}`, "none"]);
            assert.match(warning, /lacks these changes: user orders was added/);
            assert.deepEqual(await usersAt("latest"), [["orders", "root"], undefined]);
            fs.writeFileSync(site.fileOf(site.files(/logins/)[0]!), "damaged");
            const [unknown] = await archiver.query(["resolve", `archive:${after}`, "none"]);
            assert.match(unknown.warning, /lacks these changes: unknown ones/);
            fs.writeFileSync(site.fileOf(site.files(/\.db$/).at(-1)!), "damaged");
            assert.deepEqual(await usersAt("latest"), [["root"], "lacks these changes: user orders was added"]);
        }));

    it("refuses a time at which the archiver was not watching, but not those revisions", () =>
        Site.with({}, async (site) => {
            const archiver = site.archiver();
            await archiver.caughtUp();
            await site.members.put("a", "1");
            await archiver.caughtUp();
            archiver.kill();
            const missed = await site.members.put("a", "2");
            await sleep(11_000);
            const time = now();
            await site.members.put("a", "3");
            await site.archiver().caughtUp();
            const [nearest] = await site.assertRefused(time, /the archiver was not watching/);
            assert.deepEqual(await valuesAt(site, nearest!), { a: "1" });
            assert.deepEqual(await valuesAt(site, missed), { a: "2" });
        }));

    it("takes a time after the last write only while the archiver is known to have everything", () =>
        Site.with({}, async (site) => {
            const archiver = site.archiver();
            await archiver.caughtUp();
            const revision = await site.members.put("a", "1");
            await sleep(1000);
            const time = now();
            await archiver.caughtUp();
            const [point] = await archiver.query(["resolve", `archive:${time}`, "none"]);
            assert.deepEqual([point.revision, point.time], [revision, Date.parse(time)]);
            const [relative] = await archiver.query([
                "resolve",
                `archive:${Date.parse(time) - Date.now() - 500}`,
                "none",
            ]);
            assert.ok(relative.revision === revision && relative.time > Date.parse(time) - 500);
            assert.deepEqual(await valuesAt(site, point.name), { a: "1" });
            const future = new Date(Date.now() + 60_000).toISOString();
            assert.match((await archiver.run(["resolve", `archive:${future}`, "none"])).stderr, /outside the windows/);
        }));

    it("says that users changed while the archiver was down, and refuses a time in a gap in which they did", () =>
        Site.with({}, async (site) => {
            const { members } = site;
            const downtime = async (archiver: Pod, user: string, meanwhile = async () => {}) => {
                await archiver.caughtUp();
                archiver.kill();
                await members.call("auth/user/add", { name: user, password: "secret" });
                await meanwhile();
                await sleep(1000);
                const time = now();
                await sleep(7000);
                return [time, site.archiver()] as const;
            };
            const [unseen, second] = await downtime(site.archiver(), "orders");
            await waitFor("a second base", () => site.files(/^[^/]+\/[^/]+\.json$/).length === 2, { limit: 120 });
            const [{ warning }] = await second.query(["resolve", `archive:${unseen}`, "none"]);
            assert.match(warning, /not watching, and are not included: user orders was added/);
            const [inGap, third] = await downtime(second, "billing", async () => {
                await members.put("a", "1");
                await members.call("kv/compaction", { revision: await members.put("a", "2") });
            });
            await third.caughtUp();
            await site.assertRefused(inGap, /it is in a gap/);
        }));

    it("refuses a damaged, missing, misplaced or contradicting segment", () =>
        Site.with({}, async (site) => {
            const archiver = site.archiver();
            await archiver.caughtUp();
            for (const value of ["1", "2", "3"]) {
                await site.members.put("a", value);
                await archiver.caughtUp();
            }
            archiver.kill();
            const [history] = groupHistories(site.files(/./).map((path) => ({ path, size: 0 })));
            const [first, second] = history!.segments;
            const file = site.fileOf(second!.path);
            const bytes = fs.readFileSync(file);
            const upload = (name: string, content: Buffer) =>
                site.store.put(path.join(site.members.name, name), content);

            await upload(second!.path, bytes.subarray(1));
            const [preceding] = await site.assertRefused("backup:latest", /is damaged.*The preceding good point/);
            assert.deepEqual(await valuesAt(site, preceding!), { a: "1" });

            fs.rmSync(file);
            const [nearest] = await site.assertRefused("latest", /a segment or a base is missing/);
            assert.deepEqual(await valuesAt(site, nearest!), { a: "1" });

            const firstBytes = fs.readFileSync(site.fileOf(first!.path));
            const misplaced = second!.path.replace(second!.hash, first!.hash);
            await upload(misplaced, firstBytes);
            await site.assertRefused("latest", /holds other revisions/);
            fs.rmSync(site.fileOf(misplaced));

            await upload(second!.path, bytes);
            await site.assertRestores();
            const content = unpack(history!, second!, bytes);
            content.revisions[0]!.events = unpack(history!, first!, firstBytes).revisions[0]!.events;
            const other = await pack(content);
            await upload(second!.path.replace(second!.hash, sha256(other)), other);
            await site.assertRefused("latest", /overlaps another that differs/);
        }));

    it("passes over a damaged encrypted segment that another overlaps, which the archiver then marks", () =>
        Site.with({}, async (site) => {
            site.rotateKey();
            const both: Pod[] = [];
            for (const count of [0, 1]) {
                both.push(site.archiver());
                await both[count]!.verified();
            }
            both[1]!.program.kill("SIGSTOP");
            const revision = await site.members.put("a", "1");
            await sleep(500);
            both[1]!.program.kill("SIGCONT");
            await waitFor("both segments", () => site.files().length === 2, { limit: 60 });
            both.forEach((pod) => pod.kill());
            const [name = ""] = site.files();
            await site.store.put(
                path.join(site.members.name, name),
                fs.readFileSync(site.fileOf(name)).fill(0, 60, 70),
            );
            assert.deepEqual(await valuesAt(site, revision), { a: "1" });
            assert.equal((await site.archiver().verified()).gap, undefined);
            assert.equal(site.files(/\.damaged/).length, 1);
        }));

    it("refuses a time after the archiver's clock was set back, and the lag stays true", () =>
        Site.with({}, async (site) => {
            const { members } = site;
            const clock = path.join(members.directory, "clock.js");
            const toggle = `let ahead = 0; process.on("SIGUSR2", () => (ahead = 8 * 3600000 - ahead));`;
            fs.writeFileSync(clock, `${toggle} const { now } = Date; Date.now = () => now() + ahead;`);
            const archiver = site.archiver({ NODE_OPTIONS: `--require=${clock}` });
            await archiver.verified();
            const toggleAndPut = async (value: string) => {
                archiver.program.kill("SIGUSR2");
                await sleep(3000);
                const revision = await members.put("a", value);
                await archiver.until("the upload", ({ current }) => current?.revision === revision);
                return revision;
            };
            const revision = await toggleAndPut("1");
            const time = now();
            await toggleAndPut("2");
            await site.assertRefused(time, /clock was set back/);
            assert.deepEqual(await valuesAt(site, revision), { a: "1" });
            await site.assertRestores();
            await archiver.caughtUp();
            await site.store.stop();
            await members.put("a", "3");
            await archiver.until("the lag", ({ lagSeconds }) => lagSeconds > 8 && lagSeconds < 60, 30);
        }));

    it("has the revisions and users on both sides of a base that follows one from the future", () =>
        Site.with({}, async (site) => {
            const { members } = site;
            const clock = path.join(members.directory, "clock.js");
            fs.writeFileSync(clock, "const { now } = Date; Date.now = () => now() + 8 * 3600000;");
            const ahead = site.archiver({ NODE_OPTIONS: `--require=${clock}` });
            await ahead.caughtUp();
            await ahead.terminate();
            await site.archiver().caughtUp();
            const revision = await members.put("a", "1");
            await members.put("a", "2");
            await members.call("auth/user/add", { name: "orders", password: "secret" });
            await waitFor("a second base", () => site.files(/^[^/]+\/[^/]+\.json$/).length === 2, { limit: 120 });
            assert.deepEqual(await valuesAt(site, revision), { a: "1" });
            const { users } = await site.restored("latest", (etcd) => etcd.call("auth/user/list"));
            assert.deepEqual(users, ["orders", "root"]);
        }));

    it("starts a new history after a restore, and still restores the old one by name", () =>
        Site.with({}, async (site) => {
            const archiver = site.archiver();
            await archiver.caughtUp();
            const good = await site.members.put("a", "good");
            await site.members.put("a", "discarded");
            await archiver.caughtUp();
            await site.members.bootstrap((await site.replay(good)).snapshot);
            await archiver.until("a new history", ({ revision }) => revision === good);
            await archiver.caughtUp();
            await site.members.put("a", "new");
            await archiver.caughtUp();
            assert.equal((await archiver.query(["windows"])).length, 2);
            const names = await site.assertRefused("latest", /several clusters named/);
            assert.deepEqual(await Promise.all(names.map((name) => valuesAt(site, name))), [
                { a: "new" },
                { a: "discarded" },
            ]);
        }));
});
