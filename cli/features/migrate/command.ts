/** The command line of `migrate`. */
import { InvalidArgumentError, type Command } from "commander";

import { choice, EtcdTls, parseQuantity, size } from "../../../components/etcd-cluster/for-cli";
import { running } from "../../command-line";
import { addProcedure } from "../../procedures/options";
import { perform } from "../../procedures/perform";
import type { ProcedureOptions } from "../../procedures/procedure";
import { addChartMigration } from "./chart/command";
import { storageMigration, type StorageOptions } from "./storage";
import { tlsMigration } from "./tls";

const MODES = Object.values(EtcdTls);

type Options = ProcedureOptions & StorageOptions & { secret?: string; issuer?: string };

function mode(text: string): EtcdTls {
    const found = MODES.find((each) => each === choice(MODES)(text));
    if (!found) {
        throw new InvalidArgumentError(`Use one of: ${MODES.join(", ")}.`);
    }
    return found;
}

function quantity(text: string): string {
    const spelled = String(size(text));
    if (parseQuantity(spelled) === undefined) {
        throw new InvalidArgumentError("Use a Kubernetes quantity, such as 5Gi.");
    }
    return spelled;
}

export function addMigrate(program: Command): void {
    const migrate = program
        .command("migrate")
        .description("Changes TLS or the storage of a running cluster, or leaves the Bitnami chart");
    addProcedure(
        migrate,
        "tls",
        "Turns TLS on or off, or changes the source of the certificates. It pauses where clients must follow.",
        ["migrate tls generated", "migrate tls cert-manager --issuer ClusterIssuer/company"],
    )
        .argument("<mode>", MODES.join(", "), mode)
        .option("--secret <name>", "the Secret, for the mode secret", (text) => text.trim())
        .option("--issuer <name>", "the issuer, for the mode cert-manager", (text) => text.trim())
        .action(running((options: Options, tls: EtcdTls) => perform(tlsMigration(tls, options), options)));
    addProcedure(migrate, "storage", "Moves the members to new volumes, one at a time.", [
        "migrate storage --class fast",
        "migrate storage --class '' --size 2Gi",
    ])
        .option("--class <name>", "the new StorageClass, or '' for the default")
        .option("--size <size>", "the new size", quantity)
        .option("--selector <labels>", "the labels of existing volumes, such as disk=ssd")
        .action(running((options: Options) => perform(storageMigration(options), options)));
    addChartMigration(migrate);
}
