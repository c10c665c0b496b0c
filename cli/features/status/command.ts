/** The command line of `status`. */
import type { Command } from "commander";

import { add } from "../../command-line";
import { status } from "./status";

export function addStatus(program: Command): void {
    add(
        program,
        "status",
        "Shows the members, alarms, rollout, certificate and backups. Exits with 1 unless a member confirms a quorum and lets root log in.",
        ["status --watch", "status -n data -o json"],
        status,
    ).option("-w, --watch", "keep showing changes");
}
