/**
 * A kind cluster, for machines on which the built-in one cannot run. A directory holds its random name and its kubeconfig,
 * so the user's other clusters and kubeconfig are never touched.
 */
import { randomBytes } from "crypto";
import * as fs from "fs";
import * as path from "path";

import { step } from "../support/progress";
import { collect, must, type RunOptions } from "../support/run";
import { waitFor } from "../support/wait";
import { resolveTools } from "../toolchain";
import { findEngine } from "./container-engine";

export interface KindCluster {
    context: string;
    kubeconfig: string;
    kubectl: string;
}

interface Identity {
    name: string;
    engine: string;
}

/** From 1.35 on, the kubelet refuses cgroup v1, which older hosts and WSL still have. */
const CONFIG = {
    apiVersion: "kind.x-k8s.io/v1alpha4",
    kind: "Cluster",
    kubeadmConfigPatches: [JSON.stringify({ kind: "KubeletConfiguration", failCgroupV1: false })],
};

const identityFile = (directory: string): string => path.join(directory, "kind.json");
const kubeconfigFile = (directory: string): string => path.join(directory, "kubeconfig");

export const hasKindCluster = (directory: string): boolean => fs.existsSync(identityFile(directory));

/**
 * Creates the cluster unless it exists. The name is recorded first and the kubeconfig last, so a killed run can be repeated.
 * `alternative` tells a user without an engine what else to do.
 */
export async function createKindCluster(directory: string, alternative: string): Promise<void> {
    if (fs.existsSync(kubeconfigFile(directory))) {
        return;
    }
    await deleteKindCluster(directory);
    const { KIND_EXPERIMENTAL_PROVIDER: preferred, KIND_IMAGE: image } = process.env;
    const engines = preferred ? [preferred] : ["docker", "podman"];
    const engine = await findEngine(engines, alternative);
    await resolveTools(["kind", "kubectl"]);
    const identity = { name: `etcd-${randomBytes(4).toString("hex")}`, engine };
    fs.writeFileSync(`${identityFile(directory)}.new`, JSON.stringify(identity));
    fs.renameSync(`${identityFile(directory)}.new`, identityFile(directory));
    const draft = `${kubeconfigFile(directory)}.new`;
    const options = ["--kubeconfig", draft, "--config=-", "--wait=5m", ...(image ? ["--image", image] : [])];
    await step(`creating the kind cluster ${identity.name} with ${engine}`, (report) =>
        runKind(identity, ["create", "cluster", ...options], {
            input: JSON.stringify(CONFIG),
            onLine: (line) => report(line.trim()),
        }),
    );
    fs.renameSync(draft, kubeconfigFile(directory));
}

/** Also starts the node, which may be stopped after a reboot. `startOver` is the command that replaces a broken cluster. */
export async function openKindCluster(directory: string, startOver: string): Promise<KindCluster> {
    const kubeconfig = kubeconfigFile(directory);
    if (!fs.existsSync(kubeconfig)) {
        throw new Error("the kind cluster is not ready. Run `npm run up -- --kind` to create it.");
    }
    const { name, engine } = await readIdentity(directory);
    const kubectl = (await resolveTools(["kubectl"])).kubectl!;
    const ready = [kubectl, "--kubeconfig", kubeconfig, "get", "--raw=/readyz", "--request-timeout=5s"];
    const node = `${name}-control-plane`;
    try {
        await must([engine, "start", node]);
        await waitFor("the API server", async () => (await collect(ready)).status === 0);
    } catch (error) {
        throw new Error(
            `the kind cluster ${name} does not run: ${(error as Error).message}\nTo start over with a new cluster: ${startOver}`,
        );
    }
    return { context: `kind-${name}`, kubeconfig, kubectl };
}

export async function deleteKindCluster(directory: string): Promise<void> {
    if (hasKindCluster(directory)) {
        await runKind(await readIdentity(directory), ["delete", "cluster", "--kubeconfig", kubeconfigFile(directory)]);
        fs.rmSync(kubeconfigFile(directory), { force: true });
        fs.rmSync(identityFile(directory));
    }
}

/** Throws if the cluster's engine does not answer. */
async function readIdentity(directory: string): Promise<Identity> {
    const identity = JSON.parse(fs.readFileSync(identityFile(directory), "utf8")) as Identity;
    await findEngine([identity.engine], `If you have removed ${identity.engine} for good, delete ${directory}.`);
    return identity;
}

async function runKind({ name, engine }: Identity, args: string[], options?: RunOptions): Promise<void> {
    const { kind } = await resolveTools(["kind"]);
    const env = { ...process.env, KIND_EXPERIMENTAL_PROVIDER: engine };
    await must([kind!, ...args, "--name", name], { ...options, env });
}
