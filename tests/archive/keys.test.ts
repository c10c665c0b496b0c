// The commands behind `etcd-cluster restore --prefix` and `etcd-cluster history`.
import assert from "assert";

import { Site } from "../support/archive/archiver";

describe("the archiver's program", () => {
    it("brings a prefix back, but not a leased key, a key that changed since the comparison, or a neighbour", () =>
        Site.with({}, async (site) => {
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
            const [point, then] = [await members.revision(), await members.values()];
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

            const lines = differences.filter(({ hasLease }) => !hasLease).map((each) => `${JSON.stringify(each)}\n`);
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

            await archiver.caughtUp();
            const changes = await archiver.query(["history", btoa("/a/many/1"), clusterId, "0"]);
            assert.deepEqual(
                changes.map(({ value }) => value && atob(value)),
                ["old", undefined, "old"],
            );
        }));
});
