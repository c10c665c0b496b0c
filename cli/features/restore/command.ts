/** The command line of `restore`. */
import type { Command } from "commander";

import { add, memberOption } from "../../command-line";
import { replacing } from "../../recovery/options";
import { restore } from "./restore";

export function addRestore(program: Command): void {
    replacing(
        add(
            program,
            "restore",
            "Replaces all data with a backup, an earlier point or a snapshot file. The source is backup:latest, backup:TIME for the newest up to that time, backup:NAME or a local file. Only a cluster that still serves gets a safety backup first.",
            [
                "restore backup:latest",
                "restore snapshot.db",
                "restore --to latest",
                "restore --prefix /orders/ --to 2026-11-27T03:00:00Z",
            ],
            restore,
        ).addOption(memberOption("any that runs")),
    )
        .argument("[source]")
        .option(
            "--to <point>",
            "instead of a source, a point of the continuous backups: latest, a time with its zone, a duration before now such as 10m, a revision, or a name from backup list",
        )
        .option(
            "--prefix <prefix>",
            "restore only the keys that start with this, while the cluster keeps serving. It takes --to, or the file of an earlier run to undo",
        );
}
