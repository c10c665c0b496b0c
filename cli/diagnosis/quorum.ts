/** Explains a cluster without a quorum. */
import { findArchiver } from "../backups/archiver";
import { findBackupResults, describeResults } from "../backups/results";
import { parseReason } from "../cluster/reason";
import { findObject, isFenced, type Member, type View } from "../cluster/view";
import type { Finding } from "./finding";

/** The voters with data that are not fenced, newest first. */
export function findSurvivors({ members }: View): Member[] {
    const isSurvivor = (member: Member) => {
        const { hasData, isJoining, metrics } = member.report ?? {};
        return hasData && !isJoining && metrics && metrics.role !== "learner" && !isFenced(member);
    };
    const index = ({ report }: Member) => report!.metrics!.raftIndex;
    return members.filter(isSurvivor).sort((a, b) => index(b) - index(a));
}

/** Whether the member's volume is known to be empty or corrupt. A pod that does not answer shows neither. */
export const isLost = ({ report }: Member): boolean =>
    report !== undefined &&
    (!report.hasData || (!report.metrics && parseReason(report.status).code === "crash-corrupt"));

export function explainQuorum(view: View): Finding {
    const { members, cluster } = view;
    const lost = members.filter(isLost);
    if (lost.length === members.length) {
        return allVolumesLost(view);
    }
    const survivors = findSurvivors(view);
    const indexes = survivors.map(({ name, report }) => `${name} is at raft index ${report!.metrics!.raftIndex}`);
    // A pod that does not answer may return with the newest writes.
    const isPermanent = members.length - lost.length <= members.length / 2;
    if (isPermanent && survivors[0]) {
        return {
            id: "quorum-lost",
            problem: `No quorum: ${lost.length} of ${members.length} volumes are empty or corrupt. ${indexes.join("; ")}.`,
            data: "Writes that the surviving member had not received are lost. Do not delete its volume.",
            next: cluster.command("recover"),
            manual: "docs/disaster-recovery.md, 'Quorum lost'",
        };
    }
    const newest = survivors[0]
        ? `\nIf they are gone for good, run: ${cluster.command("recover")}`
        : "\nIf they are gone for good, see docs/disaster-recovery.md, 'Restore'.";
    return {
        id: "no-quorum",
        problem: `No quorum, so reads and writes fail.${indexes.length > 0 ? ` ${indexes.join("; ")}.` : ""}`,
        data: "No write is lost if the other members return.",
        advice: `Bring back the members that are down, or their nodes.${newest}`,
        next: cluster.kubectlCommand(`get pods -l app=etcd,k8s-app=${cluster.name} -o wide`),
        manual: "docs/troubleshooting.md, 'No leader'",
    };
}

function allVolumesLost(view: View): Finding {
    const results = findBackupResults(view);
    const found = { id: "all-volumes-lost", problem: "No member has usable data." };
    const manual = "docs/disaster-recovery.md, 'Restore'";
    if (!findObject(view, "Job", view.cluster.names.replayTemplate) && !results) {
        const data = "Backups are not enabled, so the data is lost unless you have a snapshot file.";
        return { ...found, data, next: view.cluster.command("restore FILE"), manual };
    }
    const data =
        findArchiver(view) || !results
            ? "The writes after the newest point in the store are lost. The plan of the restore shows its time."
            : `The writes since the newest backup are lost; ${describeResults(results).split("\n")[0]}.`;
    return { ...found, data, next: view.cluster.command("restore"), manual };
}
