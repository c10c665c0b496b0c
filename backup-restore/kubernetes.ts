/** Requests to the API server, through the toolbox's kubectl. */
import { execFile } from "child_process";

import { errorMessage, formatSeconds, log, SECOND, variable } from "./support";

const TIMEOUT = 10 * SECOND;
const MAX_ANSWER_BYTES = 64 * 2 ** 20;

export function kubectl(args: string[], input = ""): Promise<string> {
    // kubectl exits before it needs a garbage collection, which would take a third of its CPU time.
    const options = {
        env: { ...process.env, GOGC: "off", GOMEMLIMIT: "64MiB" },
        timeout: TIMEOUT,
        maxBuffer: MAX_ANSWER_BYTES,
    };
    const all = [`--namespace=${variable("POD_NAMESPACE")}`, ...args];
    return new Promise((resolve, reject) => {
        const child = execFile("kubectl", all, options, (error, stdout, stderr) => {
            if (!error) {
                resolve(stdout);
            } else if (error.killed) {
                reject(new Error(`no answer from the API server within ${TIMEOUT / SECOND} s`));
            } else {
                reject(new Error(stderr.trim().split("\n").at(-1)!.slice(0, 300) || error.message));
            }
        });
        child.stdin!.on("error", () => {}).end(input);
    });
}

export const readField = (kind: string, name: string, field: string): Promise<string> =>
    kubectl(["get", kind, name, "-o", `jsonpath={${field}}`]);

export interface KubernetesObject {
    kind: string;
    metadata: Record<"name" | "uid" | "resourceVersion", string> & {
        generation?: number;
        deletionTimestamp?: string;
        labels?: Record<string, string>;
        annotations?: Record<string, string>;
    };
}

/** Reads two or more objects, each named `kind/name`, with one process. One that does not exist is undefined. */
export async function getObjects<T extends KubernetesObject[]>(names: string[]): Promise<Partial<T>> {
    const answer = await kubectl(["get", ...names, "--ignore-not-found", "-o", "json"]);
    const { items = [] } = JSON.parse(answer || "{}") as { items?: KubernetesObject[] };
    const byName = new Map(items.map((item) => [`${item.kind.toLowerCase()}/${item.metadata.name}`, item]));
    return names.map((name) => byName.get(name)) as Partial<T>;
}

export async function patch(kind: string, name: string, change: object): Promise<void> {
    await kubectl(["patch", kind, name, "--field-manager=etcd-pods", "--type=merge", "-p", JSON.stringify(change)]);
}

interface Event {
    type: "Normal" | "Warning";
    reason: string;
    message: string;
}

interface Subject {
    apiVersion: string;
    kind: string;
    name: string;
    uid: string;
}

/** Writes an event about this pod's Job. Pulumi's Kubernetes provider shows a Warning during `pulumi up`. */
export const emitJobEvent = (event: Event): Promise<void> =>
    inJob(async (job) => {
        const subject = { apiVersion: "batch/v1", kind: "Job", name: job, uid: variable("JOB_UID") };
        await writeEvent(`${variable("POD_NAME")}.${event.reason.toLowerCase()}`, subject, event);
    });

/** Writes the Job's result as an event about the StatefulSet. A later attempt of the Job replaces it. */
export const emitResult = (event: Event): Promise<void> =>
    inJob(async (job) => {
        const name = variable("SET_NAME");
        const uid = await readField("statefulset", name, ".metadata.uid");
        const subject = { apiVersion: "apps/v1", kind: "StatefulSet", name, uid };
        await writeEvent(`${job}.end`, subject, { ...event, message: `${event.message} (Job ${job})` });
    });

/** Only a Job has events. A failed write fails nothing, because a quota or a policy may refuse them. */
async function inJob(write: (job: string) => Promise<void>): Promise<void> {
    if (process.env.JOB_NAME) {
        await write(process.env.JOB_NAME).catch((error: unknown) => log(`cannot write event: ${errorMessage(error)}`));
    }
}

async function writeEvent(name: string, subject: Subject, event: Event): Promise<void> {
    const namespace = variable("POD_NAMESPACE");
    const now = formatSeconds(Date.now());
    const body = JSON.stringify({
        apiVersion: "v1",
        kind: "Event",
        metadata: { name, namespace },
        involvedObject: { ...subject, namespace },
        ...event,
        source: { component: "etcd-cluster" },
        firstTimestamp: now,
        lastTimestamp: now,
        count: 1,
    });
    const all = `/api/v1/namespaces/${namespace}/events`;
    await kubectl(["create", "--raw", all, "--filename=-"], body).catch(() =>
        kubectl(["replace", "--raw", `${all}/${name}`, "--filename=-"], body),
    );
}
