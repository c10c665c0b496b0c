/** The table of `backup list`. Anyone who can write to the store chooses its values, so none reaches the terminal unchecked. */
import { isSafetyBackup, parsePointName, type ListedBackup } from "../../backup-restore/contract";
import { formatSize, table } from "../terminal/output";

const UNKNOWN = "unknown";
const MAX_CELL_LENGTH = 100;

/** Formats an untrusted value without spaces, so that it cannot pose as the text after it. */
function word(value: unknown): string {
    if (typeof value !== "string" || value === "") {
        return UNKNOWN;
    }
    const text = value.replace(/[^!-~]/gu, "?");
    return text.length > MAX_CELL_LENGTH ? `${text.slice(0, MAX_CELL_LENGTH)}...` : text;
}

function describeOrigin({ cluster, clusterId, manifest = {} }: ListedBackup): string {
    const { namespace, stack, keyFingerprint: key } = manifest;
    const origin = `Cluster ${word(cluster)}, ID ${word(clusterId)}, namespace ${word(namespace)}, stack ${word(stack)}`;
    return `${origin}${key ? `, key ${word(key)}` : ""}:\n`;
}

const formatTime = (name: string): string => new Date(parsePointName(name)!.time).toISOString().replace(".000", "");

const backupRow = ({ name, manifest: { size, etcdVersion } = {} }: ListedBackup): string[] => [
    formatTime(name),
    Number.isSafeInteger(size) && size! >= 0 ? formatSize(size!) : UNKNOWN,
    word(etcdVersion),
    `backup:${name}`,
];

/** Points out a safety backup. It is the newest of its cluster ID, so a user might choose it by mistake. */
const describeSafetyBackup = ({ name, manifest }: ListedBackup): string =>
    isSafetyBackup(manifest)
        ? `${formatTime(name)} is a safety backup: it has the data from just before a rollback.\n`
        : "";

/** One table for each origin. The newest backup is in the last one. */
export function backupTable(backups: ListedBackup[]): string {
    const origins = [...new Set(backups.map(describeOrigin).reverse())].reverse();
    return origins
        .map((origin) => {
            const own = backups.filter((backup) => describeOrigin(backup) === origin);
            const notes = own.map(describeSafetyBackup).join("");
            return origin + notes + table([["TIME", "DB-SIZE", "ETCD", "SOURCE"], ...own.map(backupRow)]);
        })
        .join("\n");
}
