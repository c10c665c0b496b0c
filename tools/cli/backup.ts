/** `npm run backup`: creates a Job from the backup CronJob and shows its progress. */
import { namesOf } from "../../components/etcd-cluster/names";
import { duration, say } from "../support/progress";
import { notScheduled } from "./backup-results";
import { withConnection, type Connection, type StackChoice } from "./connection";
import type { Kubectl } from "./kubectl";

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

interface Job {
    status?: { conditions?: { type: string; status: string; message?: string }[] };
}

/** Descriptions of the steps. Containers that only copy tools are reported only if they fail or wait. */
const STEPS: Record<string, string> = {
    save: "takes a snapshot from a follower",
    copy: "uploads it, and reads it back",
    verify: "restores the downloaded copy and compares it with the members",
    publish: "writes the manifest, and deletes expired backups",
};

export const backup = (choice: StackChoice): Promise<number> => withConnection(choice, runBackup);

export async function runBackup({
    kubectl,
    cluster,
    upCommand,
}: Pick<Connection, "kubectl" | "cluster" | "upCommand">): Promise<number> {
    const { statefulSet, namespace } = await cluster();
    const { backup: cronJob } = namesOf(statefulSet);
    const name = `${cronJob}-${Date.now().toString(36)}`;
    const created = await kubectl("--namespace", namespace, "create", "job", name, `--from=cronjob/${cronJob}`);
    if (created.status !== 0) {
        if (!/NotFound|not found/.test(created.stderr)) {
            throw new Error(created.stderr.trim());
        }
        // The results ConfigMap has the CronJob's name, and exists as soon as backups are enabled.
        const results = await kubectl("--namespace", namespace, "get", "configmap", cronJob);
        const hint =
            results.status === 0
                ? `backups are ${notScheduled(upCommand)}`
                : "backups are not enabled for this cluster. See docs/backups.md, 'Enable backups'";
        throw new Error(`${hint}. ${created.stderr.trim()}`);
    }
    say(`- Job ${name} is taking a backup. Ctrl-C does not stop the Job.`);
    return follow(kubectl, namespace, name);
}

/** Shows the Job's progress until it finishes. Returns the exit code. */
async function follow(kubectl: Kubectl, namespace: string, name: string): Promise<number> {
    const read = async <T>(...args: string[]): Promise<T | undefined> => {
        const { status, stdout, stderr } = await kubectl(
            ...["--namespace", namespace, "get", ...args, "--output", "json"],
        );
        if (/\((NotFound|Forbidden|Unauthorized)\)/.test(stderr)) {
            throw new Error(`cannot read the status of Job ${name}: ${stderr.trim()}`);
        }
        // The API server may be briefly unavailable while the Job continues.
        return status === 0 ? (JSON.parse(stdout) as T) : undefined;
    };
    const shown = new Set<string>();
    for (;;) {
        // Read the Job first: once it has finished, the status of its pods is final.
        const job = await read<Job>("job", name);
        const pods = await read<{ items: PodOfBackup[] }>("pods", `--selector=job-name=${name}`);
        for (const line of progressOf(pods?.items ?? []).filter((each) => !shown.has(each))) {
            shown.add(line);
            say(`  ${line}`);
        }
        const end = job?.status?.conditions?.find(
            ({ type, status }) => status === "True" && (type === "Complete" || type === "Failed"),
        );
        if (end) {
            say(
                end.type === "Complete"
                    ? "- done"
                    : `- failed: ${end.message}. The etcd cluster was not changed. See docs/backups.md, 'When a backup fails'.`,
            );
            return end.type === "Complete" ? 0 : 1;
        }
        await new Promise((resolve) => setTimeout(resolve, 1000));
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
    const took = duration(Date.parse(finishedAt) - Date.parse(startedAt));
    const output = message.trim();
    if (exitCode !== 0) {
        return [...started, `${name} FAILED after ${took}: ${output || `exit code ${exitCode}`}`];
    }
    return step ? [...started, `${name}: ${took}${output ? `; ${output}` : ""}`] : [];
}
