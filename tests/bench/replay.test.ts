// `npm run bench -- replay` measures reading the continuous backups, beside version 0.2.0, for docs/performance.md. It asserts no figure.
import assert from "node:assert/strict";
import { randomBytes } from "crypto";
import * as fs from "fs";
import * as path from "path";

import { Connection } from "../../etcd-client/connection";
import { encode, messageType } from "../../etcd-client/messages";
import { Pipeline } from "../../backup-restore/replay/pipeline";
import { Site, type Pod } from "../support/archive/archiver";
import { GeneratedHistory } from "../support/archive/generated";
import { login } from "../support/shell/client";

const ROUNDS = 3;
const [HOUR, DAY] = [3_600_000, 86_400_000];

const median = (values: number[]) => [...values].sort((a, b) => a - b)[Math.floor(values.length / 2)]!;
const print = (text: string) => console.log(`      ${text}`);
/** 256 bytes, of which half is random. */
const value = () => Buffer.from(randomBytes(128).toString("hex"));

async function secondsFor(work: () => Promise<unknown>): Promise<number> {
    const began = performance.now();
    await work();
    return (performance.now() - began) / 1000;
}

/** Writes with 256 requests in flight to each member, from a client that leaves them nearly all of the CPU. */
async function burst({ members }: Site, count: number): Promise<void> {
    const put = (index: number) => ({ success: [{ put: { key: Buffer.from(`flood/${index}`), value: value() } }] });
    const requests = [...Array(1024).keys()].map((index) => encode(messageType("KV/Txn", "Request"), put(index)));
    const writing = members.ordinals.map(async (ordinal) => {
        const url = members.url(ordinal);
        const etcd = await Connection.open(url, () => login(url, members.password));
        const pipeline = new Pipeline(etcd);
        const lanes = [0, 1, 2, 3].map(async () => {
            while (count > 0) {
                const from = 64 * Math.floor(Math.random() * 16);
                const written = (await pipeline.send("KV/Txn", requests.slice(from, from + 64))).filter(Boolean).length;
                count -= written;
                await (written === 0 && new Promise(setImmediate));
            }
        });
        await Promise.all(lanes).finally(() => pipeline.close());
        etcd.close();
    });
    await Promise.all(writing);
}

describe("reading continuous backups", function () {
    this.timeout(0);

    it("replays, beside the members' peak rate", () =>
        Site.with({ count: 3 }, async (site) => {
            const { members } = site;
            const [count, peakCount] = [60_000, 30_000];
            const archiver = site.archiver();
            const base = (await archiver.verified()).revision!;
            // In smaller bursts than those after which the archiver skips.
            while ((await members.revision()) < base + count) {
                await burst(site, 5000);
                const revision = await members.revision();
                await archiver.until("the watch", (status) => status.revision === revision);
            }
            await archiver.caughtUp();
            archiver.kill();
            assert.equal(site.files(/\.db/).length, 1);
            const rateOf = async () => {
                const restore = (revision: number) =>
                    secondsFor(async () => assert.ok((await site.replay(revision)).snapshot));
                return count / ((await restore(base + count)) - (await restore(base)));
            };
            const rates: Record<string, number[]> = { "members, saturated": [], "members, 64 clients": [], replay: [] };
            for (let round = 0; round < ROUNDS; round++) {
                rates["members, saturated"]!.push(peakCount / (await secondsFor(() => burst(site, peakCount))));
                rates["members, 64 clients"]!.push(10_000 / (await secondsFor(() => members.flood(10_000, value))));
                rates.replay!.push(await rateOf());
            }
            for (const [name, all] of Object.entries(rates)) {
                const ratios = ["members, 64 clients", "members, saturated"].map(
                    (base) => median(all) / median(rates[base]!),
                );
                print(
                    `${name}: ${all.map(Math.round).join(", ")} revisions/s, ratios ${ratios.map((each) => each.toFixed(2)).join(" and ")}`,
                );
            }
        }));

    it("compares one key, with 290,000 revisions in the base", () =>
        Site.with({}, async (site) => {
            await burst(site, 290_000);
            const archiver = site.archiver();
            await archiver.verified(600);
            const revision = await site.members.put("one", "old");
            await site.members.put("one", "new");
            await archiver.caughtUp();
            archiver.kill();
            const pods = [site.archiver(await site.released(), ""), site.archiver({}, "")];
            const times: number[][] = [[], []];
            for (let round = 0; round < ROUNDS; round++) {
                for (const [index, pod] of pods.entries()) {
                    const source = index === 0 ? String(revision) : `archive:${revision}`;
                    const query = index === 0 ? "compare" : "keys";
                    const dryRun = async () => {
                        const [{ name }] = await pod.query(["resolve", source, "none"]);
                        assert.equal((await pod.query([query, name, btoa("one")])).length, 1);
                    };
                    times[index]!.push(await secondsFor(dryRun));
                }
            }
            const [before, now] = times.map(median) as [number, number];
            print(`${before.toFixed(1)} s in 0.2.0, ${now.toFixed(1)} s now, ratio ${(now / before).toFixed(2)}`);
        }));

    it("asks an archive of 30 days, beside one of a day", () =>
        Site.with({}, (day) =>
            Site.with({}, async (month) => {
                const end = Date.now();
                await generate(day, end, DAY);
                await generate(month, end, 30 * DAY);
                const [small, large] = [day, month].map((site) => site.archiver({}, "")) as [Pod, Pod];
                const time = new Date(end - HOUR).toISOString();
                const first = await measure(month, large, [["windows"]]);
                print(
                    `the windows before the archiver has its notes: ${first.s.toFixed(1)} s, ${first.requests} requests`,
                );
                await measure(day, small, [["windows"]]);
                const questions = {
                    "backup list": [["backups", "newest", "b2"], ["windows"]],
                    "restore --to TIME --dry-run": [["resolve", `archive:${time}`, "b2"]],
                    "history --since 1h": [["history", btoa("a"), "b2", String(end - HOUR), "key"]],
                };
                for (const [name, commands] of Object.entries(questions)) {
                    const rounds: Cost[][] = [];
                    for (let round = 0; round < 3 * ROUNDS; round++) {
                        rounds.push([await measure(day, small, commands), await measure(month, large, commands)]);
                    }
                    const figures = (["s", "MiB", "requests"] as const).map((unit) => {
                        const [a, b] = [0, 1].map((arm) => median(rounds.map((costs) => costs[arm]![unit]))) as [
                            number,
                            number,
                        ];
                        return `${+a.toFixed(1)} and ${+b.toFixed(1)} ${unit}, ratio ${(b / a).toFixed(2)}`;
                    });
                    print(`${name}: ${figures.join("; ")}`);
                }
            }),
        ));
});

/** A segment every five seconds and a base every hour, for the cluster ID b2 and for an old one before it. */
async function generate(site: Site, end: number, length: number): Promise<void> {
    const store = (name: string, content: string | Buffer) => {
        fs.mkdirSync(path.dirname(site.fileOf(name)), { recursive: true });
        fs.writeFileSync(site.fileOf(name), content);
    };
    for (const [clusterId, start] of Object.entries({ a1: end - 2 * length, b2: end - length })) {
        const history = new GeneratedHistory(clusterId, 1, start, store);
        for (let time = start; time < start + length; time += 5000) {
            if ((time - start) % HOUR === 0) {
                history.base(time);
            }
            await history.segment(time + 5000, time > end - 2 * HOUR);
        }
    }
}

type Cost = Record<"s" | "MiB" | "requests", number>;

/** The memory is the peak of the program that answers. `list` is the Job that lists the backups. */
async function measure(site: Site, pod: Pod, commands: string[][]): Promise<Cost> {
    const [hook, peak] = [`${pod.work}/hook.js`, `${pod.work}/peak`];
    fs.writeFileSync(
        hook,
        `process.on("exit", () => require("fs").writeFileSync("${peak}", require("fs").readFileSync("/proc/self/status")));`,
    );
    pod.env.NODE_OPTIONS = `--require=${hook}`;
    let requests = 0;
    site.store.intercept = () => void requests++;
    const s = await secondsFor(() => Promise.all(commands.map((command) => pod.query(command))));
    return { s, requests, MiB: Number(/VmHWM:\s*(\d+)/.exec(fs.readFileSync(peak, "utf8"))![1]) / 1024 };
}
