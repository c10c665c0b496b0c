/** Creates a Job from the backup CronJob and shows its progress. */
import type { V1ContainerStatus, V1Job, V1Pod } from "@kubernetes/client-node";

import { poll } from "../../../components/etcd-cluster/for-cli";
import { NOT_SCHEDULED } from "../../backups/results";
import type { Cluster } from "../../cluster/cluster";
import { containerStatuses, pollJob } from "../../cluster/pods";
import { workEndCondition } from "../../cluster/view";
import { formatAge, log, logOnce } from "../../terminal/output";
import { awaitNewVolume } from "./new-volume";

/** Descriptions of the steps. Containers that only copy tools are reported only if they fail. */
const STEPS: Record<string, string> = {
    save: "takes a snapshot from a follower",
    copy: "uploads it, and reads it back",
    verify: "restores the downloaded copy and compares it with the members",
    publish: "writes the manifest, and deletes expired backups",
};

/** How long the command follows the Job. The Job itself may wait for a node until the next scheduled run. */
const TIMEOUT_MS = 3_600_000;

interface Outcome {
    job: string;
    /** The name that `restore backup:NAME` takes. */
    backup?: string;
    failure?: string;
}

export async function runBackup(cluster: Cluster): Promise<Outcome> {
    await awaitNewVolume(cluster);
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
    log(`- Job ${job} is taking a backup. Ctrl-C does not stop the Job.`);
    return { job, ...(await follow(cluster, job)) };
}

/** Shows the Job's progress until it finishes. */
async function follow(cluster: Cluster, name: string): Promise<Omit<Outcome, "job">> {
    const report = logOnce();
    let backup: string | undefined;
    const end = await poll({ limitMs: TIMEOUT_MS }, async () => {
        // Read the Job first: once it has finished, the status of its pods is final. The API server may be briefly unavailable.
        const job = await cluster.get<V1Job>("job", name).catch((): V1Job => ({}));
        if (!job) {
            return { type: "Failed", message: `Job ${name} was deleted before it finished` };
        }
        const { pods = [], obstacle } = await pollJob(cluster, name);
        [...describeBackupProgress(pods), ...(obstacle ? [`waiting: ${obstacle}`] : [])].forEach(report);
        backup ??= findPublished(pods);
        return workEndCondition(job, pods);
    });
    if (!end) {
        return { failure: `Job ${name} has not finished within an hour` };
    }
    return end.type === "Complete" ? { backup } : { failure: end.message ?? "the Job failed" };
}

/** The last step ends with the backup's path. The results ConfigMap may name a later backup by now. */
function findPublished(pods: V1Pod[]): string | undefined {
    const messages = pods.flatMap(containerStatuses).map(({ state }) => state?.terminated?.message ?? "");
    return messages.flatMap((message) => /^proven: .*\/(\S+)$/m.exec(message)?.[1] ?? []).at(-1);
}

/** One line per event, for pods in the order of their creation. A line never changes once it has appeared. */
export const describeBackupProgress = (pods: V1Pod[]): string[] =>
    pods.flatMap((pod, index) =>
        containerStatuses(pod)
            .flatMap(describeContainer)
            .map((line) => (index === 0 ? line : `attempt ${index + 1}: ${line}`)),
    );

function describeContainer({ name, state }: V1ContainerStatus): string[] {
    const { running, terminated } = state ?? {};
    const step = STEPS[name];
    const started = step && (running || terminated) ? [`${name}: ${step}`] : [];
    if (!terminated) {
        return started;
    }
    const { exitCode, startedAt, finishedAt, message = "" } = terminated;
    const took = formatAge((+new Date(finishedAt!) - +new Date(startedAt!)) / 1000);
    const output = message.trim();
    if (exitCode !== 0) {
        return [...started, `${name} FAILED after ${took}: ${output || `exit code ${exitCode}`}`];
    }
    return step ? [...started, `${name}: ${took}${output ? `; ${output}` : ""}`] : [];
}
