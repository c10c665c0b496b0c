/** The command line of `migrate from` and `migrate back`. */
/* eslint-disable @typescript-eslint/no-require-imports -- no other command needs gRPC or YAML, which take time to load */
import { InvalidArgumentError, type Command } from "commander";

import { confirmed, described } from "../../../command-line";
import type { ProcedureOptions } from "../../../procedures/procedure";
import type { SourceName } from "./source";

/** Parses NAMESPACE/NAME or NAMESPACE/statefulset/NAME. */
export function sourceName(text: string): SourceName {
    const pattern = /^([a-z0-9][a-z0-9-]*)\/(?:(?:sts|statefulsets?)(?:\.apps)?\/)?([a-z0-9][a-z0-9.-]*)\/?$/;
    const [, namespace, name] = pattern.exec(text.trim().toLowerCase()) ?? [];
    if (!namespace || !name) {
        throw new InvalidArgumentError("Use NAMESPACE/STATEFULSET, such as shop/shop-etcd.");
    }
    return { namespace, name };
}

export function addChartMigration(migrate: Command): void {
    confirmed(
        described(
            migrate,
            "from",
            "Moves a cluster of the Bitnami chart into this stack, which must be new. Its plan says whether that is an outage. It pauses for the applications. Then run it again to stop the old members for good, or run migrate back.",
            ["migrate from shop/shop-etcd --dry-run"],
        ),
    )
        .argument("<source>", "the chart's NAMESPACE/STATEFULSET", sourceName)
        .option("--print", "only print the next change for your own program")
        .action(async function (this: Command, source: SourceName) {
            const { migrateFrom } = require("./from") as typeof import("./from");
            process.exitCode = await migrateFrom(source, this.optsWithGlobals<ProcedureOptions>());
        });
    confirmed(
        described(
            migrate,
            "back",
            "Returns to the old cluster, while its members remain. It undoes migrate from, or a join with joinExisting.",
            ["migrate back"],
        ),
    ).action(async function (this: Command) {
        const { migrateBack } = require("./back") as typeof import("./back");
        process.exitCode = await migrateBack(this.optsWithGlobals<ProcedureOptions>());
    });
}
