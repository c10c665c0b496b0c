// The temporary etcd of a replay shares a member's memory limit with the archiver.
import assert from "assert";
import * as fs from "fs";
import * as path from "path";

import { withScratch } from "../../archiver/replay/scratch";
import { OTHER_ETCDS } from "../../tools/toolchain/pins";
import { Members } from "../support/archive/members";

const MEGABYTES = 700;

/** The anonymous memory in MB of the process that uses this directory. */
function memoryOf(directory: string): number {
    const read = (pid: string, file: string) => fs.readFileSync(`/proc/${pid}/${file}`, "utf8");
    const children = read(`self/task/${process.pid}`, "children").trim().split(" ");
    const pid = children.find((each) => read(each, "cmdline").includes(directory))!;
    return Number(/RssAnon:\s*(\d+)/.exec(read(pid, "status"))![1]) / 1000;
}

describe("the temporary etcd", () => {
    for (const version of [undefined, Object.keys(OTHER_ETCDS).find((each) => each.startsWith("3.5."))]) {
        it(`does not keep ${MEGABYTES} MB of overwrites in memory, on etcd ${version ?? "3.6"}`, async () => {
            const members = await Members.start({ version });
            const [directory, { PATH }] = [fs.mkdtempSync(path.join(members.directory, "scratch-")), process.env];
            process.env.PATH = members.bin;
            try {
                await withScratch(directory, "exact", async (etcd) => {
                    const success = [{ put: { key: Buffer.from("a"), value: Buffer.alloc(1e6) } }];
                    for (let count = 0; count < MEGABYTES; count++) {
                        await etcd.call("KV/Txn", { success }, 60_000);
                    }
                    assert.ok(memoryOf(directory) < MEGABYTES, `${memoryOf(directory)} MB`);
                });
            } finally {
                process.env.PATH = PATH;
                await members.remove();
            }
        });
    }
});
