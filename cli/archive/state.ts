/** The state of the continuous backups, for `status`, `doctor` and `backup list`. */
import type { ArchiveStatus, ListedWindow } from "../../archiver/protocol";
import { METRICS_PORT } from "../../components/etcd-cluster/names";
import { extractError } from "../cluster/kubectl";
import type { View } from "../cluster/view";
import type { Finding } from "../doctor/finding";
import { formatAge, printable, table } from "../support/output";
import { findArchiver, inArchiver, isContinuous } from "./pod";

/** The thresholds of the alerts EtcdArchiveBehind and EtcdArchiveUnverified. */
const MAX_LAG_SECONDS = 60;
const FIRST_VERIFICATION_SECONDS = 1800;

/** The archiver's status, or why it has none. */
export type ArchiveState = ArchiveStatus | { silence: string };

/** Fetches the archiver's status. Undefined without continuous backups. */
export async function readArchive(view: View): Promise<ArchiveState | undefined> {
    const pod = findArchiver(view);
    if (!pod) {
        return isContinuous(view) ? { silence: "the archiver is not running" } : undefined;
    }
    const command = ["/toolbox/wget", "-q", "-Y", "off", "-O", "-", `http://127.0.0.1:${METRICS_PORT}/status`];
    const { status, stdout, stderr } = await view.cluster.kubectl.run(inArchiver(pod, command), { seconds: 10 });
    try {
        return JSON.parse(status === 0 ? stdout : "") as ArchiveStatus;
    } catch {
        return {
            silence: `the archiver does not answer: ${printable(extractError(stderr)) || "its reply was cut short"}`,
        };
    }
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

/** A past gap is no finding, because no command can repair it. */
export function archiveFinding({ cluster, archive }: View, now: Date): Finding | undefined {
    if (!archive) {
        return undefined;
    }
    const shared = {
        data: "The data is safe, but losing all volumes would lose the recent writes.",
        manual: "docs/continuous-backups.md, 'When the archive has a problem'",
    };
    if ("silence" in archive) {
        const next = cluster.kubectlCommand(
            `describe deployment,pod --selector etcd-cluster/archiver,k8s-app=${cluster.name}`,
        );
        return {
            id: "archiver-down",
            problem: `Continuous backups have stopped: ${archive.silence}.`,
            next,
            ...shared,
        };
    }
    const { lagSeconds, hasBase, verified, startedAt, verifySeconds, problems } = archive;
    const cause = problems.length > 0 ? `: ${printable(problems.join("; "))}` : "";
    const repair = {
        advice: "Fix the cause. The archiver then catches up by itself.",
        next: cluster.command("status --watch"),
        ...shared,
    };
    if (lagSeconds > MAX_LAG_SECONDS) {
        return { id: "archive-behind", problem: `The archive is ${formatAge(lagSeconds)} behind${cause}.`, ...repair };
    }
    if (!hasBase && problems.length > 0) {
        return { id: "archive-unverified", problem: `The newest writes cannot be restored${cause}.`, ...repair };
    }
    const passedAt = verified?.time ?? archive.lastVerifiedAt;
    const age = (now.getTime() - (passedAt ?? startedAt)) / 1000;
    return age > FIRST_VERIFICATION_SECONDS + (passedAt === undefined ? 0 : 2 * verifySeconds)
        ? {
              id: "archive-unverified",
              problem: `The archive has not been verified for ${formatAge(age)}${cause}.`,
              ...repair,
          }
        : undefined;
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
