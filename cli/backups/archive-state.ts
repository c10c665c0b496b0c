/** The state of the continuous backups, for `status`, `doctor` and `backup list`. */
import type { V1Deployment } from "@kubernetes/client-node";

import type { ArchiveStatus, ListedWindow } from "../../backup-restore/contract";
import { hasOwnVersion } from "../cluster/contract-version";
import { extractError } from "../cluster/kubectl";
import { findObject, type ArchiveState, type View } from "../cluster/view";
import { formatAge, printable, table } from "../terminal/output";
import { findArchiver, inArchiver, isContinuous } from "./archiver";

/** Fetches the archiver's status. Undefined without continuous backups, and for another contract version. */
export async function readArchive(view: View): Promise<ArchiveState | undefined> {
    if (view.otherVersion) {
        return undefined;
    }
    const pod = findArchiver(view);
    if (!pod) {
        return isContinuous(view) ? explainAbsence(view) : undefined;
    }
    if (!hasOwnVersion(findObject(view, "Pod", pod)!)) {
        return { silence: "only an archiver of another version is running", isUnasked: true };
    }
    const { status, stdout, stderr } = await view.cluster.kubectl.run(inArchiver(pod, ["status"]), { seconds: 10 });
    try {
        return JSON.parse(status === 0 ? stdout : "") as ArchiveStatus;
    } catch {
        return {
            silence: `the archiver does not answer: ${printable(extractError(stderr)) || "its reply was cut short"}`,
        };
    }
}

async function explainAbsence({ cluster }: View): Promise<ArchiveState> {
    const name = cluster.names.archiver;
    // The diagnosis needs no permission to read Deployments.
    const deployment = await cluster.get<V1Deployment>("deployment", name).catch(() => undefined);
    return deployment?.spec?.replicas === 0
        ? { silence: `the Deployment ${name} is scaled to 0`, isScaledToZero: true }
        : { silence: "the archiver is not running" };
}

export function describeArchive(archive: ArchiveState, now = Date.now()): string {
    if ("silence" in archive) {
        return `continuous backup: ${archive.silence}`;
    }
    const { lagSeconds, hasBase, verified, backlog, gap, problems } = archive;
    const ago = (time: number) => `${formatAge((now - time) / 1000)} ago`;
    const unverified = hasBase ? "not verified yet" : "waiting for a base";
    return [
        `continuous backup: ${formatAge(lagSeconds)} behind, ${verified ? `revision ${verified.revision} verified ${ago(verified.time)}` : unverified}`,
        ...(backlog ? [`  ${backlog} earlier revisions are still to be filled in`] : []),
        ...(gap ? [`  last gap ${ago(gap.time)}: ${gap.reason}`] : []),
        ...problems.map((problem) => `  ${printable(problem)}`),
    ].join("\n");
}

/** Lists the recovery windows. Two rows of one cluster ID have a gap between them. */
export const windowTable = (windows: ListedWindow[]): string =>
    table([
        ["FROM", "TO", "REVISIONS", "CLUSTER-ID", "NAME OF THE LAST POINT", "STARTED WHEN"],
        ...windows.map(({ from, to, clusterId, reason }) => [
            new Date(from.time).toISOString(),
            new Date(to.time).toISOString(),
            `${from.revision}-${to.revision}`,
            clusterId,
            `archive:${to.name}`,
            reason,
        ]),
    ]);
