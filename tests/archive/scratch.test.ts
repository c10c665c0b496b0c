// The temporary etcd of a replay. It shares a member's memory limit with the archiver.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import type { Connection } from "../../etcd-client/connection";
import { Leases } from "../../backup-restore/replay/leases";
import { withScratch } from "../../backup-restore/replay/scratch";
import { Members, VERSIONS } from "../support/archive/members";
import { sleep } from "../support/shell/wait";

const MEGABYTES = 700;
const TTL = 3;

/** The anonymous memory in MB of the process that uses this directory. */
function memoryOf(directory: string): number {
    const read = (pid: string, file: string) => fs.readFileSync(`/proc/${pid}/${file}`, "utf8");
    const children = read(`self/task/${process.pid}`, "children").trim().split(" ");
    const pid = children.find((each) => read(each, "cmdline").includes(directory))!;
    return Number(/RssAnon:\s*(\d+)/.exec(read(pid, "status"))![1]) / 1000;
}

async function withEtcd(version: string, work: (etcd: Connection, directory: string) => Promise<void>) {
    const members = await Members.start({ version });
    const directory = fs.mkdtempSync(path.join(members.directory, "scratch-"));
    const { PATH } = process.env;
    process.env.PATH = members.bin;
    try {
        await withScratch(directory, "exact", new Leases(new Map([["1", TTL]])), (etcd) => work(etcd, directory));
    } finally {
        process.env.PATH = PATH;
        await members.remove();
    }
}

for (const version of VERSIONS) {
    describe(`the temporary etcd ${version}`, () => {
        it(`does not keep ${MEGABYTES} MB of overwrites in memory`, () =>
            withEtcd(version, async (etcd, directory) => {
                const success = [{ put: { key: Buffer.from("a"), value: Buffer.alloc(1e6) } }];
                for (let count = 0; count < MEGABYTES; count++) {
                    await etcd.call("KV/Txn", { success }, 60_000);
                }
                assert.ok(memoryOf(directory) < MEGABYTES, `${memoryOf(directory)} MB`);
            }));

        it("keeps a lease alive with its own TTL", () =>
            withEtcd(version, async (etcd) => {
                await etcd.call("Lease/LeaseGrant", { id: 1, ttl: TTL });
                await sleep(3 * TTL * 1000);
                assert.equal((await etcd.call("Lease/LeaseTimeToLive", { id: 1 })).grantedTtl, String(TTL));
            }));
    });
}
