/** Finds the past keys of `restore --prefix` in etcd's own history, the store or a file, and compares them with the live ones. */
import * as fs from "fs";

import type { Connection } from "../../../etcd-client/connection";
import type { KeyValue } from "../../../etcd-client/messages";
import { Keys, type PastKey } from "../../../etcd-client/past-keys";
import { fetchKeysBelow } from "../../../etcd-client/ranges";
import { withSnapshot } from "../../../etcd-client/snapshot-file";
import { isContinuous, query, resolvePoint, withStore } from "../../backups/archiver";
import { base64 } from "../../backups/key-text";
import { BARE_DATABASE, openSnapshot } from "../../backups/snapshot-forms";
import { findObject, type View } from "../../cluster/view";
import { createPrivateFile } from "../../support/private-file";
import { Refusal, UsageError } from "../../terminal/errors";
import { quoted } from "../../terminal/output";
import { describeOrigin } from "./description";
import { isUndoFile, readUndoFile, saveDifferences, type Difference } from "./prefix-file";

type PastKeys = Iterator<PastKey> | AsyncIterator<PastKey>;

export interface Request {
    view: View;
    etcd: Connection;
    prefix: string;
    /** Where to save the differences. */
    output: string;
}

export interface Source {
    /** Identifies the source in the plan's step. */
    name: string;
    /** Describes the source for people. */
    text: string;
    /** Further lines for the plan. */
    notes?: string[];
    isOwnHistory?: boolean;
}

export async function compareWithSource(request: Request, source: string): Promise<Source> {
    const { view, etcd } = request;
    const [, kind, selector] = /^(backup|archive):\s*(.*?)\s*$/s.exec(source) ?? [];
    if (selector === undefined) {
        return compareWithFile(request, source);
    }
    const revision = /^[1-9]\d{0,15}$/.test(selector) ? Number(selector) : undefined;
    if (revision !== undefined && (await hasRevision(request, revision))) {
        await saveComparison(request, fetchKeysBelow(etcd, Buffer.from(request.prefix), revision));
        return { name: selector, text: `revision ${revision} of etcd's own history`, isOwnHistory: true };
    }
    if (!isContinuous(view) && (kind === "archive" || !hasStore(view))) {
        const lack = `${hasStore(view) ? "continuous backups" : "backups"} are not enabled`;
        const others = hasStore(view) ? "a backup such as backup:latest or backup:TIME" : "a snapshot file";
        const cause =
            revision === undefined
                ? "etcd's own history has no times"
                : `etcd has compacted the revisions before ${await etcd.fetchCompactRevision()}`;
        throw new Refusal(`${lack}, and ${cause}. Give ${others}, or --to REVISION. ${findRevision(request)}`);
    }
    return withStore(view, async (reading) => {
        const point = await resolvePoint(reading, source);
        await saveComparison(request, fetchStoredKeys(reading, point.name, request.prefix));
        return {
            name: point.name,
            text: `revision ${point.revision}, as of ${new Date(point.time).toISOString()}`,
            notes: [`Origin: ${describeOrigin(point)}`, ...(point.warning ? [`WARNING: ${point.warning}`] : [])],
        };
    });
}

const hasStore = (view: View): boolean => findObject(view, "Job", view.cluster.names.backupList) !== undefined;

const findRevision = ({ view, prefix }: Request): string =>
    `To find a revision that etcd has, run: ${view.cluster.command(`history --prefix ${quoted(prefix)}`)}`;

async function hasRevision(request: Request, revision: number): Promise<boolean> {
    const current = (await request.etcd.position()).revision;
    if (revision > current) {
        throw new Refusal(
            `revision ${revision} is in the future: the cluster is at ${current}. ${findRevision(request)}`,
        );
    }
    return !(await request.etcd.hasCompacted(revision));
}

async function* fetchStoredKeys(view: View, name: string, prefix: string): AsyncGenerator<PastKey> {
    for await (const { key, value, lease } of query(view, "keys", [name, base64(prefix)])) {
        yield { key: Buffer.from(key, "base64"), value: Buffer.from(value, "base64"), lease };
    }
}

async function compareWithFile(request: Request, file: string): Promise<Source> {
    const prefix = Buffer.from(request.prefix);
    const stats = fs.statSync(file, { throwIfNoEntry: false });
    if (!stats?.isFile() || stats.size === 0) {
        const problem = stats?.isFile() ? "is empty" : stats ? "is not a file" : "does not exist";
        throw new UsageError(
            `${file} ${problem}. Give a snapshot, a data directory's member/snap/db, the file that an earlier restore --prefix has saved, a backup such as backup:latest, or --to.`,
        );
    }
    if (await isUndoFile(file)) {
        await saveDifferences(readUndoFile(file, prefix), request.output);
        return { name: file, text: `their values before the restore in ${file}` };
    }
    const { path, isBareDatabase } = await openSnapshot(file);
    const keys = new Keys(createPrivateFile(""), prefix);
    await withSnapshot(path, (snapshot) => keys.load(snapshot));
    await saveComparison(request, keys.sorted());
    return { name: file, text: `the snapshot ${file}`, notes: isBareDatabase ? [BARE_DATABASE] : [] };
}

const saveComparison = ({ etcd, prefix, output }: Request, past: PastKeys): Promise<void> =>
    saveDifferences(compare(past, etcd, Buffer.from(prefix)), output);

/** Both sides are sorted by key, so only one key of each is held. */
async function* compare(past: PastKeys, etcd: Connection, prefix: Buffer): AsyncGenerator<Difference> {
    const next = async <T>(keys: Iterator<T> | AsyncIterator<T>) => (await keys.next()).value as T | undefined;
    try {
        // The first key may take a long download, during which etcd could compact the revision of the live keys.
        let a = await next(past);
        const live = fetchKeysBelow(etcd, prefix, (await etcd.position()).revision);
        let b = await next(live);
        while (a || b) {
            const order = !a ? 1 : !b ? -1 : a.key.compare(b.key);
            const then = order <= 0 ? a : undefined;
            const now = order >= 0 ? b : undefined;
            if (!then || !now || !then.value.equals(now.value)) {
                yield toDifference(then, now);
            }
            a = then ? await next(past) : a;
            b = now ? await next(live) : b;
        }
    } finally {
        // After a failure, this ends the query of the store.
        await past.return?.();
    }
}

const toDifference = (then?: PastKey, now?: KeyValue): Difference => ({
    key: (then ?? now)!.key.toString("base64"),
    past: then?.value.toString("base64"),
    current: now?.value.toString("base64"),
    modRevision: now?.modRevision ?? "0",
    hasLease: [then, now].some((kv) => kv !== undefined && kv.lease !== "0") || undefined,
});
