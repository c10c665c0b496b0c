/** Reads Secrets of several namespaces with one run of kubectl, and tells a missing Secret from an unreadable one. */
import type { V1Secret } from "@kubernetes/client-node";

import { attempt } from "../../../components/etcd-cluster/for-cli";
import type { Cluster } from "../../cluster/cluster";
import { extractError } from "../../cluster/kubectl";
import { printable } from "../../terminal/output";

export interface Secrets {
    found: V1Secret[];
    /** The names of the Secrets that the API server reported as not found. */
    missing: string[];
    /** The first other error, such as a missing permission. */
    problem?: string;
}

const NOT_FOUND = /^Error from server \(NotFound\): secrets "(.+)" not found$/;

export async function readSecrets(cluster: Cluster, wanted: { name: string; namespace: string }[]): Promise<Secrets> {
    if (wanted.length === 0) {
        return { found: [], missing: [] };
    }
    const items = wanted.map((metadata) => ({ apiVersion: "v1", kind: "Secret", metadata }));
    // An empty --namespace lets each item name its own. kubectl prints what it could read, even if it then fails.
    const { stdout, stderr } = await cluster.kubectl.run(["get", "--filename=-", "--namespace=", "--output=json"], {
        input: JSON.stringify({ apiVersion: "v1", kind: "List", items }),
    });
    const printed = attempt(() => JSON.parse(stdout) as V1Secret & { items?: V1Secret[] });
    const found = printed ? (printed.items ?? [printed]) : [];
    const errors = extractError(stderr).split("\n");
    const missing = errors.flatMap((line) => NOT_FOUND.exec(line)?.[1] ?? []);
    if (found.length + missing.length === wanted.length) {
        return { found, missing };
    }
    const error = errors.find((line) => line && !NOT_FOUND.test(line) && !line.startsWith("Warning:"));
    return { found, missing, problem: printable(error ?? "kubectl printed no Secret") };
}

export function valueOf({ data }: V1Secret, key: string): string | undefined {
    return data?.[key] === undefined ? undefined : Buffer.from(data[key], "base64").toString();
}
