// Runs the manual's commands against a test cluster, exactly as a user would copy them.
import { execFile } from "child_process";
import * as fs from "fs";
import * as path from "path";
import { promisify } from "util";

import { CLI_BIN } from "../../tools/cli/etcd-cluster";
import { feed } from "../../tools/support/run";
import type { EtcdStack } from "./e2e/stack";

const run = promisify(execFile);
const CHECKOUT = path.join(__dirname, "../..");

/** The shell code blocks of one section. Throws if the section is missing or has none. */
export function runbook(title: string, file = "docs/operations.md"): string[] {
    const text = fs.readFileSync(path.join(CHECKOUT, file), "utf8");
    const section = text.split(/^##+ /m).find((each) => each.startsWith(`${title}\n`)) ?? "";
    // A code block inside a list is indented.
    const blocks = [...section.matchAll(/^( *)```sh\n(.*?)^ *```$/gms)].map(([, indent, block]) =>
        block!.replace(new RegExp(`^${indent}`, "gm"), ""),
    );
    if (blocks.length === 0) {
        throw new Error(`${file} has no commands under "${title}"`);
    }
    return blocks;
}

/**
 * Points kubectl and etcd-cluster at the test cluster and pulumi at the program, which users set up themselves. An environment variable
 * confirms `pulumi up`.
 */
const BEFORE = `kubectl() { command kubectl --kubeconfig "$TEST_KUBECONFIG" "$@"; }
pulumi() { command pulumi --cwd "${process.env.PROGRAM_UNDER_TEST ?? CHECKOUT}" "$@"; }
alias etcd-cluster='"${CLI_BIN}/etcd-cluster" -n $NAMESPACE --name $NAME'
`;

/** Runs a procedure of `etcd-cluster` up to its next pause, or to its end. */
export const typedUntilPause = (stack: EtcdStack, block: string): Promise<string> =>
    typed(stack, `${block.trim()} || [ $? = 4 ]\n`);

/** Runs commands in a shell in the checkout, and returns their output. Throws if one fails. */
export async function typed(stack: EtcdStack, ...blocks: string[]): Promise<string> {
    return typedIn(CHECKOUT, stack, ...blocks);
}

/** Runs a command that `pulumi up` has printed, with no more permissions than the update had. */
export const runPrinted = (stack: EtcdStack, command: string): Promise<string> =>
    typed(stack, "unset -f kubectl\n", command);

/** Like {@link typed}, but in another directory, for commands that read a user's file. */
export async function typedIn(
    cwd: string,
    { environment, namespace, name }: EtcdStack,
    ...blocks: string[]
): Promise<string> {
    const env = { ...environment, NAMESPACE: namespace, NAME: name, PULUMI_SKIP_CONFIRMATIONS: "true" };
    const shell = run("/bin/sh", ["-euc", BEFORE + blocks.join("")], { cwd, env, maxBuffer: 1 << 24 });
    // The answer to a command that asks for the cluster's name.
    feed(shell.child, `${name}\n`);
    const withOutput = ({ message, stdout }: Error & { stdout: string }) =>
        Promise.reject(Object.assign(new Error(message + stdout), { stdout }));
    return (await shell.catch(withOutput)).stdout;
}

/** The command with which a message offers to keep the data of a destroyed stack. */
export function printedKeepStep(message: string): string {
    const [command] = /pulumi config set --plaintext confirmKeptVolumes \S+ && pulumi up/.exec(message) ?? [];
    if (command === undefined) {
        throw new Error(`no step keeps the data:\n${message}`);
    }
    return command;
}
