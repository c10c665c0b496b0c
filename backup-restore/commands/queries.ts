/** `backups`, `windows` and `resolve`: queries that `etcd-cluster` runs in a pod that can reach the store. */
import { once } from "events";

import { REASONS } from "../catalogue/histories";
import { byAge, formatPointName, formatStamp, isBase, type Backup, type Moment } from "../catalogue/names";
import { findWindows } from "../catalogue/windows";
import { choose } from "../choice/choose";
import { isOwn } from "../choice/origin";
import { listOutline } from "../contents/archive";
import { listOtherBackups, listOverview } from "../contents/listing";
import { withStatus } from "../contents/status";
import { fetchManifests } from "../contents/usable";
import type { NamedMoment, Queries, Query } from "../contract";
import { fetchBaseLoginWarnings } from "../replay/logins";
import { candidateBases } from "../replay/point";
import { availableStores, clusterName, inStore } from "../store/client";

export async function emit<Q extends Query>(value: Queries[Q]["result"]): Promise<void> {
    if (!process.stdout.write(`${JSON.stringify(value)}\n`)) {
        await once(process.stdout, "drain");
    }
}

export const printBackups = (bases: "all" | "newest", ...clusterIds: string[]): Promise<void> =>
    inStore(availableStores()[0]!, async () => {
        const all = [...(await listOverview()).backups, ...(await listOtherBackups())].sort(byAge);
        const backups = bases === "all" ? all : withoutOlderBases(all);
        const manifests = await fetchManifests(backups);
        for (const [index, backup] of backups.entries()) {
            const { cluster = clusterName(), clusterId, name, time, revision } = backup;
            const manifest = manifests[index];
            const path = { cluster, clusterId, name, time: formatStamp(time), revision: String(revision) };
            await emit<"backups">({ ...path, isOwn: isOwn(backup, manifest, clusterIds), manifest });
        }
    });

function withoutOlderBases(backups: Backup[]): Backup[] {
    const newest = new Map(backups.filter(isBase).map((base) => [base.clusterId, base]));
    return backups.filter((backup) => !isBase(backup) || newest.get(backup.clusterId) === backup);
}

export const printWindows = (): Promise<void> =>
    inStore(availableStores()[0]!, async () => {
        const { histories } = await withStatus(async () => ({ histories: await listOutline() }));
        for (const { history, from, to } of histories.flatMap(findWindows)) {
            const listed = (moment: Moment): NamedMoment => ({ ...moment, name: formatPointName(moment, history.id) });
            const { clusterId, reason } = history;
            await emit<"windows">({ clusterId, from: listed(from), to: listed(to), reason: REASONS[reason] });
        }
    });

/** For `restore --prefix`, which needs a serving cluster. */
export async function printPoint(source: string, ...clusterIds: string[]): Promise<void> {
    const { store, found, listed } = await choose(source, clusterIds, { isServing: true });
    const lacking =
        "history" in found ? await inStore(store, () => fetchBaseLoginWarnings(candidateBases(found)[0]!, found)) : [];
    await emit<"resolve">({ ...listed, warning: [listed.warning ?? [], lacking].flat().join(". ") || undefined });
}
