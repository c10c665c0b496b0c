// The commands behind `etcd-cluster restore --prefix` and `etcd-cluster history`.
import assert from "node:assert/strict";
import * as fs from "fs";

import { readUndoFile } from "../../cli/features/restore/prefix-file";
import { all } from "../../cli/backups/archiver";
import { Site } from "../support/archive/archiver";
import { VERSIONS } from "../support/archive/members";
import { sleep } from "../support/shell/wait";

const QUOTA = 16 << 20;

describe("the archiver's program", () => {
    for (const version of VERSIONS) {
        it(`brings a prefix back on etcd ${version}, but not a leased key, a key that changed since the comparison, or a neighbour`, () =>
            Site.with({ version }, async (site) => {
                const { members } = site;
                const archiver = site.archiver();
                await archiver.caughtUp();
                const { ID } = await members.call("lease/grant", { TTL: 600 });
                const many = [...Array(100).keys()].map((index) => `/a/many/${index}`);
                for (const key of ["/a/same", "/a/changed", "/a/raced", "/a/recreated", "/a0", ...many]) {
                    await members.put(key, "old");
                }
                await members.put("/a/empty", "");
                await members.put("/a/large", "x".repeat(1_500_000));
                await members.put("/a/lock", "old", ID);
                const point = await members.revision();
                const then = await members.values();
                await members.call("kv/deleterange", { key: btoa("/a/e"), range_end: btoa("/a/s") });
                for (const key of ["/a/changed", "/a/raced", "/a/added", "/a0"]) {
                    await members.put(key, "new");
                }
                await members.put("/a/session", "new", ID);
                await members.call("kv/compaction", { revision: (await archiver.caughtUp()).revision });

                const [{ name }] = await archiver.query(["resolve", String(point), "none"]);
                const differences = await archiver.query(["compare", name, btoa("/a/")]);
                assert.deepEqual(
                    differences.filter(({ hasLease }) => hasLease).map(({ key }) => atob(key)),
                    ["/a/lock", "/a/session"],
                );
                assert.equal(atob(differences.find(({ key }) => atob(key) === "/a/changed").current), "new");
                await members.put("/a/raced", "newer");
                await members.put("/a/recreated", "newer");

                const lines = differences
                    .filter(({ hasLease }) => !hasLease)
                    .map((each) => `${JSON.stringify(each)}\n`);
                const clusterId = site.files()[0]!.split("/")[0]!;
                await archiver.query(["apply", clusterId], lines.slice(0, 50).join(""));
                const results = await archiver.query(["apply", clusterId], lines.join(""));
                assert.deepEqual(results.flatMap(({ conflicts }) => conflicts).map(atob), ["/a/raced", "/a/recreated"]);
                assert.equal(
                    results.reduce((sum, { written }) => sum + written, 0),
                    lines.length - 2,
                );
                delete then["/a/lock"];
                const untouched = { "/a/raced": "newer", "/a/recreated": "newer", "/a0": "new", "/a/session": "new" };
                assert.deepEqual(await members.values(), { ...then, ...untouched });
                assert.match((await archiver.run(["apply", "1234"], lines[0])).stderr, /restored since the comparison/);

                const changes = await archiver.query(["history", btoa("/a/many/1"), clusterId, "0"]);
                assert.deepEqual(
                    changes.map(({ value }) => value && atob(value)),
                    ["old", undefined, "old"],
                );

                await members.put("/a/many/2", "later");
                fs.writeFileSync(`${members.directory}/saved`, lines.join(""));
                const reverse = await all(readUndoFile(`${members.directory}/saved`, "/a/"));
                await archiver.query(["apply", clusterId], reverse.map((each) => `${JSON.stringify(each)}\n`).join(""));
                const undone = { "/a/same": "old", "/a/changed": "new", "/a/added": "new", "/a/many/2": "later" };
                assert.deepEqual(await members.values(), { ...undone, ...untouched });
            }));
    }

    it("undoes the restore of a value that is more than half as large as a request may be", () =>
        Site.with({}, async (site) => {
            const restored = "r".repeat(800_000);
            const replaced = "x".repeat(800_000);
            await site.members.put("a", restored!);
            const { header } = await site.members.call("maintenance/status");
            const undo = JSON.stringify({ key: btoa("a"), past: btoa(replaced!), current: btoa(restored!) });
            await site.archiver({}, "").query(["apply", BigInt(header.cluster_id).toString(16)], undo);
            assert.ok((await site.members.values()).a === replaced);
        }));

    it("stops bringing keys back before the database is full", () =>
        Site.with({ flags: [`--quota-backend-bytes=${QUOTA}`] }, async (site) => {
            const archiver = site.archiver();
            await archiver.caughtUp();
            const past = Buffer.alloc(100_000).toString("base64");
            const lines = [...Array(200).keys()].map((key) =>
                JSON.stringify({ key: btoa(`${key}`), past, modRevision: "0" }),
            );
            const clusterId = site.files(/./)[0]!.split("/")[0]!;
            const { stderr } = await archiver.run(["apply", clusterId, String(QUOTA)], lines.join("\n"));
            assert.match(stderr, /nearly full/);
            assert.ok((await site.members.put("a", "1")) > 10);
        }));

    it("shows how far it has read a key's changes, if that takes long", () =>
        Site.with({}, async (site) => {
            const archiver = site.archiver();
            await archiver.caughtUp();
            await site.members.put("a", "1");
            await archiver.caughtUp();
            const history = () => archiver.run(["history", btoa("a"), site.files()[0]!.split("/")[0]!, "0"]);
            site.store.intercept = ({ method, url }) =>
                method === "GET" && url!.split("?")[0]!.endsWith(site.files()[0]!) ? sleep(5500) : undefined;
            assert.match((await history()).stderr, /reading the changes of \d{4}-\S+\. --since makes this faster/);
        }));

    it("says which changes of a key it could not read", () =>
        Site.with({}, async (site) => {
            const archiver = site.archiver();
            await archiver.caughtUp();
            for (const value of ["1", "2", "3"]) {
                await site.members.put("a", value);
                await archiver.caughtUp();
            }
            archiver.program.kill("SIGKILL");
            await site.members.put("a", "4");
            fs.rmSync(site.fileOf(site.files()[1]!));
            const history = () => archiver.run(["history", btoa("a"), site.files()[0]!.split("/")[0]!, "0"]);
            const { stdout, stderr } = await history();
            assert.deepEqual(stdout.match(/(?<="value":")[^"]*/g)!.map(atob), ["1", "3", "4"]);
            assert.match(stderr, /warning: the revisions 3 to 3 are not in the archive/);
            await site.members.stop();
            assert.match((await history()).stderr, /warning: changes after revision 4 are not listed/);
        }));
});
