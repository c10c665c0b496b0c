/**
 * Chooses the Kubernetes cluster, or target, for the stack that `npm run up` manages. Only --context or an explicit
 * KUBECONFIG selects a user's cluster; a current context alone never does. Each target has its own state, so no stack
 * sees another's objects.
 */
import * as crypto from "crypto";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { KubeConfig } from "@kubernetes/client-node";

import { localClusterUnavailable } from "../dev-cluster/kubernetes";
import { cacheDirectory } from "../support/paths";

export interface Choice {
    context?: string;
    yes?: boolean;
}

export interface Target {
    /** Holds the state, the settings and the passphrase of this target's stack. */
    directory: string;
    /** The user's cluster. Undefined for the local cluster. */
    own?: { context: string; server: string; kubeconfig: string };
}

/** The local cluster that `npm run up` creates. */
export const LOCAL = { home: cacheDirectory("clusters", "dev") };

/** Set in the local cluster's shell, where KUBECONFIG is not the user's choice. */
export const INSIDE = "PULUMI_ETCD_INSIDE";

export function refuseInsideLocalShell(): void {
    if (process.env[INSIDE]) {
        throw new Error(
            "this is the shell of the local cluster. Use pulumi and kubectl here, or type `exit` first to use npm run …",
        );
    }
}

export const namesOwnCluster = ({ context }: Choice) => context !== undefined || Boolean(process.env.KUBECONFIG);

export const localTarget = (): Target => ({ directory: cacheDirectory("stacks", "local") });

export const defaultKubeconfig = () => process.env.KUBECONFIG || path.join(os.homedir(), ".kube/config");

export function targetOf({ context }: Choice): Target {
    refuseInsideLocalShell();
    if (!namesOwnCluster({ context })) {
        const reason = localClusterUnavailable();
        if (reason) {
            throw new Error(
                `the local cluster cannot run here: ${reason} To use your own cluster: npm run up -- --context NAME`,
            );
        }
        return localTarget();
    }
    const own = ownCluster(context);
    const key = crypto.createHash("sha256").update(`${own.context}\n${own.server}`).digest("hex").slice(0, 12);
    return { directory: cacheDirectory("stacks", key), own };
}

/** On a user's cluster Pulumi asks for confirmation, unless --yes was given or there is no terminal. */
export function confirmation({ own }: Target, { yes }: Choice): string[] {
    return own && !yes && process.stdin.isTTY ? [] : ["--yes"];
}

/**
 * The KUBECONFIG for everything that runs against a user's cluster. The first file takes precedence, and it only
 * selects the chosen context. So kubectl in `npm run shell` uses that context too, and `kubectl config use-context`
 * there does not change the user's own file.
 */
export function kubeconfigOf(directory: string, { context, kubeconfig }: NonNullable<Target["own"]>): string {
    fs.mkdirSync(directory, { recursive: true, mode: 0o700 });
    const file = path.join(directory, "context.yaml");
    // JSON is valid YAML, and it quotes any name correctly.
    fs.writeFileSync(file, JSON.stringify({ apiVersion: "v1", kind: "Config", "current-context": context }));
    return [file, kubeconfig].join(path.delimiter);
}

/** Reads the chosen context and its server from the kubeconfig, as kubectl does. */
function ownCluster(context: string | undefined): { context: string; server: string; kubeconfig: string } {
    const kubeconfig = defaultKubeconfig();
    const missing = kubeconfig.split(path.delimiter).filter((file) => file && !fs.existsSync(file));
    if (missing.length > 0) {
        throw new Error(`there is no kubeconfig at ${missing.join(", ")}`);
    }
    const config = new KubeConfig();
    // As in kubectl, the first file that sets a current context wins.
    config.loadFromDefault(undefined, true);
    const name = context ?? config.getCurrentContext();
    const cluster = config.getCluster(config.getContextObject(name)?.cluster ?? "");
    if (!cluster) {
        const known = config.getContexts().map((each) => each.name);
        throw new Error(
            `${kubeconfig} has no usable context "${name}". Its contexts are: ${known.join(", ") || "none"}`,
        );
    }
    return { context: name, server: cluster.server, kubeconfig };
}
