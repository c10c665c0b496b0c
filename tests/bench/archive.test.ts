// `npm run bench -- archive` measures the cost of continuous backups, for docs/performance.md. It asserts no figure.
import { randomBytes } from "crypto";
import * as fs from "fs";

import { Connection } from "../../etcd-client/connection";
import type { ArchiveStatus } from "../../backup-restore/contract";
import { peakMemoryOf, Site, type Pod } from "../support/archive/archiver";
import { PacedWrites } from "../support/archive/load";
import { login } from "../support/shell/client";
import { sleep } from "../support/shell/wait";
import { measureAlone, measureWithArchiver } from "./registry/measure";

const RATE = 500;
const ROUNDS = 5;
const SECONDS = 20;
const BACKLOG = 400_000;
const MONTH = 30 * 86_400;

const median = (values: number[]) => [...values].sort((a, b) => a - b)[Math.floor(values.length / 2)]!;
const spread = (values: number[]) =>
    `${median(values).toFixed(1)} (${Math.min(...values).toFixed(1)} to ${Math.max(...values).toFixed(1)})`;

const print = (text: string) => console.log(`      ${text}`);

/** 256 bytes, of which half is random. */
const value = () => Buffer.from(randomBytes(128).toString("hex"));
const put = (etcd: Connection, key: string) =>
    etcd.call("KV/Txn", { success: [{ put: { key: Buffer.from(key), value: value() } }] });
const connect = ({ members }: Site, url = members.url()) => Connection.open(url, () => login(url, members.password));

/** Offers RATE writes a second until `during` has ended. Then `atTheEnd` runs, while the last writes are pending. */
async function load(site: Site, during: () => Promise<unknown>, atTheEnd = async () => {}): Promise<PacedWrites> {
    const etcd = await connect(site);
    const writes = new PacedWrites(RATE, (key) => put(etcd, key));
    await during();
    await Promise.all([atTheEnd(), writes.stop()]);
    etcd.close();
    return writes;
}

const oneRound = () => sleep(SECONDS * 1000);

/** The write rates of one client for each member, which waits only for its previous write. */
const unpaced = (site: Site): Promise<number[]> =>
    Promise.all(
        site.members.ordinals.map(async (ordinal) => {
            const etcd = await connect(site, site.members.url(ordinal));
            let count = 0;
            for (const end = performance.now() + SECONDS * 1000; performance.now() < end; count++) {
                await put(etcd, `unpaced/${count % 1000}`);
            }
            etcd.close();
            return count / SECONDS;
        }),
    );

/** The anonymous memory of both containers in MiB. Their programs' files are page cache. */
function memoryOf(pod: Pod): number {
    const read = (file: string) => (fs.existsSync(file) ? fs.readFileSync(file, "utf8") : "");
    return fs.readdirSync("/proc").reduce((sum, pid) => {
        try {
            const isOwn = read(`/proc/${pid}/environ`).includes(`STATUS_PORT=${pod.env.STATUS_PORT}`);
            return sum + (isOwn ? Number(/RssAnon:\s*(\d+)/.exec(read(`/proc/${pid}/status`))?.[1] ?? 0) / 1024 : 0);
        } catch {
            return sum;
        }
    }, 0);
}

describe("continuous backups with encryption", function () {
    this.timeout(0);

    it(`catching up with ${BACKLOG} revisions`, () =>
        Site.with({ count: 3 }, async (site) => {
            const { members } = site;
            site.rotateKey();
            const first = site.archiver();
            await first.caughtUp();
            await members.put("a", "1");
            await first.caughtUp();
            await first.terminate();
            await members.flood(BACKLOG, value);
            const early = new Set(site.files(/./));
            /** Each archiver finds the whole backlog again. */
            const stop = (archiver: Pod) => {
                archiver.kill();
                fs.rmSync(archiver.work, { recursive: true, force: true, maxRetries: 5 });
                site.files(/./).forEach((name) => early.has(name) || fs.rmSync(site.fileOf(name)));
            };
            const [without, beside]: number[][][] = [[], []];
            for (let round = 0; round < ROUNDS; round++) {
                without!.push(await unpaced(site));
                const archiver = site.archiver();
                // At a low priority from its start, it might not reach the members within the round.
                await archiver.until("the watch", ({ revision, backlog }) => backlog ?? revision);
                archiver.lowerPriority();
                beside!.push(await unpaced(site));
                stop(archiver);
            }
            for (const ordinal of members.ordinals) {
                const [off, on] = [without!, beside!].map((rounds) => rounds.map((rates) => rates[ordinal]!));
                const ratio = (median(on!) / median(off!)).toFixed(2);
                print(`writes/s on member ${ordinal}: ${spread(off!)} without, ${spread(on!)} with, ratio ${ratio}`);
            }

            const began = performance.now();
            const seconds = () => ((performance.now() - began) / 1000).toFixed(0);
            const archiver = site.archiver();
            archiver.lowerPriority();
            const writes = await load(site, async () => {
                const isProtected = ({ hasBase, lagSeconds }: ArchiveStatus) => hasBase && lagSeconds < 10;
                const { backlog } = await archiver.until("the base", isProtected, 900);
                print(`the newest writes are protected after ${seconds()} s, with ${backlog} revisions to fill in`);
                const { gap } = await archiver.until("the backlog", (status) => status.backlog === 0, 900);
                print(`filled in after ${seconds()} s, ${gap ? `with a gap: ${gap.reason}` : "without a gap"}`);
            });
            print(`meanwhile ${writes.rate.toFixed(0)} of ${RATE} writes/s, p99 ${writes.p99.toFixed(0)} ms`);
        }));

    it("the store's requests, from one verification to the next", () =>
        Site.with({}, async (site) => {
            site.rotateKey();
            const archiver = site.archiver({ VERIFY_SECONDS: "120" });
            const nextVerification = async (after?: number) =>
                (await archiver.until("a verification", ({ verified }) => verified && verified.time !== after, 600))
                    .verified!.time;
            const counts = { upload: 0, download: 0, listing: 0 };
            const etcd = await connect(site);
            const writes = new PacedWrites(10, (key) => put(etcd, key));
            const first = await nextVerification(await nextVerification());
            site.store.intercept = ({ method, url }) =>
                void counts[method === "PUT" ? "upload" : /[?&]prefix=/.test(url!) ? "listing" : "download"]++;
            await nextVerification(first);
            const { upload, download, listing } = counts;
            await writes.stop();
            etcd.close();
            print(`${upload} uploads, ${download} downloads and ${listing} listings`);
            const [segments, rounds] = [MONTH / 5, MONTH / 900];
            const downloads = Math.round((segments * download) / upload);
            print(`a month: ${segments} uploads, ${downloads} downloads and ${rounds * listing} listings`);
        }));

    it(`at ${RATE} writes/s`, () =>
        Site.with({ count: 3 }, async (site) => {
            site.rotateKey();
            const rounds: Record<string, PacedWrites[]> = { without: [], with: [], "with it at a low priority": [] };
            for (let round = 0; round < ROUNDS; round++) {
                rounds.without!.push(await load(site, oneRound));
                const archiver = site.archiver();
                await archiver.caughtUp();
                await archiver.until("the first verification", ({ verified }) => verified, 600);
                rounds.with!.push(await load(site, oneRound));
                archiver.lowerPriority();
                rounds["with it at a low priority"]!.push(await load(site, oneRound));
                await archiver.terminate();
            }
            for (const figure of ["rate", "p99"] as const) {
                const off = median(rounds.without!.map((each) => each[figure]));
                for (const [arm, all] of Object.entries(rounds)) {
                    const values = all.map((each) => each[figure]);
                    print(`${figure} ${arm}: ${spread(values)}, ratio ${(median(values) / off).toFixed(2)}`);
                }
            }

            const archiver = site.archiver();
            await archiver.until("the first verification", ({ verified }) => verified, 600);
            let [requests, bytes, memory] = [0, 0, 0];
            site.store.intercept = ({ headers }) =>
                void ([requests, bytes] = [requests + 1, bytes + Number(headers["content-length"] ?? 0)]);
            const sampling = setInterval(() => (memory = Math.max(memory, memoryOf(archiver))), 50);
            const seconds = 62;
            const writes = await load(
                site,
                () => sleep(seconds * 1000),
                async () => {
                    clearInterval(sampling);
                    print(
                        `memory: ${memory.toFixed(0)} MiB anonymous in the pod; Node.js peaked at ${peakMemoryOf(archiver.program).toFixed(0)} MiB resident`,
                    );
                    archiver.kill();
                    await site.members.stop();
                },
            );
            print(
                `a month: ${((requests * MONTH) / seconds).toFixed(0)} requests, ${((bytes * MONTH) / seconds / 1e9).toFixed(0)} GB of segments`,
            );

            const loss = writes.lossIn(new Map(Object.entries(await site.restored("latest", (etcd) => etcd.values()))));
            print(
                `lost with the members and the archiver: ${loss.count} writes of the last ${loss.seconds.toFixed(1)} s`,
            );
        }));
});

describe("a service registry with leases of 20 s, and 50 new ones a second", () => {
    for (const leases of [5000, 20_000]) {
        it(`${leases} leases without the archiver`, () => Site.with({}, (site) => measureAlone(site, leases)));
        it(`${leases} leases with the archiver`, () => Site.with({}, (site) => measureWithArchiver(site, leases)));
    }
});
