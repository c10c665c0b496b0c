/** What a feature uses to add its subcommand to the program. */
import { InvalidArgumentError, Option, type Command } from "commander";

import type { Cluster, Selection } from "./cluster/cluster";
import { selectCluster } from "./stack/connect";
import { UsageError } from "./terminal/errors";

/** Node.js puts U+FFFD in place of bytes that are not UTF-8, so the command would act on another key, value or file. */
export function refuseInvalidUtf8(argument: string): void {
    if (argument.includes("\uFFFD")) {
        throw new UsageError(
            `an argument is not valid UTF-8, or contains U+FFFD. Use a prefix that ends before that place, pass a value on standard input, or use your own etcdctl beside: etcd-cluster connect`,
        );
    }
}

/** Parses a member's ordinal from a number or a pod's name. */
export function ordinal(text: string): number {
    const digits = /^(?:[a-z0-9][a-z0-9-]*-)?(\d)$/.exec(text.trim())?.[1];
    if (digits === undefined) {
        throw new InvalidArgumentError("Use the number at the end of the pod's name, such as 1.");
    }
    return Number(digits);
}

export const described = (parent: Command, name: string, description: string, examples: string[]): Command =>
    parent
        .command(name)
        .summary(description.split(". ")[0]!.replace(/\.$/, ""))
        .description(description)
        .addHelpText("after", ["", "Examples:", ...examples.map((example) => `  etcd-cluster ${example}`)].join("\n"));

/** The action of a command. `run` gets all options and the command's arguments, and returns the exit code. */
export const running = <Options, Arguments extends unknown[]>(
    run: (options: Options, ...args: Arguments) => Promise<number>,
) =>
    async function (this: Command): Promise<void> {
        process.exitCode = await run(this.optsWithGlobals() as Options, ...(this.processedArgs as Arguments));
    };

const CAN_LOSE_DATA = ["replace", "reclaim", "recover", "restore"];

/** Adds a command that works on a cluster. `run` gets the options and the command's arguments, and returns the exit code. */
export function add<Options, Arguments extends unknown[]>(
    parent: Command,
    name: string,
    description: string,
    examples: string[],
    run: (cluster: Cluster, options: Options, ...args: Arguments) => Promise<number>,
): Command {
    return described(parent, name, description, examples).action(
        running(async (options: Options & Selection, ...args: Arguments) => {
            const cluster = await selectCluster(options, CAN_LOSE_DATA.includes(name));
            return cluster.adaptErrors(run(cluster, options, ...args));
        }),
    );
}

export const confirmed = (command: Command): Command =>
    command
        .option("-y, --yes", "skip the confirmation")
        .option("--dry-run", "check and show the plan, and change nothing");

export const memberOption = (fallback: string): Option =>
    new Option("--member <ordinal>", `the member to use, instead of ${fallback}`).argParser(ordinal);
