/**
 * `npm run shell`: runs the user's shell with pulumi and kubectl set up for the stack. A single argument is a command line for that
 * shell. Several arguments are a program and its arguments.
 */
import * as path from "path";

import { CHECKOUT } from "../support/paths";
import { say } from "../support/progress";
import { show } from "../support/run";
import { find } from "../toolchain/packages";
import { withConnection, type StackChoice } from "./connection";
import { CLI_BIN } from "./etcd-cluster";

/** The option that skips a shell's startup files. Those could point KUBECONFIG, PATH or an alias at another cluster. */
const NO_STARTUP_FILES: Record<string, string> = { bash: "--norc", zsh: "--no-rcs", fish: "--no-config" };

/** Without its startup files, bash would cut the user's history file to its default size. */
const PLAIN_SHELL = { ENV: undefined, BASH_ENV: undefined, PROMPT_COMMAND: undefined, HISTFILE: "", PS1: "(etcd) $ " };

export function shell(choice: StackChoice, command: string[]): Promise<number> {
    return withConnection(choice, async (connection) => {
        const { enter, env } = await connection.shell();
        env.PATH = [env.PATH, CLI_BIN].join(path.delimiter);
        if (command.length === 0) {
            const programs = ["pulumi", "kubectl", "etcd-cluster", "etcdctl"].filter((program) =>
                find(program, env.PATH),
            );
            say(`- on PATH in this shell: ${programs.join(", ")}. Type \`exit\` to leave.`);
            // Only the built-in cluster has to be entered, and it has its own network namespace.
            if (enter.length > 0) {
                say("- this shell has no outside network: run `npm install` and other downloads in another terminal");
            }
            if (env.PULUMI_STACK) {
                say(`- PULUMI_STACK is ${env.PULUMI_STACK} in this shell and overrides \`pulumi stack select\``);
            }
        }
        return show([...enter, ...argvOf(command)], { cwd: CHECKOUT, env: { ...env, ...PLAIN_SHELL } });
    });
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
