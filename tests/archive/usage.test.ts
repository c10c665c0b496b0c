// `etcd-cluster usage`, on a running etcd and on files.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";
import { gzipSync } from "zlib";

import { downloadSnapshot } from "../../cli/backups/snapshot-file";
import type { Usage } from "../../cli/features/usage/measure";
import { prefixRangeEnd } from "../../etcd-client/ranges";
import { collect } from "../../tools/support/run";
import { CommandLine, COMMAND } from "../support/archive/command";
import { Members, VERSIONS } from "../support/archive/members";

const QUOTA = 16 << 20;
const VALUE = "private-value".padEnd(100_000, ".");

/** Adds a user whose name and role are like those of an entry of `clients`, unless `role` is given. */
async function addUser(members: Members, user: string, prefix: string, permType: string, role = `client:${user}`) {
    const range = { key: btoa(prefix), range_end: prefixRangeEnd(Buffer.from(prefix)).toString("base64") };
    await members.call("auth/role/add", { name: role });
    await members.call("auth/role/grant", { name: role, perm: { permType, ...range } });
    await members.call("auth/user/add", { name: user, password: "secret" });
    await members.call("auth/user/grant", { user, role });
}

async function fillUntilRefused(members: Members, keyOf: (index: number) => string): Promise<void> {
    await assert.rejects(async () => {
        for (let index = 0; ; index++) {
            await members.put(keyOf(index), VALUE);
        }
    }, /database space exceeded/);
}

const readUsage = async (cli: CommandLine, words = ""): Promise<Usage> =>
    JSON.parse((await cli.ok(`usage ${words} -o json`)).stdout);

const databaseBytes = async (members: Members): Promise<number> =>
    Number((await members.call("maintenance/status")).dbSize);

describe("usage", () => {
    const flags = [`--quota-backend-bytes=${QUOTA}`];

    it("names the prefix that has filled the database and its writer, under alarm NOSPACE, and prints no value", () =>
        Members.with({ flags }, async (members) => {
            await addUser(members, "orders-abcd1234", "/apps/orders/", "READWRITE");
            await addUser(members, "reports-abcd1234", "/apps/", "READ");
            await addUser(members, "bob", "/apps/billing/", "WRITE", "billing");
            for (const key of ["/apps/billing/1", "/apps/billing/2", "/apps/orders/index", "/\u001b[2J"]) {
                await members.put(key, "private-value");
            }
            await fillUntilRefused(members, (index) => `/apps/orders/blobs/${index}`);
            const cli = new CommandLine(members);
            const { stdout, stderr } = await cli.ok("usage");
            assert.match(stdout, /^PREFIX.*\n\/apps\/orders\/ +\d+ +0 +1\d\.\dMB +0kB +orders\n/m);
            assert.match(stdout, /^\/apps\/billing\/ +2 +0 +1kB +0kB +user bob\n\/\\x1b\[2J +1 .* only root\n/m);
            assert.doesNotMatch(stdout + stderr, /private-value/);
            const deeper = await readUsage(cli, "--prefix /apps/orders/");
            assert.deepEqual(
                deeper.prefixes.map(({ name }) => name),
                ["/apps/orders/blobs/", "/apps/orders/index"],
            );
            assert.equal(deeper.total.keys, (await members.dump()).length - 3);
            assert.doesNotMatch(JSON.stringify(deeper), new RegExp(`private-value|${btoa("private-valu")}`));
        }));

    it("shows the history of a key that has filled the database apart from the live data", () =>
        Members.with({ flags }, async (members) => {
            await addUser(members, "agent-abcd1234", "/state/", "READWRITE");
            await members.put("/config/large", VALUE.repeat(5));
            for (let count = 0; count < 300; count++) {
                await members.put("/heartbeat", "x");
            }
            await fillUntilRefused(members, () => "/state/hot");
            const { stdout } = await new CommandLine(members).ok("usage");
            assert.match(
                stdout,
                /^PREFIX.*\n\/state\/hot +1 +0 +101kB +1\d\.\dMB +agent\n\/config\/large +1 +0 +501kB +0kB/m,
            );
            assert.match(stdout, /^MOST REWRITTEN.*\n\/state\/hot +1\d\d +1\d\.\dMB +agent\n\/heartbeat +299 .*\n\n/m);
        }));

    for (const version of VERSIONS) {
        it(`counts the keys and leases of etcd ${version}, and predicts what it frees`, () =>
            Members.with({ version }, async (members, etcd) => {
                const write = async (prefix: string, count: number, bytes: number): Promise<void> => {
                    for (let first = 0; first < count; first += 100) {
                        const success = [...Array(100).keys()].map((index) => ({
                            put: { key: Buffer.from(`${prefix}${first + index}`), value: Buffer.alloc(bytes) },
                        }));
                        await etcd.call("KV/Txn", { success }, 60_000);
                    }
                };
                const remove = (prefix: string) =>
                    members.call("kv/deleterange", { key: btoa(`${prefix}/`), range_end: btoa(`${prefix}0`) });
                const compact = async () =>
                    members.call("kv/compaction", { revision: await members.put("/mark", ""), physical: true });
                await write("/live/", 5000, 300);
                await write("/live/", 5000, 300);
                await write("/compacted/", 1000, 9000);
                await remove("/compacted");
                await compact();
                await write("/live/", 5000, 300);
                await write("/deleted/", 1000, 1000);
                await remove("/deleted");
                for (const [ID, TTL] of [
                    ["1", 600],
                    ["-2", 600],
                    ["9223372036854775807", 900],
                ] as const) {
                    await members.call("lease/grant", { ID, TTL });
                }
                for (const [key, lease] of [
                    ["a", "-2"],
                    ["b", "-2"],
                    ["c", "1"],
                    ["c", "9223372036854775807"],
                ]) {
                    await members.put(`/locks/${key}`, "", lease);
                }
                const usage = await readUsage(new CommandLine(members));
                assert.deepEqual(
                    usage.prefixes.map(({ name, keys, leasedKeys, rewrites }) => [name, keys, leasedKeys, rewrites]),
                    [
                        ["/live/", 5000, 0, 5000],
                        ["/deleted/", 0, 0, 0],
                        ["/locks/", 3, 3, 1],
                        ["/mark", 1, 0, 0],
                    ],
                );
                assert.deepEqual(usage.leases, [
                    { ttlSeconds: 600, leases: 2, withoutKeys: 1, keys: 2 },
                    { ttlSeconds: 900, leases: 1, withoutKeys: 0, keys: 1 },
                ]);
                assert.equal(usage.databaseBytes, await databaseBytes(members));
                const assertDefragmentsTo = async (predicted: number): Promise<void> => {
                    await etcd.call("Maintenance/Defragment", {}, 60_000);
                    const actual = await databaseBytes(members);
                    assert.ok(Math.abs(predicted / actual - 1) < 0.15, `predicted ${predicted}, but got ${actual}`);
                };
                await assertDefragmentsTo(usage.databaseBytes - usage.defragmentationBytes);
                await compact();
                await assertDefragmentsTo(usage.databaseBytes - usage.defragmentationBytes - usage.compactionBytes);
            }));
    }

    it("reads a snapshot, a gzipped one and a member's database without kubectl, and refuses a damaged one", () =>
        Members.with({}, async (members, etcd) => {
            await addUser(members, "orders-abcd1234", "/orders/", "READWRITE");
            await members.put("/orders/1", "x");
            await members.put("/orders/2", "x");
            const file = path.join(members.directory, "snapshot.db");
            await downloadSnapshot(etcd, file);
            await members.kill(0, "SIGTERM");
            const bytes = fs.readFileSync(file);
            fs.writeFileSync(`${file}.gz`, gzipSync(bytes));
            fs.writeFileSync(`${file}.cut`, bytes.subarray(0, -100));
            const run = (...args: string[]) =>
                collect(["env", "PATH=", "KUBECONFIG=/none", process.execPath, COMMAND, "usage", ...args]);
            for (const each of [file, `${file}.gz`, path.join(members.dataOf(0), "member/snap/db")]) {
                assert.match((await run(each)).stdout, /^\(total of \/orders\/\) +2 .* orders$/m);
            }
            assert.match((await run(file, "--prefix", "/none")).stdout, /^No key starts with \/none$/m);
            const { status, stderr } = await run(`${file}.cut`);
            assert.deepEqual([status, /truncated/.test(stderr)], [3, true]);
        }));
});
