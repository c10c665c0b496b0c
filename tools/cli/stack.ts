/**
 * The stack `dev` that `npm run up` manages on one target. It has a local file backend, a generated passphrase, and its
 * own copy of Pulumi.dev.yaml.
 */
import * as crypto from "crypto";
import * as fs from "fs";
import * as path from "path";

import { parse } from "yaml";

import { identityOf } from "../support/process-identity";
import { must, show } from "../support/run";
import { cacheDirectory, CHECKOUT } from "../support/paths";
import { find, pathWith } from "../toolchain/packages";
import { pulumiEnvironment } from "../toolchain/pulumi";
import { kubectlOf, type Kubectl } from "./kubectl";
import { linkProject } from "./project";
import type { Target } from "./target";

export const STACK = "dev";

export interface Stack {
    directory: string;
    env: NodeJS.ProcessEnv;
    /** Always true on the local cluster. On a user's cluster, kubectl must be on the user's PATH. */
    hasKubectl: boolean;
    kubectl: Kubectl;
    /** Runs `pulumi` in the trial's project, attached to the terminal. */
    pulumi(...args: string[]): Promise<number>;
    /** Runs `pulumi` and returns its standard output. */
    read(...args: string[]): Promise<string>;
    exists(): boolean;
}

/** Opens the target's stack. Programs run behind the command prefix `enter`, with `programs` on PATH. */
export async function openStack(
    { directory, own }: Target,
    kubeconfig: string,
    enter: string[],
    programs: string[],
): Promise<Stack> {
    fs.mkdirSync(directory, { recursive: true, mode: 0o700 });
    linkProject(directory);
    const settings = path.join(directory, `Pulumi.${STACK}.yaml`);
    if (!fs.existsSync(settings)) {
        fs.copyFileSync(path.join(CHECKOUT, `Pulumi.${STACK}.yaml`), settings);
    }
    const base = await pulumiEnvironment(path.join(directory, "state"), passphrase(directory), {
        officialOnly: own !== undefined,
    });
    const env = {
        ...base,
        PATH: pathWith(programs, base.PATH),
        KUBECONFIG: kubeconfig,
        // The stand-in Kubernetes provider refuses any other cluster.
        PULUMI_ETCD_TRIAL_KUBECONFIG: kubeconfig,
        PULUMI_STACK: STACK,
        PULUMI_OPTION_CONFIG_FILE: undefined,
        // A separate Pulumi home leaves the user's own selected stack unchanged.
        PULUMI_HOME: cacheDirectory("pulumi-home"),
    };
    const argv = (args: string[]) => [...enter, "pulumi", ...args];
    return {
        directory,
        env,
        pulumi: (...args) => show(argv(args), { cwd: directory, env, onStart: (pid) => recordEngine(directory, pid) }),
        read: (...args) => must(argv(args), { cwd: directory, env }),
        hasKubectl: find("kubectl", env.PATH) !== undefined,
        kubectl: kubectlOf(enter, env),
        exists: () => stackExists(directory),
    };
}

export const stackExists = (directory: string) =>
    fs.existsSync(path.join(directory, `state/.pulumi/stacks/${project()}/${STACK}.json`));

/** Read from Pulumi.yaml, because a fork may rename the project. */
const project = () => (parse(fs.readFileSync(path.join(CHECKOUT, "Pulumi.yaml"), "utf8")) as { name: string }).name;

/** Records the process of the running Pulumi engine, so that the next run can check whether it is still alive. */
export const engineFile = (directory: string) => path.join(directory, "engine");

function recordEngine(directory: string, pid: number): void {
    fs.writeFileSync(engineFile(directory), identityOf(pid));
}

/** The file with the passphrase of this target's secrets. The passphrase is generated on first use. */
function passphrase(directory: string): string {
    const file = path.join(directory, "passphrase");
    if (!fs.existsSync(file)) {
        const draft = `${file}.${process.pid}`;
        fs.writeFileSync(draft, crypto.randomBytes(32).toString("base64url"), { mode: 0o600 });
        fs.renameSync(draft, file);
    }
    return file;
}
