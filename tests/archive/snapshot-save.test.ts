// `etcd-cluster snapshot save`, in the states of etcd in which people reach for it.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { withSnapshot } from "../../etcd-client/snapshot-file";
import { CommandLine } from "../support/archive/command";
import { Members, VERSIONS } from "../support/archive/members";

async function assertSaves(cli: CommandLine, revision: number): Promise<void> {
    await cli.ok("snapshot save saved.db --overwrite");
    const file = path.join(cli.directory, "saved.db");
    assert.equal(await withSnapshot(file, (snapshot) => [...snapshot.changes(revision, revision)].length), 1);
}

describe("snapshot save", () => {
    for (const version of VERSIONS) {
        it(`works under the alarms NOSPACE and CORRUPT of etcd ${version}`, () =>
            Members.with({ version }, async (members) => {
                const revision = await members.put("key", "value");
                const cli = new CommandLine(members);
                for (const alarm of ["NOSPACE", "CORRUPT"]) {
                    await members.call("maintenance/alarm", { action: "ACTIVATE", memberID: 1, alarm });
                    await assertSaves(cli, revision);
                }
            }));
    }

    it("names a full disk, and leaves no file", () =>
        Members.with({}, async (members) => {
            for (const key of "abcde") {
                await members.put(key, "x".repeat(1e6));
            }
            const cli = new CommandLine(members);
            const { status, stderr } = await cli.run("snapshot save saved.db", { setup: "ulimit -f 4096" });
            assert.match(stderr, /cannot copy a snapshot from db-0 to saved.db.part: EFBIG/);
            assert.deepEqual([status, fs.readdirSync(cli.directory)], [1, []]);
        }));

    it("logs in with the previous password while etcd does not have the new one", () =>
        Members.with({}, async (members) => {
            const revision = await members.put("key", "value");
            const cli = new CommandLine(members);
            await cli.refresh();
            await members.call("auth/user/changepw", { name: "root", password: "previous" });
            assert.match((await cli.run("snapshot save saved.db")).stderr, /authentication failed/);
            cli.previousPassword = "previous";
            await assertSaves(cli, revision);
        }));
});
