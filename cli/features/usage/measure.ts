/** Computes the result of `usage` from a snapshot. */
import type { SnapshotFile } from "../../../etcd-client/snapshot-file";
import { coversKey, findWriters, readUsers, ROOT, type User, type Users } from "../../../etcd-client/users";
import { shown } from "../../backups/key-text";
import { divide, groupOf, takeIfFew, type Group } from "./groups";
import { KeySizes, totalBytes, type Sizes } from "./key-sizes";
import { countLeases, type LeaseUsage } from "./leases";

const PREFIX_ROWS = 20;
const KEY_ROWS = 5;

export interface Row extends Sizes {
    /** The prefix or the key, with escapes for all that is not printable text. */
    name: string;
    /** The users that may write the key, or at least one key with the prefix. Those with the role root come last. */
    writers: { user: string; client?: string }[];
}

export interface Usage {
    databaseBytes: number;
    /** The unused pages, which a defragmentation frees. */
    defragmentationBytes: number;
    /** An estimate of what a defragmentation frees in addition after a compaction. */
    compactionBytes: number;
    isAuthEnabled: boolean;
    /** All keys with the given prefix. Only this, `prefixes` and `mostRewritten` depend on the prefix. */
    total: Row;
    /** The largest parts of `total`. They do not overlap. */
    prefixes: Row[];
    mostRewritten: Row[];
    leases: LeaseUsage[];
}

export function measureUsage(snapshot: SnapshotFile, prefix: Buffer): Usage {
    const sizes = new KeySizes(snapshot);
    const users = readUsers(snapshot);
    const { table } = sizes;
    const all = groupOf(table, table.rowsBelow(prefix), prefix.toString("latin1"));
    const toRow = (group: Group): Row => ({
        name: shown(Buffer.from(group.name, "latin1").toString("base64")),
        ...sizes.sum(group.rows),
        writers: writersOf(group, users)
            .sort((a, b) => Number(a.roles.includes(ROOT)) - Number(b.roles.includes(ROOT)))
            .map(({ name, client }) => ({ user: name, client })),
    });
    const rewritten = largest(all.rows, KEY_ROWS, (row) => sizes.rewrittenBytes(row));
    return {
        databaseBytes: snapshot.size,
        defragmentationBytes: snapshot.size - snapshot.usedBytes(),
        compactionBytes: Math.round(sizes.historyShare() * snapshot.measureBucket("key").bytes),
        isAuthEnabled: users.isAuthEnabled,
        total: toRow(all),
        prefixes: largestGroups(divide(table, all), sizes, users).map(toRow),
        mostRewritten: rewritten.map((row) => toRow({ name: table.keyOf(row), rows: Uint32Array.of(row) })),
        leases: countLeases(snapshot, sizes),
    };
}

/** A group whose parts have different writers is replaced by those parts, so that a row names one application. */
function largestGroups(groups: Iterable<Group>, sizes: KeySizes, users: Users): Group[] {
    const weigh = ({ rows }: Group): number => totalBytes(sizes.sum(rows));
    const divided = largest(groups, PREFIX_ROWS, weigh).flatMap((group) => {
        const writers = { ...users, users: writersOf(group, users) };
        const parts = takeIfFew(divide(sizes.table, group));
        const isShared = parts?.some((part) => writersOf(part, writers).length < writers.users.length);
        return parts && isShared ? largestGroups(parts, sizes, writers) : [group];
    });
    return largest(divided, PREFIX_ROWS, weigh);
}

function writersOf({ name, rows }: Group, users: Users): User[] {
    const bytes = Buffer.from(name, "latin1");
    const mayWriteKey = ({ permissions }: User): boolean =>
        permissions.some((each) => each.rights !== "read" && coversKey(each, bytes));
    return rows.length === 1 ? users.users.filter(mayWriteKey) : findWriters(users, bytes);
}

/** The heaviest items first, without those that weigh nothing. It never holds more than `count`, since there may be millions. */
function largest<T>(items: Iterable<T>, count: number, weigh: (item: T) => number): T[] {
    const kept: { item: T; weight: number }[] = [];
    for (const item of items) {
        const weight = weigh(item);
        if (weight > (kept[count - 1]?.weight ?? 0)) {
            kept.push({ item, weight });
            kept.sort((a, b) => b.weight - a.weight).splice(count);
        }
    }
    return kept.map(({ item }) => item);
}
