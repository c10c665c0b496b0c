// Retention in a real store. The archiver's clock is moved ahead, because a window lasts at least an hour.
import assert from "assert";
import * as fs from "fs";
import * as path from "path";

import { backupsIn, nameOf, pointIn } from "../../components/etcd-cluster/backup/archive/program/store/layout";
import { Site } from "../support/archive/archiver";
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
            /** The backup steps name a base by the real clock. */
            const renameNewestBase = async (hours: number) => {
                const { name, files, ...moment } = backupsIn(
                    site.files(/-00000000-/).map((path) => ({ path, size: 0 })),
                )
                    .sort((a, b) => a.revision - b.revision)
                    .at(-1)!;
                const later = nameOf({ ...moment, time: moment.time + hours * HOUR }, pointIn(name)!.id);
                for (const file of files) {
                    await site.store.put(
                        path.join(members.name, file.replace(name, later)),
                        fs.readFileSync(site.fileOf(file)),
                    );
                    fs.rmSync(site.fileOf(file));
                }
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
                } else {
                    await renameNewestBase(hours);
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
});
