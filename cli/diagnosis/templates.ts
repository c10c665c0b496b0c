/** Finds the suspended Jobs that a restore lacks. They look unfinished, so cleanup tools delete them. */
import { REFRESHING_UPDATE } from "../../components/etcd-cluster/for-cli";
import { findObject, type View } from "../cluster/view";
import { Refusal } from "../terminal/errors";
import type { Found } from "./finding";

/** In a stack without backups, the template for a file is needed only once someone restores. */
export const missingTemplates = (view: View): Found => hasBackups(view) && findMissing(view);

export const hasBackups = (view: View): boolean =>
    findObject(view, "ConfigMap", view.cluster.names.backup) !== undefined;

function findMissing(view: View): Found {
    const { backupList, restoreTemplate, replayTemplate } = view.cluster.names;
    const needed = [restoreTemplate, ...(hasBackups(view) ? [backupList, replayTemplate] : [])];
    const missing = needed.filter((name) => !findObject(view, "Job", name));
    return (
        missing.length > 0 && {
            id: "templates-missing",
            problem: `A restore needs suspended Jobs that do not exist: ${missing.join(", ")}.`,
            data: "No backup was lost.",
            advice: "This creates them again. Exempt suspended Jobs from any tool that deletes unfinished ones.",
            next: REFRESHING_UPDATE,
            manual: "docs/backups.md, 'The suspended Jobs'",
        }
    );
}

export function refuseWithoutTemplates(view: View): void {
    const finding = findMissing(view);
    if (finding) {
        throw new Refusal(finding.problem, finding.next);
    }
}
