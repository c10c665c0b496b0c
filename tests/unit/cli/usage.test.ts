// How `etcd-cluster usage` groups keys, and its text. tests/archive/usage.test.ts runs it on databases.
import assert from "node:assert/strict";

import * as fc from "fast-check";

import { divide, groupOf } from "../../../cli/features/usage/groups";
import { KeyTable } from "../../../cli/features/usage/key-table";
import type { Row, Usage } from "../../../cli/features/usage/measure";
import { describeUsage } from "../../../cli/features/usage/text";

const numbered = (prefix: string, count: number): string[] => [...Array(count).keys()].map((index) => prefix + index);

function groupsOf(keys: string[]): { name: string; keys: string[] }[] {
    const table = new KeyTable(keys.length);
    keys.forEach((key) => table.findOrAdd(Buffer.from(key, "latin1")));
    const groups = divide(table, groupOf(table, table.rowsBelow(Buffer.alloc(0)), ""));
    return Array.from(groups, ({ name, rows }) => ({ name, keys: Array.from(rows, (row) => table.keyOf(row)) }));
}

const namesOf = (keys: string[]): string[] => groupsOf(keys).map(({ name }) => name);

describe("the key table of usage", () => {
    it("finds each key again, among so many that hashes collide", () => {
        const keys = numbered("/a/", 50_000).map((key) => Buffer.from(key));
        const table = new KeyTable(keys.length);
        const rows = keys.map((key) => table.findOrAdd(key));
        assert.equal(new Set(rows).size, keys.length);
        assert.deepEqual(
            keys.map((key) => table.findOrAdd(key)),
            rows,
        );
        assert.equal(table.rowsBelow(Buffer.from("/a/4999")).length, 11);
    });
});

describe("the groups of usage", () => {
    it("begin below the part that all keys share, and are named by all that their keys share", () => {
        const keys = [...numbered("/registry/pods/default/web-", 3), "/registry/nodes/a", "/registry/nodes/b"];
        assert.deepEqual(namesOf(keys), ["/registry/nodes/", "/registry/pods/default/"]);
    });

    it("are not one for all keys with a leading slash", () => {
        assert.deepEqual(namesOf(["/a/1", "/a/2", "/b/1", "/b/2", "flag"]), ["/a/", "/b/", "flag"]);
    });

    it("end at other punctuation only if slashes leave too many", () => {
        assert.deepEqual(namesOf([...numbered("/my-app/", 500), ...numbered("/my-db/", 2)]), ["/my-app/", "/my-db/"]);
        assert.deepEqual(namesOf([...numbered("session:", 500), ...numbered("job_", 2)]), ["job_", "session:"]);
    });

    it("have every key once, and exactly the keys that a deletion of their prefix would remove", async () => {
        const key = fc.string({ unit: fc.constantFrom(..."/:ab\0\xff"), minLength: 1, maxLength: 6 });
        const holds = fc.property(fc.array(key, { maxLength: 400, size: "max" }), (keys) => {
            const groups = groupsOf(keys);
            const all = [...new Set(keys)].sort();
            assert.deepEqual(
                groups.flatMap((group) => group.keys),
                all,
            );
            for (const { name, keys: own } of groups) {
                assert.deepEqual(own, own.length === 1 ? [name] : all.filter((each) => each.startsWith(name)));
            }
        });
        await fc.assert(holds);
    });
});

describe("the text of usage", () => {
    const row = (name: string, keys: number, users: string[] = []): Row => ({
        name,
        keys,
        leasedKeys: 0,
        liveBytes: 1000 * keys,
        historyBytes: 0,
        rewrites: 0,
        writers: users.map((user) => ({ user, client: /^(\w+)-/.exec(user)?.[1] })),
    });
    const textOf = (fields: Partial<Usage>): string => {
        const sizes = { databaseBytes: 9e6, defragmentationBytes: 1e6, compactionBytes: 2e6 };
        const lists = { total: row("", 0), prefixes: [], mostRewritten: [], leases: [] };
        return describeUsage({ ...sizes, ...lists, isAuthEnabled: true, ...fields }, 2e9).replace(/ +/g, " ");
    };

    it("adds up the prefixes and the leases that have no row", () => {
        const leases = [1, 2, 3, 4, 5, 6, 7].map((ttlSeconds) => ({ ttlSeconds, leases: 3, withoutKeys: 1, keys: 2 }));
        const text = textOf({ total: row("", 5000), prefixes: [row("/a/", 3000)], leases });
        assert.match(text, /^\(others\) 2,000 0 2\.0MB 0kB\n\(total\) 5,000 0 5\.0MB/m);
        assert.match(text, /^5 s 3 1 2\n\(others\) 6 2 4$/m);
    });

    it("names a client once, counts the writers beyond three, and escapes a user's name", () => {
        const total = row("/a/", 2, ["web-old", "web-new", "\u001b[2J", "api-1", "db-1", "root"]);
        assert.match(textOf({ total }), / web, user \?\[2J, api and 1 more$/m);
    });

    it("names no user while auth is off", () => {
        assert.match(textOf({ total: row("/a/", 2, ["web-1"]), isAuthEnabled: false }), /0kB anyone \(auth is off\)$/m);
    });

    it("says that an empty database has no keys", () => {
        assert.match(
            textOf({}),
            /^The database has 9\.0MB, and its quota is 2000\.0MB\.\n.*\n.*\n\nThere are no keys\./,
        );
    });
});
