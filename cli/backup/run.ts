/** Creates a Job from the backup CronJob and shows its progress. */
import { setTimeout as sleep } from "timers/promises";

import type { V1Job } from "@kubernetes/client-node";

import type { Cluster } from "../cluster/cluster";
import { endOf } from "../cluster/view";
import { ageOf, say, sayOnce } from "../support/output";
import { NOT_SCHEDULED } from "./results";

interface State {
    waiting?: { reason?: string; message?: string };
    running?: { startedAt: string };
    terminated?: { exitCode: number; startedAt: string; finishedAt: string; message?: string };
}

interface ContainerStatus {
    name: string;
    state?: State;
}

export interface PodOfBackup {
    metadata: { name: string; creationTimestamp: string };
    status: { initContainerStatuses?: ContainerStatus[]; containerStatuses?: ContainerStatus[] };
}

/** Descriptions of the steps. Containers that only copy tools are reported only if they fail or wait. */
const STEPS: Record<string, string> = {
    save: "takes a snapshot from a follower",
    copy: "uploads it, and reads it back",
    verify: "restores the downloaded copy and compares it with the members",
    publish: "writes the manifest, and deletes expired backups",
};

export async function runBackup(cluster: Cluster): Promise<{ job: string; failure?: string }> {
    const cronJob = cluster.names.backup;
    const job = `${cronJob}-${Date.now().toString(36)}`;
    const created = await cluster.kubectl.run(["create", "job", job, `--from=cronjob/${cronJob}`]);
    if (created.status !== 0) {
        if (!/NotFound|not found/.test(created.stderr)) {
            throw new Error(created.stderr.trim());
        }
        // The results ConfigMap has the CronJob's name, and exists as soon as backups are enabled.
        const results = await cluster.kubectl.run(["get", "configmap", cronJob]);
        const hint =
            results.status === 0
                ? `backups are ${NOT_SCHEDULED}`
                : "backups are not enabled for this cluster. See docs/backups.md, 'Enable backups'";
        throw new Error(`${hint}. ${created.stderr.trim()}`);
    }
    say(`- Job ${job} is taking a backup. Ctrl-C does not stop the Job.`);
    return { job, failure: await follow(cluster, job) };
}

/** Shows the Job's progress until it finishes. Returns why it failed, if it did. */
async function follow({ kubectl }: Cluster, name: string): Promise<string | undefined> {
    const read = async <T>(...args: string[]): Promise<T | undefined> => {
        const { status, stdout, stderr } = await kubectl.run(["get", ...args, "--output", "json"]);
        if (/\((NotFound|Forbidden|Unauthorized)\)/.test(stderr)) {
            throw new Error(`cannot read the status of Job ${name}: ${stderr.trim()}`);
        }
        // The API server may be briefly unavailable while the Job continues.
        return status === 0 ? (JSON.parse(stdout) as T) : undefined;
    };
    const report = sayOnce();
    for (; ; await sleep(1000)) {
        // Read the Job first: once it has finished, the status of its pods is final.
        const end = endOf(await read<V1Job>("job", name));
        const pods = await read<{ items: PodOfBackup[] }>("pods", `--selector=job-name=${name}`);
        progressOf(pods?.items ?? []).forEach(report);
        if (end) {
            return end.type === "Complete" ? undefined : (end.message ?? "the Job failed");
        }
    }
}

/** One line per event, in order. A line never changes once it has appeared. */
export function progressOf(pods: PodOfBackup[]): string[] {
    const inOrder = [...pods].sort((a, b) => (a.metadata.creationTimestamp < b.metadata.creationTimestamp ? -1 : 1));
    return inOrder.flatMap(({ status }, index) => {
        const prefix = index === 0 ? "" : `attempt ${index + 1}: `;
        const all = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])];
        return all.flatMap((each) => linesOf(each)).map((line) => prefix + line);
    });
}

function linesOf({ name, state }: ContainerStatus): string[] {
    const { waiting, running, terminated } = state ?? {};
    const step = STEPS[name];
    const started = step && (running || terminated) ? [`${name}: ${step}`] : [];
    // "PodInitializing" has no message. It only means that an earlier container is still running.
    const blocked = waiting?.message ? [`${name} is waiting: ${waiting.reason}: ${waiting.message}`] : [];
    if (!terminated) {
        return [...started, ...blocked];
    }
    const { exitCode, startedAt, finishedAt, message = "" } = terminated;
    const took = ageOf((Date.parse(finishedAt) - Date.parse(startedAt)) / 1000);
    const output = message.trim();
    if (exitCode !== 0) {
        return [...started, `${name} FAILED after ${took}: ${output || `exit code ${exitCode}`}`];
    }
    return step ? [...started, `${name}: ${took}${output ? `; ${output}` : ""}`] : [];
}
