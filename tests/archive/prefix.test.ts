// `etcd-cluster restore --prefix`, from each source.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";
import { gzipSync } from "zlib";

import { downloadSnapshot } from "../../cli/backups/snapshot-file";
import { Site } from "../support/archive/archiver";
import { CommandLine } from "../support/archive/command";
import { Members, VERSIONS, type Options } from "../support/archive/members";

const QUOTA = 16 << 20;

const withoutBackups = (options: Options, work: (members: Members, cli: CommandLine) => Promise<void>) =>
    Members.with(options, (members) => work(members, new CommandLine(members)));

const deletePrefix = (members: Members): Promise<unknown> =>
    members.call("kv/deleterange", { key: btoa("/a/"), range_end: btoa("/a0") });

const compact = async (members: Members): Promise<unknown> =>
    members.call("kv/compaction", { revision: await members.revision(), physical: true });

const undoCommand = (stdout: string): string => /^To undo this: etcd-cluster (.*)/m.exec(stdout)![1]!;

/** Changes the keys below /a/ in every way, and checks the restore and its undo. `prepare` returns the source's arguments. */
async function assertRestores(members: Members, cli: CommandLine, prepare: (revision: number) => Promise<string>) {
    const { ID } = await members.call("lease/grant", { TTL: 600 });
    const many = [...Array(100).keys()].map((index) => `/a/many/${index}`);
    for (const key of ["/a/same", "/a/changed", "/a/raced", "/a/recreated", "/a0", ...many]) {
        await members.put(key, "old");
    }
    await members.put("/a/empty", "");
    await members.put("/a/large", "x".repeat(1_500_000));
    await members.put("/a/lock", "old", ID);
    const revision = await members.revision();
    const then = await members.values();
    await members.call("kv/deleterange", { key: btoa("/a/e"), range_end: btoa("/a/s") });
    for (const key of ["/a/changed", "/a/raced", "/a/added", "/a0"]) {
        await members.put(key, "new");
    }
    await members.put("/a/session", "new", ID);

    const atPrompt = () => Promise.all(["/a/raced", "/a/recreated"].map((key) => members.put(key, "newer")));
    const { status, stdout, stderr } = await cli.run(`restore --prefix /a/ ${await prepare(revision)}`, { atPrompt });
    assert.equal(status, 4, stderr);
    assert.match(stderr, /skip 2 keys with a lease.*\n +\/a\/lock\n +\/a\/session\n/);
    assert.match(stdout, /^104 of 106 keys are restored[^]*left alone: \/a\/raced\n.*left alone: \/a\/recreated\n$/);
    delete then["/a/lock"];
    const untouched = { "/a/raced": "newer", "/a/recreated": "newer", "/a0": "new", "/a/session": "new" };
    assert.deepEqual(await members.values(), { ...then, ...untouched });

    await members.put("/a/many/2", "later");
    assert.equal((await cli.run(`${undoCommand(stdout)} --yes`)).status, 4);
    const undone = { "/a/same": "old", "/a/changed": "new", "/a/added": "new", "/a/many/2": "later" };
    assert.deepEqual(await members.values(), { ...undone, ...untouched });
}

describe("restore --prefix", () => {
    for (const version of VERSIONS) {
        it(`brings keys back from the own history of etcd ${version}, but no leased, raced or neighbouring key`, () =>
            withoutBackups({ version }, (members, cli) =>
                assertRestores(members, cli, async (revision) => `--to ${revision}`),
            ));
    }

    it("brings keys back from the archive once etcd has compacted them", () =>
        Site.with({}, async (site) => {
            const cli = new CommandLine(site.members);
            const archiver = (cli.archiver = site.archiver());
            await archiver.caughtUp();
            await assertRestores(site.members, cli, async (revision) => {
                await archiver.caughtUp();
                await compact(site.members);
                return `--to ${revision}`;
            });
        }));

    it("brings keys back from a backup", () =>
        Site.with({}, async (site) => {
            const { members } = site;
            const cli = new CommandLine(members);
            await members.put("/a/1", "old");
            // The base is an ordinary backup. Without the rest of the archive, it is only that.
            const recorder = site.archiver();
            await recorder.caughtUp();
            recorder.kill();
            const [manifest] = site.files(/^\w+\/[^/]+\.json$/);
            fs.rmSync(site.fileOf(`${path.dirname(manifest!)}/archive`), { recursive: true });
            cli.archiver = site.archiver({}, "");
            for (const selector of ["latest", path.basename(manifest!, ".json")]) {
                await deletePrefix(members);
                const { stderr } = await cli.ok(`restore --prefix /a/ backup:${selector} --yes`);
                assert.match(stderr, /^Origin: this cluster .*\n.* back to revision 2, as of /m);
                assert.deepEqual(await members.values(), { "/a/1": "old" });
            }
        }));

    it("brings keys back from a snapshot that is plain or gzipped, and from a member's database", () =>
        Members.with({}, async (members, etcd) => {
            const cli = new CommandLine(members);
            const file = (name: string) => path.join(cli.directory, name);
            await members.put("/a/gone", "old");
            await deletePrefix(members);
            await members.put("/a/1", "old");
            await members.put("/b", "old");
            await downloadSnapshot(etcd, file("s.db"));
            fs.writeFileSync(file("s.db.gz"), gzipSync(fs.readFileSync(file("s.db"))));
            fs.copyFileSync(`${members.dataOf(0)}/member/snap/db`, file("db"));
            await members.put("/b", "new");
            for (const name of ["s.db", "s.db.gz", "db"]) {
                await deletePrefix(members);
                await members.put("/a/2", "new");
                const { stderr } = await cli.ok(`restore --prefix /a/ ${name} --yes`);
                assert.equal(stderr.includes("only in the WAL"), name === "db");
                assert.deepEqual(await members.values(), { "/a/1": "old", "/b": "new" });
            }
        }));

    it("names what it can use instead of a time, a backup, or a revision that etcd does not have", () =>
        withoutBackups({}, async (members, cli) => {
            await members.put("/a/1", "old");
            await deletePrefix(members);
            await compact(members);
            const refusals = {
                "--to 2": /compacted the revisions before 3\b.*Give a snapshot file/,
                "--to 4": /in the future: the cluster is at 3\b/,
                "--to 10m": /has no times.*etcd-cluster history --prefix \/a\//,
                "backup:latest": /backups are not enabled.*--to REVISION/,
            };
            for (const [source, refusal] of Object.entries(refusals)) {
                const { status, stderr } = await cli.run(`restore --prefix /a/ ${source} --yes`);
                assert.match(stderr, refusal);
                assert.equal(status, 3);
            }
            assert.deepEqual(fs.readdirSync(cli.directory), []);
        }));

    it("says what is wrong with a file, and undoes a value of more than half a request from a file of 0.5.0", () =>
        withoutBackups({}, async (members, cli) => {
            const write = (name: string, text: string) => fs.writeFileSync(path.join(cli.directory, name), text);
            await members.put("/a/1", "old");
            const revision = await members.put("/a/2", "old");
            await deletePrefix(members);
            const { saved } = JSON.parse((await cli.ok(`restore --prefix /a/ --to ${revision} -y -o json`)).stdout);
            const text = fs.readFileSync(path.join(cli.directory, saved), "utf8");
            write("empty", "");
            write("cut", text.slice(0, -5));
            write("cut-at-line", text.slice(0, text.indexOf("\n") + 1));
            write("endless", "{");
            fs.truncateSync(path.join(cli.directory, "endless"), 200 << 20);
            const problems = {
                empty: "is empty",
                cut: "is truncated",
                "cut-at-line": "is truncated",
                missing: "does not exist",
                endless: "is not a file that",
            };
            for (const [file, problem] of Object.entries(problems)) {
                const { status, stderr } = await cli.run(`restore --prefix /a/ ${file} --yes`);
                assert.deepEqual([status, stderr.includes(`${file} ${problem}`)], [2, true], stderr);
            }
            assert.deepEqual(await members.values(), { "/a/1": "old", "/a/2": "old" });

            const restored = "r".repeat(800_000);
            const replaced = "x".repeat(800_000);
            await members.put("/a/1", restored);
            const line = { key: btoa("/a/1"), past: btoa(restored), current: btoa(replaced), modRevision: "2" };
            write("old.jsonl", `${JSON.stringify(line)}\n`);
            await cli.ok("restore --prefix /a/ old.jsonl --yes");
            assert.ok((await members.values())["/a/1"] === replaced);
        }));

    it("prints no escape sequence of a prefix or a file name, and an undo command that works", () =>
        withoutBackups({}, async (members, cli) => {
            const word = `"$(printf '/a\\033[2J')'"`;
            const revision = await members.put("/a\x1b[2J'", "old");
            await members.put("/a\x1b[2J'", "new");
            const restored = await cli.ok(`restore --prefix ${word} --to ${revision} --yes`);
            const missing = await cli.run(`restore --prefix /a ${word}`);
            assert.match(missing.stderr, /does not exist/);
            assert.ok(![restored.stdout, restored.stderr, missing.stderr].join().includes("\x1b"));
            await cli.ok(`${undoCommand(restored.stdout)} --yes`);
            assert.deepEqual(await members.values(), { "/a\x1b[2J'": "new" });
        }));

    it("exits on a full local disk, stops before the database is full, and continues after that", () =>
        withoutBackups({ flags: [`--quota-backend-bytes=${2 * QUOTA}`] }, async (members, cli) => {
            for (let index = 0; index < 100; index++) {
                await members.put(`/a/${index}`, Buffer.alloc(100_000));
            }
            const command = `restore --prefix /a/ --to ${await members.revision()} --yes`;
            await deletePrefix(members);
            const full = await cli.run(command, { setup: "ulimit -f 4096" });
            assert.match(full.stderr, /EFBIG/);
            assert.deepEqual([full.status, fs.readdirSync(cli.directory)], [1, []]);

            // The stub reports no size, so the plan passes, as if clients had written since.
            cli.quotaBytes = QUOTA;
            assert.match((await cli.run(command)).stderr, /stopped after [1-9]\d* of 100 keys: .*nearly full/);
            assert.ok(Number((await members.call("maintenance/status")).dbSize) < QUOTA);
            cli.quotaBytes = 2 * QUOTA;
            await compact(members);
            assert.match((await cli.ok(command)).stderr, /continues the interrupted restore/);
            assert.equal((await members.dump()).length, 100);
        }));

    it("brings back more values than fit in its memory", () =>
        withoutBackups({}, async (members, cli) => {
            for (let index = 0; index < 120; index++) {
                await members.put(`/a/${index}`, Buffer.alloc(1e6));
            }
            const revision = await members.revision();
            await deletePrefix(members);
            const setup = "export NODE_OPTIONS=--max-old-space-size=100";
            assert.match((await cli.ok(`restore --prefix /a/ --to ${revision} -y`, { setup })).stdout, /^120 of 120 /);
        }));

    it("writes nothing into a cluster that was restored since the comparison", () =>
        withoutBackups({}, async (members, cli) => {
            const revision = await members.put("/a/1", "old");
            await deletePrefix(members);
            const atPrompt = () => members.bootstrap();
            const { stderr } = await cli.run(`restore --prefix /a/ --to ${revision}`, { atPrompt });
            assert.match(stderr, /restored since the comparison/);
            assert.deepEqual(await members.values(), {});
        }));
});
