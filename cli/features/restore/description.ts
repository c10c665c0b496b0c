/** What a person needs to know to confirm a restore: whose data it is, how old, how much, what is lost, and who can log in. */
import type { ListedPoint, PreparedRestore } from "../../../backup-restore/contract";
import { BARE_DATABASE } from "../../backups/snapshot-forms";
import { clusterTime, type View } from "../../cluster/view";
import { hasBackups } from "../../diagnosis/templates";
import { formatAge, formatSize, printable, quoted } from "../../terminal/output";
import type { Source } from "./source";

export function describeRestore(view: View, { given, snapshot }: Source, prepared: PreparedRestore): string[] {
    const { source, current, newer } = prepared;
    const now = clusterTime(view) ?? Date.now() / 1000;
    const rows = {
        Origin: source && describeOrigin(source),
        Store:
            prepared.store === "source" &&
            `that of recoverStore${hasBackups(view) ? ". For one of this stack's own backups, give its name from backup list" : ""}`,
        "As of":
            source &&
            `${formatTime(source.time)}, ${formatAge(now - source.time / 1000)} ago, revision ${source.revision}`,
        Keys: `${describeAmount(prepared)}${current ? `; the cluster now has ${describeAmount(current)}` : ""}`,
        Lost: describeLoss(prepared, view.state?.formed),
        Logins: "root and the users in the setting clients, with this stack's passwords and access",
        ...describeUsers(prepared),
    };
    return [
        `This replaces all data with ${snapshot ? `the file ${quoted(given!)}` : `backup:${prepared.name}`}.`,
        ...Object.entries(rows).flatMap(([label, text]) => (text ? [`  ${`${label}:`.padEnd(13)}${text}`] : [])),
        source?.warning && `WARNING: ${source.warning}`,
        newer && `This stack's store has newer data: backup:${newer}`,
        snapshot?.isBareDatabase && BARE_DATABASE,
    ].flatMap((line) => (line ? [printable(line)] : []));
}

const formatTime = (time: number): string => new Date(time).toISOString().replace(/\.\d+/, "");

export function describeOrigin({ cluster, clusterId, namespace, stack, isOwn }: ListedPoint): string {
    const parts = [`${cluster} with ID ${clusterId}`, namespace && `namespace ${namespace}`, stack && `stack ${stack}`];
    return `${isOwn ? "this cluster" : "cluster"} ${parts.filter(Boolean).join(", ")}`;
}

const describeAmount = ({ keys, bytes }: Pick<PreparedRestore, "keys" | "bytes">): string =>
    `${keys.toLocaleString("en")} in ${formatSize(bytes)}`;

function describeLoss({ source, current }: PreparedRestore, clusterId?: string): string {
    if (!current) {
        return `all writes after ${source ? formatTime(source.time) : "the file was saved"}`;
    }
    if (current.keys === 0) {
        return "nothing, because the cluster has no keys";
    }
    if (!source?.isOwn) {
        return "all current keys and values that the source lacks";
    }
    // Each restore and recovery raises the revision by far, so those of two cluster IDs cannot be compared.
    return source.clusterId === clusterId
        ? `all writes after revision ${source.revision}; the cluster is at ${current.revision}`
        : `all changes after ${formatTime(source.time)}, including those of any restore since then`;
}

function describeUsers({ users: { from, coming, leftOut } }: PreparedRestore): Record<string, string | false> {
    const list = (names: string[]) => names.map(quoted).join(", ");
    return {
        "Other users":
            coming.length > 0 &&
            `${list(coming)}, ${from === "source" ? "with the passwords and roles in the source" : "as they are now"}`,
        "Left out": leftOut.length > 0 && `${list(leftOut)}, which no client of this stack uses`,
    };
}
