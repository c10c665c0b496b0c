/** Fetches a source in the store as an ordinary snapshot file, whether it downloads a backup or replays a point. */
import * as fs from "fs";

import { receiveSnapshot, SNAPSHOT_WRITING } from "../../etcd-client/snapshot-stream";
import { byAge, type Backup } from "../catalogue/names";
import { choose, listNewestPoints, type Choice } from "../choice/choose";
import { offeringPreceding } from "../choice/damage";
import { describePoint } from "../choice/origin";
import { checkHash, withDownload } from "../contents/base";
import { fetchManifest } from "../contents/usable";
import type { ListedPoint } from "../contract";
import { readEtcdVersion } from "../etcd/temporary";
import { withPoint, type Rebuilt } from "../replay/point";
import { NotRestorable, type Point } from "../replay/target";
import { availableStores, inStore, reportWaits } from "../store/client";
import type { StoreName } from "../store/wire";
import { errorMessage, Failure, MINUTE, workPath } from "../support";
import { report } from "./progress";
import type { Situation } from "./situation";

/** Whether clients may have seen this revision decides where the revisions begin after a restore. */
const HIGH_REVISION = 1e14;

export const snapshotPath = (): string => workPath("snapshot.db");

/** Describes the file at `snapshotPath`. */
export interface Source {
    /** The name of the backup or point, or of a file's hash. */
    name: string;
    description: string;
    /** Absent for a file. */
    stored?: { store: StoreName; point: ListedPoint };
    /** A newer point in the stack's own store, which belongs to another cluster ID. */
    newer?: ListedPoint;
    hasHighRevisions?: boolean;
    /** Known only for data that was verified when it was stored. */
    revision?: number;
    /** Reads the whole file, so the caller lets it run beside other work. */
    checkHash(): Promise<void>;
}

/** `given` is `backup:SELECTOR` or `archive:SELECTOR`. `checkSize` may refuse a backup before its download. */
export async function fetchFromStore(
    given: string,
    situation: Situation,
    checkSize: (bytes: number) => Promise<void>,
): Promise<Source> {
    reportWaits(report);
    const { choice, ...context } = await chooseSource(given, situation).catch(classify);
    const { store, found, listed } = choice;
    const reading = <T>(work: () => Promise<T>): Promise<T> =>
        inStore(store, () => offeringPreceding(choice, work)).catch(classify);
    const describe = (point: ListedPoint) => ({
        ...context,
        name: point.name,
        description: describePoint(point),
        stored: { store, point },
    });
    if ("history" in found) {
        const point = await reading(() => replay(found, listed));
        await checkSize(fs.statSync(snapshotPath()).size);
        return { ...describe(point), revision: found.revision, checkHash: async () => {} };
    }
    await checkSize(listed.size ?? 0);
    const revision = await reading(() => download(found));
    return { ...describe(listed), revision, checkHash: () => reading(() => checkHash(found, snapshotPath())) };
}

/** The command takes `store` for a fault that may pass, and the other causes for refusals. */
function classify(error: unknown): never {
    if (error instanceof Failure) {
        throw new Failure(["key", "room"].includes(error.code) ? error.code : "store", error.message);
    }
    throw new Failure(error instanceof NotRestorable ? "choice" : "archive", errorMessage(error));
}

export async function chooseSource(
    given: string,
    { clusterId, previousIds, servingUrl, confirmedName }: Situation,
): Promise<{ choice: Choice } & Pick<Source, "newer" | "hasHighRevisions">> {
    // A later pod of the Job must not take a backup that is newer than the confirmation.
    const source = confirmedName && /:(latest$|-)/.test(given) ? `backup:${confirmedName}` : given;
    report(`looking for ${source} in the store`);
    const choice = await choose(source, [clusterId, ...previousIds], { isServing: servingUrl !== undefined });
    const { listed, archive, store } = choice;
    // A leftover request must not replace a history that the stack has written since.
    const mayReplaceHistory =
        store === "source" ? availableStores().includes("own") : clusterId === "none" && !source.endsWith(":latest");
    const own = mayReplaceHistory ? await listNewestPoints() : [];
    return {
        choice,
        newer: own.findLast((point) => point.clusterId !== listed.clusterId && byAge(point, listed) > 0),
        hasHighRevisions: [...archive.backups, ...archive.histories, ...own].some(
            ({ revision }) => revision >= HIGH_REVISION,
        ),
    };
}

/** Returns the revision that the manifest has. */
function download(backup: Backup): Promise<number | undefined> {
    report(`downloading backup ${backup.name}`);
    return withDownload(backup, async (file) => {
        fs.renameSync(file, snapshotPath());
        const { revision } = (await fetchManifest(backup))!;
        return Number.isSafeInteger(revision) ? revision : undefined;
    });
}

/** Returns `listed` with the warnings of the replay. */
async function replay(point: Point, listed: ListedPoint): Promise<ListedPoint> {
    refuseNewerBase(listed);
    const caveats = await withPoint(point, report, saveSnapshot);
    return { ...listed, warning: [listed.warning ?? [], caveats].flat().join(". ") || undefined };
}

/** prepare.ts checks the version of any source, but the temporary etcd of a replay would crash on a newer base before that. */
function refuseNewerBase({ name, etcdVersion = "" }: ListedPoint): void {
    if (isNewerMinor(etcdVersion)) {
        throw new NotRestorable(
            `archive:${name} was taken from etcd ${etcdVersion}, and etcd ${readEtcdVersion()} cannot open it. Set version to ${etcdVersion}, or choose an older source`,
        );
    }
}

/** Whether this pod's etcd is too old for data of that version. */
export function isNewerMinor(version: string): boolean {
    const minorOf = (text: string): number => Number(text.split(".")[1]);
    return minorOf(version) > minorOf(readEtcdVersion());
}

/** Compacts before it saves: a restore discards old revisions anyway, and with them the file might exceed the quota. */
async function saveSnapshot({ etcd, replayer, caveats }: Rebuilt): Promise<string[]> {
    await replayer.compact(replayer.revision);
    await etcd.call("Maintenance/Defragment", {}, 20 * MINUTE);
    await receiveSnapshot(etcd, fs.createWriteStream(snapshotPath(), SNAPSHOT_WRITING));
    return caveats;
}
