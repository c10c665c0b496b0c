/** The building blocks of the command line. */
import { InvalidArgumentError, Option, type Command } from "commander";

import { millisecondsIn } from "../../components/etcd-cluster/for-cli";
import type { Cluster, Selection } from "../cluster/cluster";
import { selectCluster } from "../stack/connect";
import { UsageError } from "../support/errors";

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

export function port(text: string): number {
    if (!/^\d+$/.test(text.trim()) || Number(text) < 1 || Number(text) > 65_535) {
        throw new InvalidArgumentError("Use a number from 1 to 65535.");
    }
    return Number(text);
}

export function clusterId(text: string): string {
    if (!/^[0-9a-f]{1,16}$/i.test(text.trim())) {
        throw new InvalidArgumentError("Use a value from the column CLUSTER-ID of backup list.");
    }
    return text.trim().toLowerCase();
}

export function duration(text: string): number {
    if (Number.isNaN(millisecondsIn(text.trim()))) {
        throw new InvalidArgumentError("Use a duration such as 30m, 2h or 1d.");
    }
    return millisecondsIn(text.trim());
}

export const described = (parent: Command, name: string, description: string, examples: string[]): Command =>
    parent
        .command(name)
        .summary(description.split(". ")[0]!.replace(/\.$/, ""))
        .description(description)
        .addHelpText("after", ["", "Examples:", ...examples.map((example) => `  etcd-cluster ${example}`)].join("\n"));

const CAN_LOSE_DATA = ["replace", "reclaim", "recover", "restore"];

/** Adds a command that works on a cluster. `run` gets the options and the command's arguments, and returns the exit code. */
export function add<Options, Arguments extends unknown[]>(
    parent: Command,
    name: string,
    description: string,
    examples: string[],
    run: (cluster: Cluster, options: Options, ...args: Arguments) => Promise<number>,
): Command {
    return described(parent, name, description, examples).action(async function (this: Command) {
        const options = this.optsWithGlobals<Selection>();
        const cluster = await selectCluster(options, CAN_LOSE_DATA.includes(name));
        process.exitCode = await cluster.adaptErrors(
            run(cluster, options as Options, ...(this.processedArgs as Arguments)),
        );
    });
}

export const confirmed = (command: Command): Command =>
    command
        .option("-y, --yes", "skip the confirmation")
        .option("--dry-run", "check and show the plan, and change nothing");

export const memberOption = (fallback: string): Option =>
    new Option("--member <ordinal>", `the member to use, instead of ${fallback}`).argParser(ordinal);
