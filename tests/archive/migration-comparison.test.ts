// The comparison of a migration's source with its copy, on every etcd version. etcd-client/README.md lists what it relies on.
import assert from "node:assert/strict";

import type { Connection } from "../../etcd-client/connection";
import type { KeyValue } from "../../etcd-client/messages";
import { all } from "../../cli/backups/archiver";
import { compareKeys, deleteUnchanged, findEndedLeases, listKeys } from "../../cli/features/migrate/chart/differences";
import { isFrozen, setFrozen } from "../../cli/features/migrate/chart/freeze";
import { downloadSnapshot } from "../../cli/backups/snapshot-file";
import { Members, VERSIONS } from "../support/archive/members";
import { waitFor } from "../support/shell/wait";

/** As in the members' restore. */
const RESTORE_FLAGS = ["--bump-revision=1000000000", "--mark-compacted"];
/** Lease IDs need all 64 bits. */
const MOVED = "9223372036854775807";
const LIVE = "9007199254740993";
const LARGE_VALUES = { count: 100, bytes: 1e6 };

const describeKey = ({ key, lease }: KeyValue): string => `${key.toString()}${lease === "0" ? "" : ` ${lease}`}`;

async function putAll(etcd: Connection, puts: object[], batch: number): Promise<void> {
    for (let start = 0; start < puts.length; start += batch) {
        await etcd.call("KV/Txn", { success: puts.slice(start, start + batch).map((put) => ({ put })) }, 60_000);
    }
}

for (const [index, version] of VERSIONS.entries()) {
    describe(`a migration from etcd ${version}`, () => {
        for (const copyVersion of VERSIONS.slice(index)) {
            it(`finds each change on both sides, and the leases that have ended, with a copy on ${copyVersion}`, () =>
                Members.with({ version }, async (old, source) => {
                    for (const ID of [MOVED, LIVE]) {
                        await old.call("lease/grant", { ID, TTL: 600 });
                    }
                    for (const key of ["same", "deleted on old", "deleted on new", "changed on old", "rewritten"]) {
                        await old.put(key, "1");
                    }
                    await old.put("lock", "", MOVED);
                    await old.put("released", "", LIVE);
                    await old.put("session", "", LIVE);
                    await setFrozen(source, true);
                    const { revision } = await source.position();
                    const { authRevision } = await source.call("Auth/AuthStatus");
                    const snapshot = `${old.directory}/copy.db`;
                    await downloadSnapshot(source, snapshot);
                    const from = { snapshot, password: old.password, flags: RESTORE_FLAGS };

                    await Members.with({ version: copyVersion, from }, async (copy, target) => {
                        assert.ok(await isFrozen(target), "the snapshot has the alarm");
                        await setFrozen(target, false);
                        assert.equal((await target.call("Auth/AuthStatus")).authRevision, authRevision);
                        const compare = () => compareKeys(listKeys(source), listKeys(target), revision);
                        assert.equal((await compare()).equal, 8);

                        await old.call("lease/revoke", { ID: MOVED });
                        for (const key of ["deleted on old", "released", "rewritten"]) {
                            await old.call("kv/deleterange", { key: btoa(key) });
                        }
                        await setFrozen(source, false);
                        await old.put("changed on old", "2");
                        await copy.put("added on new", "2");
                        for (const key of ["deleted on new", "session"]) {
                            await copy.call("kv/deleterange", { key: btoa(key) });
                        }
                        const { equal, deletedOnOld, deletedOnNew, writtenOnOld, writtenOnNew } = await compare();
                        assert.equal(equal, 1);
                        assert.deepEqual(deletedOnOld.map(describeKey), [
                            "deleted on old",
                            `lock ${MOVED}`,
                            `released ${LIVE}`,
                            "rewritten",
                        ]);
                        assert.deepEqual(deletedOnNew.map(describeKey), ["deleted on new", `session ${LIVE}`]);
                        assert.deepEqual(writtenOnOld.map(describeKey), ["changed on old"]);
                        assert.deepEqual(writtenOnNew.map(describeKey), ["added on new"]);

                        const ended = await findEndedLeases(source, deletedOnOld);
                        assert.deepEqual([...ended], [MOVED]);
                        await copy.put("rewritten", "2");
                        await deleteUnchanged(
                            target,
                            deletedOnOld.filter(({ lease }) => !ended.has(lease)),
                        );
                        const kept = ["added on new", "changed on old", "lock", "rewritten", "same"];
                        assert.deepEqual(Object.keys(await copy.values()), kept);
                    });
                }));
        }

        it("learns from the leader and from a follower that a lease has expired under the alarm", () =>
            Members.with({ version, count: 2 }, async (members, etcd) => {
                for (const [ID, TTL] of [
                    [MOVED, 3],
                    [LIVE, 600],
                ] as const) {
                    await members.call("lease/grant", { ID, TTL });
                    await members.put(ID, "", ID);
                }
                const keys = await all(listKeys(etcd));
                await setFrozen(etcd, true);
                await waitFor("the expiry", async () => !(MOVED in (await members.values())));
                for (const ordinal of members.ordinals) {
                    const member = await members.connect(ordinal);
                    assert.deepEqual([...(await findEndedLeases(member, keys).finally(() => member.close()))], [MOVED]);
                }
            }));

        it("lists several pages of keys once each, in the order of their bytes, with their leases and without values", () =>
            Members.with({ version }, async (members, etcd) => {
                assert.deepEqual(await all(listKeys(etcd)), []);
                await members.call("lease/grant", { ID: LIVE, TTL: 600 });
                // Each third key is the direct successor of the one before, and the values are in another order.
                const puts = Array.from({ length: 21_000 }, (_, count) => ({
                    key: Buffer.concat([
                        Buffer.of(Math.floor(count / 3) >> 8, Math.floor(count / 3) % 256),
                        Buffer.alloc(count % 3),
                    ]),
                    value: Buffer.of((count * 7) % 256),
                    lease: count % 5 === 0 ? LIVE : "0",
                }));
                puts.unshift({ key: Buffer.of(0), value: Buffer.of(255), lease: LIVE });
                puts.push({ key: Buffer.of(255, 255), value: Buffer.of(0), lease: LIVE });
                await putAll(etcd, puts, 128);
                const listed = await all(listKeys(etcd));
                assert.equal(listed.length, puts.length);
                listed.forEach(({ key, lease, value }, at) =>
                    assert.deepEqual([key, lease, value.length], [puts[at]!.key, puts[at]!.lease, 0]),
                );
            }));

        it("does not make a member load all its large values at once", () =>
            Members.with({ version }, async (_, etcd) => {
                const { count, bytes } = LARGE_VALUES;
                const value = Buffer.alloc(bytes);
                await putAll(
                    etcd,
                    Array.from({ length: count }, (_, key) => ({ key: Buffer.from(`${key}`), value })),
                    1,
                );
                // A member holds the values of one response in memory, although it does not send them.
                const call = etcd.call.bind(etcd);
                let largest = 0;
                etcd.call = async (method, ...rest) => {
                    const response = await call(method, ...rest);
                    largest = Math.max(largest, (response as { kvs?: KeyValue[] }).kvs?.length ?? 0);
                    return response;
                };
                assert.equal((await all(listKeys(etcd))).length, count);
                assert.ok(largest > 0 && largest <= count / 2, `a response had ${largest} keys`);
            }));

        for (const [what, length, flags] of [
            ["long keys", 10_000, []],
            ["keys under a low limit of operations", 10, ["--max-txn-ops=16"]],
        ] as const) {
            it(`deletes many ${what}`, () =>
                Members.with({ version, flags: [...flags] }, async (members, etcd) => {
                    await putAll(
                        etcd,
                        Array.from({ length: 250 }, (_, key) => ({ key: Buffer.from(`${key}`.padEnd(length)) })),
                        16,
                    );
                    await deleteUnchanged(etcd, await all(listKeys(etcd)));
                    assert.equal((await members.dump()).length, 0);
                }));
        }
    });
}
