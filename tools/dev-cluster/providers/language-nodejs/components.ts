// Runs a component package. The SDK does the work (`@pulumi/pulumi/cmd/run-plugin`): it reads the component types,
// prints its port, and constructs components when another program requests them.
import { spawn, type ChildProcessByStdio } from "node:child_process";
import type { Readable } from "node:stream";
import { resolveFromProgram } from "./program";

/**
 * Starts the package in `folder`, with the calling program's directory `pwd` as its working directory. `env` holds
 * `NAME=value` entries; if it is empty, the process inherits the engine's environment.
 */
export function startComponents(
    folder: string,
    pwd: string,
    args: readonly string[],
    env: readonly string[],
): ChildProcessByStdio<null, Readable, Readable> {
    const sdk = resolveFromProgram(folder, "@pulumi/pulumi/cmd/run-plugin");
    return spawn(process.execPath, [sdk, folder, ...args], {
        cwd: pwd,
        env: env.length > 0 ? Object.fromEntries(env.map((each) => each.split(/=(.*)/s, 2))) : process.env,
        stdio: ["ignore", "pipe", "pipe"],
    });
}
