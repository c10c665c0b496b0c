/**
 * The CronJob that makes backups. Its pod has four steps, one container after the other, which scripts/backup/lib/step.sh tells. No
 * member knows of it: it has a template and scripts of its own, so that no change of it restarts anybody, and the keys of the store are
 * mounted where they are needed, in the two containers that speak to it.
 */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { backupLabelsOf, namesOf } from "../names";
import type { EtcdOptions } from "../config/options";
import type { Backup } from "../config/settings/backup-options";
import { completed } from "../config/resources";
import { storeAccess, WORK } from "./store";
import { jobPod, scriptContainer } from "../shared/job-pod";
import { labelled, metadata } from "../shared/metadata";
import { jobEnvironment, POD_UID, scriptEnvironment } from "../shared/pod";
import type { Scripts } from "../shared/scripts";
import { podVolumes, rolloutMounts, scriptMounts } from "../shared/volumes";

type Container = k8s.types.input.core.v1.Container;
type Variables = k8s.types.input.core.v1.EnvVar[];

/** A backup whose time has passed by more is left out: the next one is as good. */
const LATE_SECONDS = 600;
/** Longest backup, with all its tries. */
const DEADLINE_SECONDS = 3600;
/** Another pod with another name in the store each. */
const RETRIES = 2;

export function backupCronJob(
    options: EtcdOptions,
    backup: Backup,
    scripts: Scripts,
    initialClusterToken: pulumi.Input<string>,
): k8s.batch.v1.CronJobArgs {
    const labels = labelled(options, backupLabelsOf(options.name), "backup");
    return {
        metadata: { ...metadata(options, namesOf(options.name).backup), labels },
        spec: {
            schedule: backup.schedule,
            timeZone: backup.timeZone,
            // A Job does not end while its pod is on a node that died, and would keep back all others. Each has names of its own.
            concurrencyPolicy: "Allow",
            startingDeadlineSeconds: LATE_SECONDS,
            successfulJobsHistoryLimit: 3,
            failedJobsHistoryLimit: 3,
            jobTemplate: {
                metadata: { labels },
                spec: {
                    backoffLimit: RETRIES,
                    activeDeadlineSeconds: DEADLINE_SECONDS,
                    template: backupPod(options, backup, scripts, initialClusterToken),
                },
            },
        },
    };
}

/** `reason` says in the manifest why it was made. */
export function backupPod(
    options: EtcdOptions,
    backup: Backup,
    scripts: Scripts,
    initialClusterToken: pulumi.Input<string>,
    reason?: string,
): k8s.types.input.core.v1.PodTemplateSpec {
    const told = [
        POD_UID,
        ...jobEnvironment(),
        { name: "RESULTS_NAME", value: namesOf(options.name).backup },
        ...(reason === undefined ? [] : [{ name: "REASON", value: reason }]),
    ];
    const shared = [...rolloutMounts(options), WORK];
    const access = storeAccess(backup);
    const store = [...scriptMounts, WORK, access.mount];
    const step = (
        name: string,
        image: pulumi.Input<string>,
        mountsOf: typeof shared,
        env: Variables,
        more: Partial<Container>,
    ) =>
        scriptContainer(options, `backup/${name}.sh`, {
            name,
            image,
            env: [...scriptEnvironment(options, initialClusterToken), ...told, ...env],
            volumeMounts: mountsOf,
            ...more,
        });
    // A quota may want a ratio between the two.
    const ofEtcd = {
        resources: completed(
            { requests: REQUESTS, limits: options.resources.limits },
            { requests: options.helperResources?.requests },
        ),
    };
    const ofStore = {
        resources: completed({ requests: REQUESTS, limits: { memory: "1Gi" } }, options.helperResources),
    };
    return jobPod(options, "backup", backupLabelsOf(options.name), {
        serviceAccountName: namesOf(options.name).backup,
        initContainers: [
            step("save", options.image, shared, [], ofEtcd),
            step("copy", backup.image, store, access.env, ofStore),
            step("verify", options.image, shared, [], ofEtcd),
        ],
        containers: [step("publish", backup.image, store, [...access.env, ...retention(backup)], ofStore)],
        volumes: [...podVolumes(options, scripts, shared), ...access.volumes],
    });
}

const REQUESTS = { cpu: "50m", memory: "128Mi" };

function retention({ keep }: Backup): Variables {
    return Object.entries(keep).map(([span, count]) => ({ name: `KEEP_${span.toUpperCase()}`, value: String(count) }));
}
