// `npm run bench -- usage` measures `etcd-cluster usage` on a million keys, for docs/performance.md. It asserts no figure.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import type { Usage } from "../../cli/features/usage/measure";
import type { Connection } from "../../etcd-client/connection";
import { CommandLine } from "../support/archive/command";
import { Members } from "../support/archive/members";
import { sleep } from "../support/shell/wait";

const KEYS = 1_000_000;
const BATCH = 2000;
const REPORT_MEMORY = `process.on("exit", () => console.error("peak KiB", process.resourceUsage().maxRSS));`;

/** The keys have 50 bytes and are written out of order. Their values have 256 bytes. */
async function fill(etcd: Connection): Promise<void> {
    const put = (index: number) => {
        const key = `/apps/app-${index % 10}/objects/${((index * 7919) % KEYS).toString().padStart(30, "0")}`;
        return { put: { key: Buffer.from(key), value: Buffer.alloc(256) } };
    };
    for (let first = 0; first < KEYS; first += BATCH) {
        await etcd.call("KV/Txn", { success: [...Array(BATCH).keys()].map((index) => put(first + index)) }, 120_000);
    }
}

/** Writes and reads in turn until `isDone`, and returns the milliseconds of the slowest request. */
async function measureSlowest(etcd: Connection, isDone: () => boolean): Promise<number> {
    const key = Buffer.from("/probe");
    let slowest = 0;
    for (let turn = 0; !isDone(); turn++) {
        const began = performance.now();
        await etcd.call("KV/Txn", { success: [turn % 2 ? { range: { key } } : { put: { key } }] });
        slowest = Math.max(slowest, performance.now() - began);
        await sleep(10);
    }
    return Math.round(slowest);
}

describe("usage", () => {
    it("reads a million keys from a member that serves a client", () =>
        Members.with({ flags: [`--max-txn-ops=${BATCH}`] }, async (members, etcd) => {
            await fill(etcd);
            const hook = path.join(members.directory, "report-memory.js");
            fs.writeFileSync(hook, REPORT_MEMORY);
            const idleUntil = performance.now() + 10_000;
            const before = await measureSlowest(etcd, () => performance.now() > idleUntil);
            const began = performance.now();
            let seconds: number | undefined;
            const [{ stdout, stderr }, slowest] = await Promise.all([
                new CommandLine(members)
                    .ok("usage -o json", { setup: `export NODE_OPTIONS=--require=${hook}` })
                    .finally(() => (seconds = (performance.now() - began) / 1000)),
                measureSlowest(etcd, () => seconds !== undefined),
            ]);
            const { total, databaseBytes }: Usage = JSON.parse(stdout);
            assert.equal(total.keys, KEYS + 1);
            console.table({
                "database, MB": Math.round(databaseBytes / 1e6),
                seconds: Math.round(seconds!),
                "peak memory, MB": Math.round((Number(/peak KiB (\d+)/.exec(stderr)![1]) * 1024) / 1e6),
                "slowest request before, ms": before,
                "slowest request meanwhile, ms": slowest,
                "load average": os.loadavg()[0]!.toFixed(1),
            });
        }));
});
