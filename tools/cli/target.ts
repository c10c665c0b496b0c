/**
 * Chooses the Kubernetes cluster, or target, for the stack that `npm run up` manages. Only --context selects a user's
 * cluster, because many users export KUBECONFIG for other work. Each target has its own state, so no stack sees another's
 * objects.
 */
import * as crypto from "crypto";
import * as fs from "fs";

import { readKubeconfig, targetOf as findCluster } from "../../components/etcd-cluster/util/kubernetes-target";
import { hasKindCluster } from "../dev-cluster/kind";
import { localClusterUnavailable } from "../dev-cluster/kubernetes";
import { cacheDirectory } from "../support/paths";
import { defaultKubeconfig } from "./kubeconfig";

export interface Choice {
    context?: string;
    kind?: boolean;
    yes?: boolean;
}

export interface Target {
    /** The Pulumi project of this target, with its state and passphrase. */
    directory: string;
    /** The user's cluster. Undefined for the built-in cluster and for kind. */
    own?: { context: string; server: string; kubeconfig: string };
    isKind?: boolean;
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

/** If only the kind cluster exists, no command needs `--kind` again. */
function localTarget({ kind }: Choice): Target {
    const directory = cacheDirectory("stacks", "kind");
    const isKind = kind || (hasKindCluster(directory) && !fs.existsSync(LOCAL.home)) || localClusterUnavailable();
    return isKind ? { directory, isKind: true } : { directory: cacheDirectory("stacks", "local") };
}

export function targetOf(choice: Choice): Target {
    refuseInsideLocalShell();
    if (choice.context === undefined) {
        return localTarget(choice);
    }
    const own = ownCluster(choice.context);
    const key = crypto.createHash("sha256").update(`${own.context}\n${own.server}`).digest("hex").slice(0, 12);
    return { directory: cacheDirectory("stacks", key), own };
}

/** On a user's cluster Pulumi asks for confirmation, unless --yes was given or there is no terminal. */
export function confirmation({ own }: Target, { yes }: Choice): string[] {
    return own && !yes && process.stdin.isTTY ? [] : ["--yes"];
}

/** Reads the chosen context and its server from the kubeconfig, as kubectl does. */
function ownCluster(context: string): { context: string; server: string; kubeconfig: string } {
    const kubeconfig = defaultKubeconfig();
    const config = readKubeconfig({ kubeconfig });
    if (!config) {
        throw new Error(`there is no readable kubeconfig at ${kubeconfig}`);
    }
    const cluster = findCluster({ kubeconfig, context });
    if (!cluster) {
        const known = config.contexts.map((each) => each.name);
        throw new Error(
            `${kubeconfig} has no usable context "${context}". Its contexts are: ${known.join(", ") || "none"}`,
        );
    }
    // The address is part of the name of the stack's directory, which has never included a final slash.
    return { context, server: cluster.server.replace(/\/$/, ""), kubeconfig };
}
