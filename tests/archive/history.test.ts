// `etcd-cluster history`, from etcd's own history and from the continuous backups.
import assert from "node:assert/strict";
import * as fs from "fs";

import type { KeyChange } from "../../etcd-client/key-changes";
import { Site } from "../support/archive/archiver";
import { CommandLine } from "../support/archive/command";
import { Members, VERSIONS } from "../support/archive/members";
import { sleep } from "../support/shell/wait";

/** Each change as its value, with "@" if it has a time. */
const summarize = (json: string): string[] =>
    (JSON.parse(json) as KeyChange[]).map(({ value, time }) => `${atob(value!)}${time === undefined ? "" : "@"}`);

describe("history", () => {
    for (const version of VERSIONS) {
        it(`lists a prefix and a key from the own history of etcd ${version}, and says where that begins`, () =>
            Members.with({ version }, async (members) => {
                const cli = new CommandLine(members);
                await members.put("/a/1", "first");
                await members.call("kv/compaction", { revision: await members.put("/a/1", "second") });
                await members.put("/a/10", "third");
                await members.put("/b/a/1", "/a/1");
                await members.call("kv/deleterange", { key: btoa("/a/"), range_end: btoa("/a0") });
                const { stdout, stderr } = await cli.ok("history --prefix /a/");
                assert.deepEqual(stdout.replace(/ +/g, " ").split("\n"), [
                    "TIME REVISION CHANGE KEY VALUE",
                    "- 4 put /a/10 third",
                    "- 6 delete /a/1",
                    "- 6 delete /a/10",
                    "",
                ]);
                assert.match(stderr, /before revision 4 are not known/);
                const one = await cli.ok("history /a/1 --since 1h -o json");
                assert.deepEqual(JSON.parse(one.stdout), [{ revision: 6, key: btoa("/a/1") }]);
                assert.match(one.stderr, /--since does not apply/);
            }));
    }

    it("lists 150,000 changes, without a watch that reads history", () =>
        Members.with({}, async (members, etcd) => {
            const success = [...Array(100).keys()].map((key) => ({ put: { key: Buffer.from(`/a/${key}`) } }));
            await Promise.all([...Array(1500)].map(() => etcd.call("KV/Txn", { success }, 120_000)));
            const { stdout } = await new CommandLine(members).ok("history --prefix /a/");
            assert.equal(stdout.match(/ put /g)!.length, 150_000);
            assert.equal(await members.metric("etcd_debugging_mvcc_events_total"), 0);
        }));

    it("takes from etcd what the archive lacks, invents no time for that, and says what neither has", () =>
        Site.with({}, async (site) => {
            const { members } = site;
            const cli = new CommandLine(members);
            await members.put("/a/0", "before");
            const archiver = (cli.archiver = site.archiver());
            await archiver.caughtUp();
            for (const value of ["1", "lost", "3"]) {
                await members.put(`/a/${value}`, value);
                await archiver.caughtUp();
            }
            archiver.program.kill("SIGKILL");
            await members.put("/a/4", "after");
            fs.rmSync(site.fileOf(site.files().find((name) => name.includes("/4-4-"))!));
            const history = () => cli.ok("history --prefix /a/ -o json");
            assert.deepEqual(summarize((await history()).stdout), ["before", "1@", "lost", "3@", "after"]);

            await members.call("kv/compaction", { revision: 5 });
            const compacted = await history();
            assert.deepEqual(summarize(compacted.stdout), ["1@", "3@", "after"]);
            assert.match(compacted.stderr, /before revision 3 are not known\n.*revisions 4 to 4 are not known/);

            await members.stop();
            const down = await history();
            assert.deepEqual(summarize(down.stdout), ["1@", "3@"]);
            assert.match(down.stderr, /warning: .* from revision 6 on are not listed/);
        }));

    it("lists etcd's own history and fails if the archive cannot be read", () =>
        Site.with({}, async (site) => {
            const cli = new CommandLine(site.members);
            await site.members.put("a", "1");
            cli.archiver = site.archiver({ PROGRAM_DIR: "/nowhere" }, "");
            const { status, stdout, stderr } = await cli.run("history a -o json");
            const [change, { error }] = JSON.parse(stdout);
            assert.deepEqual([status, atob(change.value), error.kind], [1, "1", "failed"]);
            assert.match(stderr, /the list is incomplete/);
        }));

    it("shows how far it has read the archive, if that takes long", () =>
        Site.with({}, async (site) => {
            const archiver = site.archiver();
            await archiver.caughtUp();
            await site.members.put("a", "1");
            await archiver.caughtUp();
            const history = () => archiver.run(["history", btoa("a"), site.files()[0]!.split("/")[0]!, "0", "key"]);
            site.store.intercept = ({ method, url }) =>
                method === "GET" && url!.split("?")[0]!.endsWith(site.files()[0]!) ? sleep(5500) : undefined;
            assert.match((await history()).stderr, /reading the changes of \d{4}-\S+\. --since makes this faster/);
        }));
});
