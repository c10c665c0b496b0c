/** Protection that something outside the stack has removed or stopped. */
import type { KubernetesObject, V1Job } from "@kubernetes/client-node";

import {
    describeSidecar,
    REFRESHING_UPDATE,
    remainingSidecar,
    SIDECAR_ADVICE,
} from "../../components/etcd-cluster/for-cli";
import type { Cluster } from "../cluster/cluster";
import { findObject, podsOfJob, rolloutState, type View } from "../cluster/view";
import { SAFE, type Found } from "./finding";

/** Some sidecars end by themselves. */
const SIDECAR_PATIENCE_MS = 60_000;

export const readProtection = (cluster: Cluster): Promise<KubernetesObject[] | undefined> =>
    cluster.list<KubernetesObject>("networkpolicies,poddisruptionbudgets").catch(() => undefined);

export function missingProtection(view: View): Found {
    const { protection, cluster } = view;
    const missing = [
        ["NetworkPolicy", cluster.names.networkPolicy, "any pod can reach the members' ports"],
        ["PodDisruptionBudget", cluster.names.disruptionBudget, "a drain can evict a quorum"],
    ].filter(([kind, name]) => protection?.every((each) => each.kind !== kind || each.metadata?.name !== name));
    const texts = missing.map(([kind, name, effect]) => `${kind} ${name} does not exist, so ${effect}`);
    return (
        missing.length > 0 &&
        rolloutState(view) !== "running" && {
            id: "protection-missing",
            problem: `The ${texts.join("; and the ")}.`,
            data: SAFE,
            next: REFRESHING_UPDATE,
            manual: "docs/troubleshooting.md, 'Interrupted or failed pulumi up'",
        }
    );
}

export const resumeCommand = (cluster: Cluster, cronJob: string): string =>
    cluster.kubectlCommand(`patch cronjob ${cronJob} --patch '{"spec":{"suspend":false}}'`);

/** Pulumi does not own the field `suspend`, so no update resumes a CronJob. */
export function suspendedSchedules(view: View): Found[] {
    const { backup, defragmentation, replacement } = view.cluster.names;
    return [
        { name: backup, effect: "no scheduled backups are taken", manual: "docs/backups.md, 'When a backup fails'" },
        { name: defragmentation, effect: "no member is defragmented", manual: "docs/operations.md, 'Defragmentation'" },
        {
            name: replacement,
            effect: "no lost member is replaced",
            manual: "docs/operations.md, 'Replace lost members automatically'",
        },
    ].map(
        ({ name, effect, manual }) =>
            findObject(view, "CronJob", name)?.spec?.suspend && {
                id: "schedule-suspended",
                problem: `The CronJob ${name} is suspended, so ${effect}.`,
                data: SAFE,
                next: resumeCommand(view.cluster, name),
                manual,
            },
    );
}

/** Such a Job is never retried, holds its resources until its deadline, and would fail the next `pulumi up`. */
export function endlessJobs(view: View, now: Date): Found[] {
    const jobs = view.objects.filter(({ kind }) => kind === "Job") as V1Job[];
    return jobs.flatMap((job) =>
        podsOfJob(view, job.metadata?.name).map((pod) => {
            const sidecar = remainingSidecar(job, pod);
            const ends = pod.status?.containerStatuses?.map(
                ({ state }) => +new Date(state?.terminated?.finishedAt ?? 0),
            );
            return (
                sidecar !== undefined &&
                +now - Math.max(...ends!) > SIDECAR_PATIENCE_MS && {
                    id: "job-sidecar",
                    problem: `The ${describeSidecar(job, sidecar)}.`,
                    data: SAFE,
                    advice: `${SIDECAR_ADVICE} Then delete the Job, and apply that.`,
                    next: `${view.cluster.kubectlCommand(`delete job ${job.metadata?.name}`)} && ${REFRESHING_UPDATE}`,
                    manual: "docs/production.md, 'Members and Jobs'",
                }
            );
        }),
    );
}
