/** Whose data a point is, according to its manifest. Anyone who can write to the store chooses that file's values. */
import { isSafetyBackup, type Backup, type Manifest } from "../catalogue/names";
import { fetchManifests } from "../contents/usable";
import type { ListedPoint } from "../contract";
import { candidateBases } from "../replay/point";
import { warningFor } from "../replay/target";
import { clusterName, currentStore } from "../store/client";
import { formatTime } from "../support";
import { clusterIdOf, kindOf, type Candidate } from "./candidates";

/** Whether the backup has one of this cluster's IDs, or was taken by this stack in this namespace. */
export function isOwn({ cluster, clusterId }: Backup, manifest: Manifest | undefined, clusterIds: string[]): boolean {
    const { POD_NAMESPACE, STACK, SET_NAME } = process.env;
    const isOfStack = manifest?.stack !== undefined && manifest.stack === STACK && manifest.namespace === POD_NAMESPACE;
    const isInOwnDirectory = currentStore() === "own" && (cluster ?? SET_NAME) === SET_NAME;
    return clusterIds.includes(clusterId) || (isOfStack && isInOwnDirectory);
}

/** An untrusted value without spaces or control characters, so that it cannot pose as the text after it. */
const word = (value: unknown): string | undefined =>
    typeof value === "string" && value !== "" ? value.replace(/[^!-~]/gu, "?").slice(0, 100) : undefined;

export async function fetchListedPoints(all: Candidate[], clusterIds: string[]): Promise<ListedPoint[]> {
    const backups = all.map((found) => ("history" in found ? candidateBases(found)[0]! : found));
    const manifests = await fetchManifests(backups);
    return all.map((found, index) => {
        const backup = backups[index]!;
        const manifest = manifests[index];
        const { namespace, stack, etcdVersion, size } = manifest ?? {};
        const safety = isSafetyBackup(manifest)
            ? "This safety backup has the data from just before a rollback, including whatever that rollback undid"
            : undefined;
        return {
            kind: kindOf(found),
            name: found.name,
            revision: found.revision,
            time: found.time,
            cluster: backup.cluster ?? clusterName(),
            clusterId: clusterIdOf(found),
            namespace: word(namespace),
            stack: word(stack),
            isOwn: isOwn(backup, manifest, clusterIds),
            etcdVersion: word(etcdVersion),
            size: Number.isSafeInteger(size) ? size : undefined,
            warning: "history" in found ? warningFor(found) : safety,
        };
    });
}

/** One line for people. It starts with the source that selects the point. */
export function describePoint(point: ListedPoint): string {
    const { kind, name, revision, time, cluster, clusterId, namespace, stack, warning } = point;
    const origin = [`ID ${clusterId}`, namespace && `namespace ${namespace}`, stack && `stack ${stack}`].filter(
        Boolean,
    );
    const moment = `revision ${revision} at ${formatTime(time).replace(".000Z", "Z")}`;
    return `${kind}:${name}, ${moment}, of cluster ${cluster} (${origin.join(", ")})${warning ? `. ${warning}` : ""}`;
}
