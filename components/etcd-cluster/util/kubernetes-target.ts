/**
 * Identifies the Kubernetes cluster that the provider's settings select. As with kubectl, the first file that defines a name
 * wins. It only reads files, so it needs no permissions on the cluster.
 */
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { createHash, X509Certificate } from "crypto";
import { isIPv6 } from "net";

import { attempt } from "./attempt";
import { isInline, type ProviderSettings } from "./kubeconfig";
import { parseYaml } from "./yaml";

export interface Target {
    /** The kubeconfig context. Undefined inside a pod. */
    context?: string;
    server: string;
    /** Stable for the lifetime of the cluster's CA; see `identify`. */
    id: string;
}

interface Cluster {
    server?: string;
    "certificate-authority"?: string;
    "certificate-authority-data"?: string;
}

interface Kubeconfig {
    "current-context"?: string;
    clusters?: { name: string; cluster: Cluster }[];
    contexts?: { name: string; context: { cluster?: string } }[];
    users?: { name: string; user: object }[];
}

const IN_CLUSTER_CA = "/var/run/secrets/kubernetes.io/serviceaccount/ca.crt";

/** Returns undefined if the settings select no cluster. The provider then reports what is missing. */
export function targetOf(settings: ProviderSettings, env: NodeJS.ProcessEnv = process.env): Target | undefined {
    const config = readKubeconfig(settings, env);
    if (!config) {
        return readInClusterTarget(env);
    }
    const context = settings.context ?? (config["current-context"] || undefined);
    const name = settings.cluster ?? config.contexts.find((each) => each.name === context)?.context.cluster;
    const cluster = config.clusters.find((each) => each.name === name)?.cluster;
    return cluster?.server === undefined ? undefined : { context, ...identify(cluster.server, readAuthority(cluster)) };
}

/** Merges the kubeconfig files, with the entries of earlier files first. Returns undefined if no file is readable. */
export function readKubeconfig(
    settings: ProviderSettings,
    env: NodeJS.ProcessEnv = process.env,
): Required<Kubeconfig> | undefined {
    const configs = readKubeconfigFiles(settings, env);
    if (configs.length === 0) {
        return undefined;
    }
    return {
        "current-context": configs.map((config) => config["current-context"]).find(Boolean) ?? "",
        clusters: configs.flatMap(({ clusters }) => clusters ?? []),
        contexts: configs.flatMap(({ contexts }) => contexts ?? []),
        users: configs.flatMap(({ users }) => users ?? []),
    };
}

/** The parsed kubeconfigs, with absolute paths. Unreadable files are skipped. */
function readKubeconfigFiles({ kubeconfig }: ProviderSettings, env: NodeJS.ProcessEnv): Kubeconfig[] {
    const given = kubeconfig ?? env.KUBECONFIG;
    if (given && isInline(given)) {
        return tryParse(() => given, process.cwd());
    }
    const files = given ? given.split(path.delimiter) : [defaultKubeconfig(env)];
    return files.flatMap((file) => tryParse(() => fs.readFileSync(file, "utf8"), path.dirname(file)));
}

/** On Windows, HOME may differ from the user's profile. kubectl then uses the first of the two that has a kubeconfig. */
function defaultKubeconfig({ HOME }: NodeJS.ProcessEnv): string {
    const inHome = path.join(HOME ?? os.homedir(), ".kube/config");
    return process.platform === "win32" && !fs.existsSync(inHome) ? path.join(os.homedir(), ".kube/config") : inHome;
}

/** Returns no kubeconfig if it is malformed or `read` throws, as for a missing file or a directory. */
function tryParse(read: () => string, directory: string): Kubeconfig[] {
    const config = attempt(() => parseYaml(read()) as Kubeconfig | null);
    config?.clusters?.forEach(({ cluster }) => resolvePaths(cluster, directory));
    config?.users?.forEach(({ user }) => resolvePaths(user, directory));
    return config ? [config] : [];
}

function resolvePaths(entry: object | null, directory: string): void {
    for (const [field, value] of Object.entries(entry ?? {})) {
        if (["certificate-authority", "client-certificate", "client-key"].includes(field) && Boolean(value)) {
            Object.assign(entry!, { [field]: path.resolve(directory, String(value)) });
        }
    }
}

function readAuthority(cluster: Cluster): string | undefined {
    const { "certificate-authority-data": data, "certificate-authority": file } = cluster;
    if (data) {
        return Buffer.from(data, "base64").toString();
    }
    return file && fs.existsSync(file) ? fs.readFileSync(file, "utf8") : undefined;
}

/** The cluster that this pod runs on, if any. A pod has no context that could be switched. */
function readInClusterTarget(env: NodeJS.ProcessEnv): Target | undefined {
    const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port = "443" } = env;
    return host && fs.existsSync(IN_CLUSTER_CA)
        ? identify(`https://${isIPv6(host) ? `[${host}]` : host}:${port}`, fs.readFileSync(IN_CLUSTER_CA, "utf8"))
        : undefined;
}

/**
 * Identifies a cluster by its CA, because one cluster can have many addresses (internal, external, tunneled). Clusters behind one
 * proxy share a CA and differ by URL path. Without a CA, the address is the ID.
 */
function identify(server: string, authority: string | undefined): { server: string; id: string } {
    // A kubeconfig may omit the scheme.
    const url = new URL(server.includes("://") ? server : `https://${server}`);
    const where = url.pathname.replace(/\/+$/, "");
    const id = authority === undefined ? `${url.host}${where}` : `ca:${fingerprint(authority)}${where}`;
    return { server, id };
}

/** Hashes a CA bundle, independent of the order and formatting of its certificates. */
function fingerprint(pem: string): string {
    const blocks = pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
    const certificates = blocks
        .map((block) => attempt(() => new X509Certificate(block).fingerprint256) ?? block)
        .sort();
    const text = certificates.length > 0 ? certificates.join() : pem.trim();
    return createHash("sha256").update(text).digest("hex").slice(0, 16);
}
