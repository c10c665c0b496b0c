/** The result of `usage` as text. */
import { ROOT } from "../../../etcd-client/users";
import { formatSize, printable, table } from "../../terminal/output";
import { totalBytes, type Sizes } from "./key-sizes";
import type { LeaseUsage } from "./leases";
import type { Row, Usage } from "./measure";

const WRITERS_SHOWN = 3;
const LEASE_ROWS = 5;

const formatCount = (count: number): string => count.toLocaleString("en-US");

export function describeUsage(usage: Usage, quotaBytes?: number): string {
    const { databaseBytes, defragmentationBytes, compactionBytes } = usage;
    const quota = quotaBytes ? `, and its quota is ${formatSize(quotaBytes)}` : "";
    const summary = [
        `The database has ${formatSize(databaseBytes)}${quota}.`,
        `Defragmentation would free ${formatSize(defragmentationBytes)}. Discarding the history would free about ${formatSize(compactionBytes)}.`,
        "etcd-cluster reclaim does both. Live keys stay until you delete them.",
    ];
    const paragraphs = [
        summary.join("\n"),
        describePrefixes(usage),
        describeRewrites(usage),
        describeLeases(usage.leases),
    ];
    return paragraphs.map((paragraph) => paragraph.trimEnd()).join("\n\n");
}

function describePrefixes({ total, prefixes, isAuthEnabled }: Usage): string {
    if (totalBytes(total) === 0) {
        return total.name === "" ? "There are no keys." : `No key starts with ${total.name}`;
    }
    const figures = (sizeOf: (field: keyof Sizes) => number): string[] => [
        formatCount(sizeOf("keys")),
        formatCount(sizeOf("leasedKeys")),
        formatSize(sizeOf("liveBytes")),
        formatSize(sizeOf("historyBytes")),
    ];
    const rest = (field: keyof Sizes): number => prefixes.reduce((left, row) => left - row[field], total[field]);
    const rows = [
        ["PREFIX", "KEYS", "LEASED", "LIVE", "HISTORY", "WHO MAY WRITE"],
        ...prefixes.map((row) => [row.name, ...figures((field) => row[field]), describeWriters(row, isAuthEnabled)]),
        ...(rest("liveBytes") + rest("historyBytes") > 0 ? [["(others)", ...figures(rest), ""]] : []),
        [
            total.name === "" ? "(total)" : `(total of ${total.name})`,
            ...figures((field) => total[field]),
            describeWriters(total, isAuthEnabled),
        ],
    ];
    return `${table(rows)}To look deeper, add --prefix PREFIX.`;
}

function describeRewrites({ mostRewritten, isAuthEnabled }: Usage): string {
    const rows = mostRewritten.map((row) => [
        row.name,
        formatCount(row.rewrites),
        formatSize(row.historyBytes),
        describeWriters(row, isAuthEnabled),
    ]);
    return rows.length === 0
        ? "No key was rewritten since the last compaction."
        : table([["MOST REWRITTEN KEY", "REWRITES", "HISTORY", "WHO MAY WRITE"], ...rows]);
}

function describeLeases(all: LeaseUsage[]): string {
    const row = (name: string, part: LeaseUsage[]): string[] => [
        name,
        ...(["leases", "withoutKeys", "keys"] as const).map((field) =>
            formatCount(part.reduce((sum, each) => sum + each[field], 0)),
        ),
    ];
    const rows = [
        ...all.slice(0, LEASE_ROWS).map((each) => row(`${each.ttlSeconds} s`, [each])),
        ...(all.length > LEASE_ROWS ? [row("(others)", all.slice(LEASE_ROWS))] : []),
    ];
    return rows.length === 0
        ? "The database has no leases."
        : table([["LEASE TTL", "ALL LEASES", "WITHOUT KEYS", "ATTACHED KEYS"], ...rows]);
}

/** A client has two users while its login is rotated. */
function describeWriters({ writers }: Row, isAuthEnabled: boolean): string {
    if (!isAuthEnabled) {
        return "anyone (auth is off)";
    }
    const others = writers.filter(({ user }) => user !== ROOT);
    const names = [...new Set(others.map(({ user, client }) => printable(client ?? `user ${user}`)))];
    const more = names.length > WRITERS_SHOWN ? ` and ${names.length - WRITERS_SHOWN} more` : "";
    return `${names.slice(0, WRITERS_SHOWN).join(", ")}${more}` || "only root";
}
