// Retention in a real store. The archiver's clock is moved ahead, because a window lasts at least an hour.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { loginsPath, newHistory, segmentPath } from "../../backup-restore/catalogue/histories";
import { formatPointName } from "../../backup-restore/catalogue/names";
import { Audit } from "../../backup-restore/record/audit";
import { Outbox } from "../../backup-restore/record/outbox";
import { applyRetention } from "../../backup-restore/record/retention";
import { Site } from "../support/archive/archiver";
import { GeneratedHistory } from "../support/archive/generated";
import { Kubernetes } from "../support/archive/kubernetes";
import { waitFor } from "../support/shell/wait";

const HOUR = 3_600_000;

describe("the archiver's retention", () => {
    it("deletes old bases and segments, but none that the window needs, and no scheduled backup", () =>
        Site.with({}, async (site) => {
            const { members } = site;
            const began = Date.now();
            const after = (hours: number) => {
                const clock = path.join(members.directory, `clock-${hours}.js`);
                fs.writeFileSync(clock, `const { now } = Date; Date.now = () => now() + ${hours * HOUR};`);
                return site.archiver({ NODE_OPTIONS: `--require=${clock}`, WINDOW_SECONDS: String(30 * 3600) });
            };
            const revisions: Record<number, number> = {};
            for (const hours of [0, 25, 50, 75]) {
                const archiver = after(hours);
                await archiver.until("a base", ({ hasBase }) => hasBase);
                await members.put("hour", "changing");
                await waitFor("the daily base", () => /the base is stored/.test(archiver.log));
                revisions[hours] = await members.put("hour", String(hours));
                await archiver.until("the watch", ({ revision }) => revision === revisions[hours]);
                await archiver.terminate();
                if (hours === 0) {
                    const stem = `${members.name}/${site.files()[0]!.split("/")[0]}/20200101T000000Z-1-0b2c0000-0000-4000-8000-000000000000`;
                    await site.store.putAll({ [`${stem}.json`]: "{}", [`${stem}.db`]: "scheduled" });
                }
            }
            const last = after(76);
            await last.verified();
            await waitFor(
                "the deletion",
                () => !site.files().some((name) => Number(/-(\d{13})-/.exec(name)![1]) < began + HOUR),
            );
            assert.equal(site.files(/20200101/).length, 2);
            assert.equal(site.files(/-00000000-[^/]*\.json$/).length, 3);
            await site.assertRefused(revisions[0]!, /outside the windows/);
            const windowStart = new Date(began + 46 * HOUR).toISOString();
            assert.deepEqual(await site.restored(windowStart, (etcd) => etcd.values()), { hour: "25" });
            await site.assertRestores();
        }));

    it("deletes the archive of an ID that this stack has replaced before the window and a week ago", () =>
        Site.with({}, async (site) => {
            const files: Record<string, string | Buffer> = {};
            for (const id of ["a1", "a2", "a3"]) {
                const history = new GeneratedHistory(
                    id,
                    1,
                    0,
                    (name, content) => (files[`${site.members.name}/${name}`] = content),
                );
                history.base(0, "x");
            }
            await site.store.putAll(files);
            const daysAgo = (days: number) => Math.floor((Date.now() - days * 24 * HOUR) / 1000);
            const data = { "replaced-clusters": `a1:${daysAgo(6)} a2:${daysAgo(8)}` };
            new Kubernetes(site.members).set("configmap/unused", { data });
            const first = site.archiver({ WINDOW_SECONDS: "3600" });
            await first.caughtUp();
            await first.terminate();
            site.archiver({ WINDOW_SECONDS: "3600" });
            await waitFor("the deletion", () => site.files(/^a2\//).length === 0, { limit: 120 });
            assert.deepEqual([site.files(/^a1\//).length > 0, site.files(/^a3\//).length > 0], [true, true]);
        }));

    it("is not run by a copy of the cluster in another Kubernetes cluster, which adds nothing either", () =>
        Site.with({}, async (site) => {
            const { members } = site;
            const inKubernetes = (name: string) => {
                fs.writeFileSync(path.join(members.directory, name), name);
                return site.archiver({ API_CA: path.join(members.directory, name) });
            };
            const original = inKubernetes("original");
            await members.put("by", "original");
            await original.caughtUp();
            await original.terminate();
            const files = site.files(/./);

            const revision = await members.put("by", "copy");
            const copy = inKubernetes("copy");
            const { problems } = await copy.until(
                "its start",
                (each) => each.problems[0] ?? each.revision === revision,
            );
            await copy.terminate();
            assert.deepEqual(site.files(/./), files);
            assert.match(problems[0]!, /belongs to the cluster from which these volumes were copied/);

            await inKubernetes("original").caughtUp();
            await site.assertRestores();
        }));

    it("thins the bases of an hour, but keeps those with new users and those after a hole", () =>
        Site.with({}, async (site) => {
            const start = Math.floor(Date.now() / HOUR) * HOUR - 48 * HOUR;
            const first = site.archiver();
            await first.caughtUp();
            first.kill();
            const history = newHistory(site.files(/./)[0]!.split("/")[0]!, { revision: 1, time: start }, "first");
            const files: Record<string, string> = { [loginsPath(history, start + 150_000, 9)]: "{}" };
            // A base each minute. Users change before the fourth, and the segment before the sixth is missing.
            for (const revision of [1, 2, 3, 4, 5, 6, 7, 8]) {
                const time = start + (revision - 1) * 60_000;
                const stem = `${history.clusterId}/${formatPointName({ revision, time }, history.id)}`;
                Object.assign(files, { [`${stem}.json`]: '{"storedSize":1}', [`${stem}.db`]: "x" });
                if (revision !== 6) {
                    files[segmentPath(history, { first: revision, last: revision, time, hash: "f".repeat(64) })] = "x";
                }
            }
            const below = Object.entries(files).map(([name, text]) => [`${site.members.name}/${name}`, text]);
            await site.store.putAll(Object.fromEntries(below));
            const archiver = site.archiver();
            await waitFor("the thinning", () => /deleted \d+ bases/.test(archiver.log), { limit: 120 });
            const kept = site.files(new RegExp(`${history.id}\\.json$`)).map((name) => Number(name.split("-")[1]));
            assert.deepEqual(kept, [1, 4, 6, 8]);
        }));

    it("is not reported as a loss with a short window, unlike the deletion of the base that the window needs", () =>
        Site.with({}, async (site) => {
            process.env.WORK_DIR = site.archiver({}, "").work;
            let files: Record<string, string | Buffer> = {};
            const generated = new GeneratedHistory("c1", 1, Date.now() - 26 * HOUR, (name, content) => {
                files[`${site.members.name}/${name}`] = content;
            });
            const audit = new Audit(new Outbox(), HOUR, HOUR / 4);
            try {
                for (const age of [26, 2]) {
                    generated.base(Date.now() - age * HOUR);
                    await site.store.putAll(files);
                    files = {};
                    await applyRetention(generated.history, HOUR);
                    await audit.checkOlder(generated.history);
                }
                assert.deepEqual([site.files(/\.db/).length, audit.loss], [1, undefined]);
                fs.rmSync(site.fileOf(site.files(/\.db/)[0]!));
                await audit.checkOlder(generated.history);
                assert.match(audit.loss!.reason, /no longer in the store/);
            } finally {
                delete process.env.WORK_DIR;
            }
        }));

    it("frees a bucket that takes no base, but keeps the last one that can be restored", () =>
        Site.with({}, async (site) => {
            const files: Record<string, string | Buffer> = {};
            const store = (name: string, content: string | Buffer) => (files[`${site.members.name}/${name}`] = content);
            const id = BigInt((await site.members.call("maintenance/status")).header.cluster_id).toString(16);
            const ended = new GeneratedHistory(id, 1, Date.now() - 9 * HOUR, store);
            [9, 8].forEach((age) => ended.base(Date.now() - age * HOUR));
            new GeneratedHistory(id, 1, Date.now() - 7 * HOUR, store, "compacted");
            await site.store.putAll(files);
            const [, newest] = site.files(/\.db/);
            site.store.refuse(403, "QuotaExceeded", ({ method }) => method === "PUT");
            const archiver = site.archiver({ WINDOW_SECONDS: "3600" });
            await waitFor("the deletion", () => /deleted \d+ bases/.test(archiver.log), { limit: 60 });
            assert.deepEqual(site.files(/\.db/), [newest]);
        }));
});
