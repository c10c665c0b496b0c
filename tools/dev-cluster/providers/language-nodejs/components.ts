// A package of components is the SDK's own business as well (`@pulumi/pulumi/cmd/run-plugin`): it reads their types, says its port, and makes
// them when another program asks.
import { spawn, type ChildProcessByStdio } from "node:child_process";
import type { Readable } from "node:stream";
import { resolveFromProgram } from "./program";

/** Starts the components of that folder, in the folder `pwd` of the program that uses them. `env` as `NAME=value`; empty: that of the engine. */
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
