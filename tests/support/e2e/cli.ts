// Runs `etcd-cluster` as a user types it, with only the stack's kubeconfig.
import assert from "node:assert/strict";
import { spawn } from "child_process";
import { once } from "events";
import * as path from "path";

import type { Finding } from "../../../cli/diagnosis/finding";
import { CLI_BIN } from "../../../tools/cli/etcd-cluster";
import { collect, type Outcome } from "../../../tools/support/run";
import { waitFor } from "../shell/wait";
import type { EtcdStack } from "./stack";

/** Runs a command line that may start with `etcd-cluster`, `kubectl` or `pulumi`. */
export function shell(stack: EtcdStack, line: string, input?: string): Promise<Outcome> {
    const bin = stack.project ? path.join(stack.project, "node_modules/.bin") : CLI_BIN;
    const PATH = [bin, stack.environment.PATH].join(path.delimiter);
    return collect(["/bin/sh", "-c", line], {
        env: { ...stack.environment, PATH, PULUMI_SKIP_CONFIRMATIONS: "true" },
        cwd: stack.project,
        input,
    });
}

/** Returns the output of a command line that must exit with that code. It answers a confirmation. */
export async function exits(code: number, stack: EtcdStack, line: string): Promise<string> {
    const { status, stdout, stderr } = await shell(stack, line, `${stack.name}\n`);
    assert.equal(status, code, `${line}\n${stderr}${stdout}`);
    return stderr + stdout;
}

export const cli = (stack: EtcdStack, words: string, input?: string) =>
    shell(stack, `etcd-cluster -n ${stack.namespace} ${words}`, input);

/** Returns the output of a command that must succeed. */
export async function cliOk(stack: EtcdStack, words: string, input?: string): Promise<string> {
    const { status, stdout, stderr } = await cli(stack, words, input);
    assert.equal(status, 0, stdout + stderr);
    return stdout;
}

/** Kills the command together with the programs that it has started. */
export async function killedWhen(
    stack: EtcdStack,
    words: string,
    moment: () => Promise<unknown>,
    cwd?: string,
): Promise<void> {
    const options = { cwd, env: stack.environment, detached: true, stdio: "ignore" } as const;
    const child = spawn(`${CLI_BIN}/etcd-cluster`, ["-n", stack.namespace, ...words.split(" ")], options);
    await waitFor("the moment to kill", moment, { limit: 900 }).finally(() => process.kill(-child.pid!, "SIGKILL"));
    await once(child, "exit");
}

/** Waits until the doctor's first finding is `id`, or until there is none. */
export async function diagnosed(stack: EtcdStack, id: string | undefined): Promise<Finding> {
    let last: Outcome;
    const first = () => JSON.parse(last.stdout).findings[0];
    const matches = async () => ((last = await cli(stack, "doctor -o json")), first()?.id === id);
    await waitFor(`the diagnosis ${id}`, matches, {
        limit: 180,
        interval: 2000,
        report: () => last.stdout + last.stderr,
    });
    assert.equal(last!.status, id ? 4 : 0);
    return first();
}

/** Asserts the diagnosis, and that the doctor's command makes the cluster healthy, or leaves only the finding `remaining`. */
export async function repaired(stack: EtcdStack, id: string, input = stack.name, remaining?: string): Promise<void> {
    const { next } = await diagnosed(stack, id);
    const { status, stdout, stderr } = await shell(stack, next, `${input}\n`);
    assert.equal(status, 0, `${next}\n${stdout}${stderr}`);
    await diagnosed(stack, remaining);
}
