/** Finds the suspended Jobs that a restore lacks. They look unfinished, so cleanup tools delete them. */
import { REFRESHING_UPDATE } from "../../components/etcd-cluster/for-cli";
import { findObject, type View } from "../cluster/view";
import { Refusal } from "../terminal/errors";
import type { Found } from "./finding";

export function missingTemplates(view: View): Found {
    const { backup, backupList, restoreTemplate, safetyTemplate, replayTemplate } = view.cluster.names;
    const hasBackups = findObject(view, "ConfigMap", backup) !== undefined;
    const needed = [restoreTemplate, ...(hasBackups ? [backupList, safetyTemplate, replayTemplate] : [])];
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
    const finding = missingTemplates(view);
    if (finding) {
        throw new Refusal(finding.problem, finding.next);
    }
}
