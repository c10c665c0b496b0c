// Runs the commands of package.json as a user would. They get their own cache, which shares the test run's tools.
import { execFile } from "child_process";
import * as fs from "fs";
import * as path from "path";
import { promisify } from "util";

import { cacheDirectory, CHECKOUT } from "../../tools/support/paths";

const run = promisify(execFile);

/** The cache directory that the commands use. */
export const cache = path.join(process.env.TEST_WORK ?? "/nowhere", "cache");

export const env: NodeJS.ProcessEnv = { ...process.env, PULUMI_ETCD_CACHE: cache, SHELL: "/bin/sh" };
// On a busy machine, etcdctl's default of two seconds can be too short to connect.
env.ETCDCTL_DIAL_TIMEOUT = "20s";
// `TEST_IPV6=yes` runs the same commands on an IPv6-only cluster.
if (process.env.TEST_IPV6 === "yes") {
    env.LOCAL_CLUSTER_IPV6 = "yes";
}
// Remove the variables that the test runner sets and a user would not have.
Object.keys(env)
    .filter((name) => name.startsWith("PULUMI_") && name !== "PULUMI_ETCD_CACHE")
    .concat("KUBECONFIG", "CI")
    .forEach((name) => delete env[name]);

/** The arguments of `node` for a command. */
export const command = (...args: string[]) => ["tools/main.mjs", ...args];

/** Runs a command with these changes to the environment. Rejects if it fails. */
export const runWith = (changes: NodeJS.ProcessEnv, ...args: string[]) =>
    run("node", command(...args), { cwd: CHECKOUT, env: { ...env, ...changes }, maxBuffer: 1 << 26 });

/** Runs a command and returns its standard output. */
export const npm = async (...args: string[]) => (await runWith({}, ...args)).stdout;

export function createCache(): void {
    fs.mkdirSync(cache, { recursive: true });
    for (const shared of ["tools", "unreachable", "pulumi-home"]) {
        const [from, to] = [cacheDirectory(shared), path.join(cache, shared)];
        if (fs.existsSync(from) && !fs.existsSync(to)) {
            fs.symlinkSync(from, to);
        }
    }
}
