/** What `etcd-cluster` asks about the archive. It runs these in the archiver's pod, which can reach the store. */
import { once } from "events";

import type { ArchiveStatus, ListedPoint, ListedWindow } from "../protocol";
import { loginsLackedBy } from "../replay/logins";
import { basesOf } from "../replay/point";
import { listArchive, resolve, warningFor, type Archive } from "../replay/target";
import { windowsOf } from "../catalogue/windows";
import { REASONS } from "../catalogue/histories";
import { nameOf, type Moment } from "../catalogue/names";
import { MINUTE, statusPort } from "../support";

export async function emit(value: object): Promise<void> {
    if (!process.stdout.write(`${JSON.stringify(value)}\n`)) {
        await once(process.stdout, "drain");
    }
}

/** The archiver runs in the same container. Its status is read before the store, which may only have more by then. */
const listWithStatus = async (): Promise<Archive> =>
    listArchive(
        await fetch(`http://127.0.0.1:${statusPort()}/status`, { signal: AbortSignal.timeout(MINUTE) })
            .then((response) => response.json() as Promise<ArchiveStatus>)
            .catch(() => undefined),
    );

export async function printWindows(): Promise<void> {
    for (const { history, from, to } of (await listWithStatus()).histories.flatMap(windowsOf)) {
        const listed = (moment: Moment): ListedPoint => ({ ...moment, name: nameOf(moment, history.id) });
        const { clusterId, reason } = history;
        await emit({ clusterId, from: listed(from), to: listed(to), reason: REASONS[reason] } satisfies ListedWindow);
    }
}

/** A negative `selector` counts milliseconds back from now, on the clock that gave the revisions their times. */
export async function printPoint(selector: string, clusterId: string): Promise<void> {
    const absolute = selector.startsWith("-") ? new Date(Date.now() + Number(selector)).toISOString() : selector;
    const point = await resolve(await listWithStatus(), absolute, clusterId);
    const { name, revision, time } = point;
    const warnings = [warningFor(point) ?? [], await loginsLackedBy(basesOf(point)[0]!, point)].flat();
    await emit({ name, revision, time, warning: warnings.join(". ") || undefined } satisfies ListedPoint);
}
