/**
 * The restore Job, which exists while `recoverSnapshot` names a backup. It downloads the backup, tests it, and copies it to
 * the target member's volume, where the member treats it like any snapshot file. The work is split between the store's
 * credentials (`fetch`), the root password (`prepare-backup`) and the permission to exec into a member (`place`).
 */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { input, isSet, type Options } from "../config/options";
import { namesOf } from "../names";
import { scriptContainer } from "../pods/job-pod";
import { awaitedJob, backgroundJob } from "../pods/jobs";
import { jobEnvironment, POD_UID, scriptEnvironment, SMALL } from "../pods/pod";
import { withDefaultResources } from "../pods/resources";
import { variables } from "../pods/variables";
import { scriptMounts } from "../pods/volumes";
import { derive } from "../util/unresolved";
import { backupPod } from "./cron-job";
import { hasIdentity } from "./store";
import {
    backupAccount,
    etcdImageContainer,
    RESTORING_KEYS,
    storeContainer,
    storePod,
    withBackup,
    withWorkSpace,
    WORK,
    type RestoringOptions,
} from "./store-pod";

/** A backstop for the scripts' timeouts: 20 minutes to download, 20 to copy, and 10 for the member's pod to start. */
const DEADLINE_SECONDS = 3600;

const TOKEN_MOUNT = { name: "account", mountPath: "/var/run/secrets/kubernetes.io/serviceaccount", readOnly: true };

/** `backupName` selects the backup. `request` is the recovery request, "ORDINAL NONCE FILE". */
interface Restore {
    backupName: string;
    request: pulumi.Input<string>;
}

export function restoreJob(options: Options, token: pulumi.Input<string>, restore: Restore): k8s.batch.v1.JobArgs {
    const pod = withBackup(options, RESTORING_KEYS, (plain) => restorePod(plain, token, restore));
    const deadlineSeconds = DEADLINE_SECONDS * (isSet(options, "confirmRollback") ? 2 : 1);
    return awaitedJob(options, "restore", namesOf(options.name).restore, pod, { deadlineSeconds });
}

function restorePod(
    options: RestoringOptions,
    token: pulumi.Input<string>,
    { backupName, request }: Restore,
): k8s.types.input.core.v1.PodTemplateSpec {
    const names = namesOf(options.name);
    const env = [...scriptEnvironment(options, token), POD_UID];
    const fetch = storeContainer(options, "backup/fetch.sh", "fetch", [
        ...env,
        ...variables({ BACKUP_SELECTOR: backupName, DESIRED_VERSION: options.version }),
    ]);
    const confirmation = input(options, "confirmRollback");
    const rollback = variables({
        CONFIRMATION: confirmation,
        SAFETY_JOB: names.safetyBackup,
        SAFETY_RESULTS: names.backup,
    });
    const place = scriptContainer(options, "backup/place.sh", {
        name: "place",
        env: [
            ...env,
            ...jobEnvironment(),
            { name: "RECOVERY", value: request },
            ...(confirmation === undefined ? [] : rollback),
        ],
        resources: withDefaultResources({ ...SMALL, limits: { memory: "256Mi" } }, options.helperResources),
        volumeMounts: [...scriptMounts, WORK, TOKEN_MOUNT],
    });
    return storePod(options, "restore", {
        // A cloud identity belongs to one ServiceAccount, so a restore then runs as the backups do.
        serviceAccountName: hasIdentity(options.backup) ? backupAccount(options) : names.restore,
        // Only `place` gets a token.
        automountServiceAccountToken: false,
        containers: [
            withWorkSpace(options, fetch),
            etcdImageContainer(options, "backup/prepare.sh", "prepare-backup", env),
            place,
        ],
        volumes: [tokenVolume()],
    });
}

/** The backup of the data that a rollback replaces. It deletes nothing, because retention might delete the rollback's target. */
export function safetyBackupJob(options: Options, token: pulumi.Input<string>): k8s.batch.v1.JobArgs {
    const names = namesOf(options.name);
    const pod = withBackup(options, [...RESTORING_KEYS, "confirmRollback"], (plain) => {
        // The reason is part of the pod template, so each confirmation gets a new Job.
        const reason = `before a rollback to ${plain.confirmRollback}`;
        const template = backupPod({ ...plain, backup: { ...plain.backup, retention: "bucket" } }, token, reason);
        // The restore pod has mounted the volume, which may attach to only one node.
        return plain.backup.volume === undefined ? template : besideJob(names.restore, template);
    });
    return backgroundJob(options, "backup", names.safetyBackup, pod, "suspended");
}

function besideJob(
    job: string,
    template: k8s.types.input.core.v1.PodTemplateSpec,
): k8s.types.input.core.v1.PodTemplateSpec {
    const spec = template.spec as k8s.types.input.core.v1.PodSpec;
    const term = { labelSelector: { matchLabels: { "job-name": job } }, topologyKey: "kubernetes.io/hostname" };
    const podAffinity = { requiredDuringSchedulingIgnoredDuringExecution: [term] };
    const affinity = derive(spec.affinity, (others) => ({ ...others, podAffinity }));
    return { ...template, spec: { ...spec, affinity } };
}

/** The ServiceAccount volume that Kubernetes would otherwise mount into every container. */
function tokenVolume(): k8s.types.input.core.v1.Volume {
    const namespace = { path: "namespace", fieldRef: { apiVersion: "v1", fieldPath: "metadata.namespace" } };
    return {
        name: TOKEN_MOUNT.name,
        projected: {
            sources: [
                { serviceAccountToken: { path: "token", expirationSeconds: 3607 } },
                { configMap: { name: "kube-root-ca.crt", items: [{ key: "ca.crt", path: "ca.crt" }] } },
                { downwardAPI: { items: [namespace] } },
            ],
        },
    };
}
