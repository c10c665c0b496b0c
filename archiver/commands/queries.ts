/** `windows` and `resolve`: queries that `etcd-cluster` runs in the archiver's pod, which can reach the store. */
import { once } from "events";

import { REASONS, type Contents } from "../catalogue/histories";
import { formatPointName, type Moment } from "../catalogue/names";
import { findWindows } from "../catalogue/windows";
import { listAround, listOutline } from "../contents/archive";
import type { ArchiveStatus, ListedPoint, Queries, Query } from "../contract";
import { fetchBaseLoginWarnings } from "../replay/logins";
import { candidateBases } from "../replay/point";
import { resolve, parseTarget, warningFor } from "../replay/target";
import { formatTime, MINUTE, statusPort } from "../support";

export async function emit<Q extends Query>(value: Queries[Q]["result"]): Promise<void> {
    if (!process.stdout.write(`${JSON.stringify(value)}\n`)) {
        await once(process.stdout, "drain");
    }
}

/** Adds the running archiver's position to a listing. The status is read first, so the listing has all that it reports. */
async function withStatus<T extends { histories: Contents[] }>(list: () => Promise<T>): Promise<T> {
    const current = await fetch(`http://127.0.0.1:${statusPort()}/status`, { signal: AbortSignal.timeout(MINUTE) })
        .then(async (response) => ((await response.json()) as ArchiveStatus).current)
        .catch(() => undefined);
    const listed = await list();
    listed.histories.filter(({ id }) => id === current?.history).forEach((history) => (history.current = current));
    return listed;
}

export async function printWindows(): Promise<void> {
    const { histories } = await withStatus(async () => ({ histories: await listOutline() }));
    for (const { history, from, to } of histories.flatMap(findWindows)) {
        const listed = (moment: Moment): ListedPoint => ({ ...moment, name: formatPointName(moment, history.id) });
        const { clusterId, reason } = history;
        await emit<"windows">({ clusterId, from: listed(from), to: listed(to), reason: REASONS[reason] });
    }
}

/** A negative `selector` counts milliseconds back from now, on this pod's clock, which also timestamps the revisions. */
export async function printPoint(selector: string, ...clusterIds: string[]): Promise<void> {
    const absolute = selector.startsWith("-") ? formatTime(Date.now() + Number(selector)) : selector;
    const point = await resolve(await withStatus(() => listAround(parseTarget(absolute))), absolute, ...clusterIds);
    const { name, revision, time } = point;
    const warnings = [warningFor(point) ?? [], await fetchBaseLoginWarnings(candidateBases(point)[0]!, point)].flat();
    await emit<"resolve">({ name, revision, time, warning: warnings.join(". ") || undefined });
}
