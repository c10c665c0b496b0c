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
            "Replaces all data, after it has tested the source and shown its plan. The source is a snapshot file, backup:latest, backup:TIME or backup:NAME. After a loss it needs none, and takes the newest point. A cluster that serves keeps a safety copy of its data.",
            [
                "restore",
                "restore snapshot.db",
                "restore backup:2026-11-27T03:00:00Z",
                "restore --prefix /orders/ --to 4711",
            ],
            restore,
        ).addOption(memberOption("any that runs")),
    )
        .argument("[source]")
        .option(
            "--to <point>",
            "instead of a source, an exact point: a time with its zone, a duration before now such as 10m, a revision, a name from backup list, or after a loss: latest",
        )
        .option(
            "--prefix <prefix>",
            "restore only the keys that start with this, while the cluster keeps serving. It takes any source, a revision that etcd still has, or the file of an earlier run to undo",
        )
        .option(
            "--users",
            "on a serving cluster, take the source's users and roles instead of keeping the current ones",
        );
}
