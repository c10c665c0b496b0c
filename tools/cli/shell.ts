/**
 * `npm run shell`: runs the user's shell with pulumi and kubectl set up for the stack. A single argument is a command line for that
 * shell. Several arguments are a program and its arguments.
 */
import * as path from "path";

import { connectAndVerify } from "../../cli/stack/connect";
import { locateInState } from "../../cli/stack/location";
import { chooseAccess } from "../../cli/stack/provider";
import { Stack } from "../../cli/stack/stack";
import { CHECKOUT } from "../support/paths";
import { say } from "../support/progress";
import { show } from "../support/run";
import { withTemporaryDirectory } from "../support/temporary";
import { find } from "../toolchain/packages";
import { chooseStack, type StackChoice } from "./choose-stack";
import { CLI_BIN } from "./etcd-cluster";
import { kubeconfigFor } from "./kubeconfig";
import type { Session } from "./session";
import { STACK } from "./stack";
import { INSIDE } from "./target";

/** The option that skips a shell's startup files. Those could point KUBECONFIG, PATH or an alias at another cluster. */
const NO_STARTUP_FILES: Record<string, string> = { bash: "--norc", zsh: "--no-rcs", fish: "--no-config" };

/** Without its startup files, bash would cut the user's history file to its default size. */
const PLAIN_SHELL = { ENV: undefined, BASH_ENV: undefined, PROMPT_COMMAND: undefined, HISTFILE: "", PS1: "(etcd) $ " };

interface Place {
    /** The command prefix that reaches the cluster's addresses. */
    enter: string[];
    cwd: string;
    env: NodeJS.ProcessEnv;
}

export async function shell(choice: StackChoice, command: string[]): Promise<number> {
    const chosen = await chooseStack(choice);
    if (chosen instanceof Stack) {
        return withTemporaryDirectory(async (directory) =>
            runShell(await enterOwnStack(chosen, choice, directory), command),
        );
    }
    return runShell(await enterTrial(chosen), command);
}

/** Selects the stack instead of pinning it, so that `pulumi stack init` and `select` work as usual. */
async function enterTrial({ stack, enter, target }: Session): Promise<Place> {
    if (stack.exists()) {
        await stack.read("stack", "select", STACK);
    }
    const env = { ...stack.env, PULUMI_STACK: undefined, [INSIDE]: target.own ? undefined : "yes" };
    return { enter, cwd: stack.directory, env };
}

/** Uses only the user's own programs, and changes neither their kubeconfig nor their selected stack. */
async function enterOwnStack(stack: Stack, choice: StackChoice, directory: string): Promise<Place> {
    const location = await locateInState(stack, await stack.readState(), choice);
    const { context } = await connectAndVerify(location, choice);
    const KUBECONFIG = kubeconfigFor({ ...chooseAccess(location, choice), context }, directory);
    const env = { ...process.env, KUBECONFIG, PULUMI_STACK: choice.stack ?? process.env.PULUMI_STACK };
    return { enter: [], cwd: CHECKOUT, env };
}

function runShell({ enter, cwd, env }: Place, command: string[]): Promise<number> {
    const PATH = [env.PATH, CLI_BIN].join(path.delimiter);
    if (command.length === 0) {
        const programs = ["pulumi", "kubectl", "etcd-cluster", "etcdctl"].filter((program) => find(program, PATH));
        say(`- this shell starts in the Pulumi project ${cwd}`);
        say(`- on PATH in this shell: ${programs.join(", ")}. Type \`exit\` to leave.`);
        // Only the built-in cluster has to be entered, and it has its own network namespace.
        if (enter.length > 0) {
            say("- this shell has no outside network: run `npm install` and other downloads in another terminal");
        }
        if (env.PULUMI_STACK) {
            say(`- PULUMI_STACK is ${env.PULUMI_STACK} in this shell and overrides \`pulumi stack select\``);
        }
    }
    return show([...enter, ...argvOf(command)], { cwd, env: { ...env, ...PLAIN_SHELL, PATH } });
}

/** Separate arguments are passed on unchanged. Joined into one command line, a shell would split them again. */
function argvOf(command: string[]): string[] {
    const option = NO_STARTUP_FILES[path.basename(process.env.SHELL ?? "")];
    const program = option ? [process.env.SHELL!, option] : ["/bin/sh"];
    if (command.length === 0) {
        return program;
    }
    return command.length === 1 ? [...program, "-c", ...command] : ["/bin/sh", "-c", 'exec "$@"', "sh", ...command];
}
