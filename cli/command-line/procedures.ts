/** The command line of `rotate` and `migrate`. */
import { InvalidArgumentError, type Command } from "commander";

import { choice, EtcdTls, parseQuantity, size } from "../../components/etcd-cluster/for-cli";
import { perform } from "../commands/procedure";
import type { Procedure, ProcedureOptions } from "../procedures/procedure";
import { PASSWORD_ROTATION } from "../procedures/root-password";
import { CA_ROTATION, loginRotation } from "../procedures/rotations";
import { storageMigration, type StorageOptions } from "../procedures/storage-migration";
import { tlsMigration } from "../procedures/tls-migration";
import { confirmed, described } from "./arguments";
import { addChartMigration } from "./migration";

const HOW = `
In a project that uses etcdStack, as those of init do, this changes the stack's config and runs
pulumi up. After a pause or an interruption, run it again. Elsewhere it prints the next change.`;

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

function add(
    parent: Command,
    name: string,
    description: string,
    examples: string[],
    create: (options: Options, argument: string) => Procedure,
): Command {
    return confirmed(described(parent, name, description, examples))
        .option("--print", "only print the next change for your own program")
        .addHelpText("after", HOW)
        .action(async function (this: Command) {
            const options = this.optsWithGlobals<Options>();
            process.exitCode = await perform(create(options, this.processedArgs[0] as string), options);
        });
}

export function addProcedures(program: Command): void {
    const rotate = program.command("rotate").description("Rotates the root password, a login or the CA");
    add(
        rotate,
        "root-password",
        "Gives root a new, random password.",
        ["rotate root-password"],
        () => PASSWORD_ROTATION,
    );
    add(
        rotate,
        "login",
        "Gives an application a new user, and pauses before it deletes the old one.",
        ["rotate login orders"],
        (_, client) => loginRotation(client.trim()),
    ).argument("<client>", "its name in the setting clients");
    add(
        rotate,
        "ca",
        "Replaces the generated CA, and pauses until the clients trust both.",
        ["rotate ca"],
        () => CA_ROTATION,
    );

    const migrate = program
        .command("migrate")
        .description("Changes TLS or the storage of a running cluster, or leaves the Bitnami chart");
    add(
        migrate,
        "tls",
        "Turns TLS on or off, or changes the source of the certificates. It pauses where clients must follow.",
        ["migrate tls generated", "migrate tls cert-manager --issuer ClusterIssuer/company"],
        (options, tls) => tlsMigration(tls as EtcdTls, options),
    )
        .argument("<mode>", MODES.join(", "), mode)
        .option("--secret <name>", "the Secret, for the mode secret", (text) => text.trim())
        .option("--issuer <name>", "the issuer, for the mode cert-manager", (text) => text.trim());
    add(
        migrate,
        "storage",
        "Moves the members to new volumes, one at a time.",
        ["migrate storage --class fast", "migrate storage --class '' --size 2Gi"],
        storageMigration,
    )
        .option("--class <name>", "the new StorageClass, or '' for the default")
        .option("--size <size>", "the new size", quantity)
        .option("--selector <labels>", "the labels of existing volumes, such as disk=ssd");
    addChartMigration(migrate);
}
