// The archiver's assumptions about etcd that no replay shows, on every version. etcd-client/README.md has the list.
import assert from "node:assert/strict";
import { randomBytes } from "crypto";
import * as fs from "fs";

import type { Connection } from "../../etcd-client/connection";
import { loginChanges, readLogins } from "../../backup-restore/etcd/logins";
import { NUL } from "../../etcd-client/messages";
import { SnapshotFile, withSnapshot, type Change } from "../../etcd-client/snapshot-file";
import { Compacted, Watch } from "../../backup-restore/record/watch";
import { downloadSnapshot } from "../../cli/backups/snapshot-file";
import { sandboxRoot } from "../../tools/test-runner/sandbox";
import { Members, VERSIONS } from "../support/archive/members";

/** Above that of any test here, so that a watch asks for fragments. */
const FAR_BEHIND = 1000;

async function watch(etcd: Connection, first: number, last: number, behind = 0): Promise<Change[]> {
    const changes: Change[] = [];
    for await (const change of new Watch(etcd, first, { onCurrent() {}, maxBacklog: () => Infinity }).changes(behind)) {
        if (changes.push(change) > last - first) {
            break;
        }
    }
    return changes;
}

/** Writes every kind of event, and more bytes than fit into one fragment. Returns the last revision. */
async function writeHistory(members: Members): Promise<number> {
    await members.call("lease/grant", { ID: "-5", TTL: 900 });
    await members.put("leased", "", "-5");
    for (const key of ["a", "b", "c", "a"]) {
        await members.put(key, randomBytes(600_000));
    }
    await members.call("kv/deleterange", { key: btoa("a"), range_end: btoa("c") });
    return members.put("d", "1");
}

async function saveSnapshot(members: Members, etcd: Connection): Promise<string> {
    const file = `${members.directory}/snapshot.db`;
    await downloadSnapshot(etcd, file);
    return file;
}

for (const [index, version] of VERSIONS.entries()) {
    describe(`etcd ${version}`, () => {
        it("stores in a snapshot the leases, the compaction and exactly the events that a watch sends", () =>
            Members.with({ version }, async (members, etcd) => {
                const compacted = await members.put("old", "1");
                await etcd.call("KV/Compact", { revision: compacted, physical: true });
                const last = await writeHistory(members);
                const file = new SnapshotFile(await saveSnapshot(members, etcd));
                try {
                    assert.equal(file.compactRevision, compacted);
                    assert.deepEqual([...file.leases], [["-5", 900]]);
                    const stored = [...file.changes(compacted + 1, last)];
                    assert.equal(stored.length, last - compacted);
                    assert.deepEqual(await watch(etcd, compacted + 1, last), stored);
                    assert.deepEqual(await watch(etcd, compacted + 1, last, FAR_BEHIND), stored);
                } finally {
                    file.close();
                }
            }));

        it("keeps the newest keys of its database under either meta page, and numbers the pages, so zeros are noticed", () =>
            Members.with({ version }, async (members, etcd) => {
                const copy = `${members.directory}/db`;
                const lastRevision = () =>
                    withSnapshot(copy, (file) => [...file.changes(0, Infinity)].at(-1)?.revision);
                for (let round = 0; round < 4; round++) {
                    const revision = await members.put("a", `value ${round}`.padEnd(2000));
                    // A snapshot commits the member's writes.
                    await saveSnapshot(members, etcd);
                    fs.copyFileSync(`${members.dataOf(0)}/member/snap/db`, copy);
                    assert.equal(await lastRevision(), revision);
                }
                const bytes = fs.readFileSync(copy);
                const pageSize = bytes.readUInt32LE(24);
                const page = Math.floor(bytes.indexOf("value 3") / pageSize);
                fs.writeFileSync(copy, bytes.fill(0, (page - 1) * pageSize, (page + 1) * pageSize));
                await assert.rejects(lastRevision(), /the file is damaged/);
            }));

        for (const newer of VERSIONS.slice(index + 1)) {
            it(`has the same events and hash as ${newer}, so an archive outlasts an upgrade`, () =>
                Members.with({ version }, async (members, etcd) => {
                    const last = await writeHistory(members);
                    await etcd.call("KV/Compact", { revision: 3, physical: true });
                    const read = async (each: Connection) => {
                        const { hash, compactRevision, header } = await each.call("Maintenance/HashKV");
                        return [hash, compactRevision, header.revision, await watch(each, 4, last)];
                    };
                    const from = { snapshot: await saveSnapshot(members, etcd), password: members.password };
                    assert.deepEqual(
                        await Members.with({ version: newer, from }, (_, copy) => read(copy)),
                        await read(etcd),
                    );
                }));
        }

        it("still has the revision of its compaction, even a deletion, and says so if an older one is gone", () =>
            Members.with({ version }, async (members, etcd) => {
                const older = await members.put("a", "1");
                await members.call("kv/deleterange", { key: btoa("a") });
                const revision = older + 1;
                await members.put("b", "1");
                await etcd.call("KV/Compact", { revision, physical: true });
                assert.deepEqual([await etcd.hasCompacted(older), await etcd.hasCompacted(revision)], [true, false]);
                assert.equal((await watch(etcd, revision, revision))[0]!.revision, revision);
                await assert.rejects(watch(etcd, older, revision), Compacted);
                await assert.rejects(etcd.call("KV/Compact", { revision }), /has been compacted/);
            }));

        it("names a lease that exists, and one that does not", () =>
            Members.with({ version }, async (_, etcd) => {
                await etcd.call("Lease/LeaseGrant", { id: 1, ttl: 600 });
                await assert.rejects(etcd.call("Lease/LeaseGrant", { id: 1, ttl: 600 }), /already exists/);
                await assert.rejects(
                    etcd.call("KV/Txn", { success: [{ put: { key: NUL, lease: 2 } }] }),
                    /lease not found/,
                );
            }));

        for (const tokens of ["simple", "jwt"]) {
            it(`asks for a new login if a ${tokens} token is missing, unknown or outdated, and shows the changed users`, () => {
                const key = `${sandboxRoot()}/signing-key`;
                fs.writeFileSync(key, randomBytes(32).toString("hex"));
                const flags = tokens === "jwt" ? [`--auth-token=jwt,sign-method=HS256,priv-key=${key}`] : [];
                return Members.with({ version, flags }, async (members, etcd) => {
                    for (const token of ["", "unknown.1"]) {
                        etcd.token = token;
                        await etcd.position();
                    }
                    await members.call("auth/role/add", { name: "app" });
                    const before = await readLogins(etcd);
                    await members.call("auth/user/add", { name: "app", password: "app" });
                    await members.call("auth/role/grant", { name: "app", perm: { key: btoa("a") } });
                    await members.call("auth/user/changepw", { name: "root", password: members.password });
                    await etcd.position();
                    assert.deepEqual(loginChanges(before, await readLogins(etcd)), [
                        "role app was changed",
                        "user app was added",
                        "a password may have been changed",
                    ]);
                    const login = { name: "root", password: "wrong" };
                    await assert.rejects(etcd.call("Auth/Authenticate", login), /authentication failed/);
                });
            });
        }
    });
}
