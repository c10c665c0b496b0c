/** The small Jobs that test the store and the Node.js image, list its backups, and make a backup volume writable. */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { LISTING_CONTAINER } from "../../../../backup-restore/contract";
import { namesOf } from "../../names";
import { resolved, type Options } from "../../settings/options";
import { OLDEST_MAJOR } from "../../util/node-version";
import { JOB_KEYS, jobPod, scriptContainer } from "../pods/job-pod";
import { awaitedJob, backgroundJob, resumableJob } from "../pods/jobs";
import { jobEnvironment, POD_UID, scriptEnvironment } from "../pods/pod";
import { variables } from "../pods/variables";
import { scriptMounts } from "../pods/volumes";
import { programVolume } from "./archiver-bundle";
import {
    commandContainer,
    courier,
    programContainer,
    programTools,
    storeProgram,
    storeTools,
} from "./archiver-containers";
import { sourceCourier, sourceName } from "./source-courier";
import { backupAccount, backupVolume, RESTORING_KEYS, storePod, withBackup, WORK, workMebibytes } from "./store-pod";

/** Ends the wait for a pod that cannot start because its image, volume or ServiceAccount is missing. */
const DEADLINE_SECONDS = 300;

/** A `backup.nodeImage` that the user has set may be too old for the program. */
const NODE_CHECK = `if (parseInt(process.versions.node) < ${OLDEST_MAJOR}) {
    console.error("backup.nodeImage has Node.js " + process.version + ". Unset it, or set an image with Node.js ${OLDEST_MAJOR} or later");
    process.exit(1);
}`;

/**
 * The Job that tests the store (backup-restore/commands/check.ts). Its pod template holds the store's settings, so it runs again
 * whenever they change, and after a failure.
 */
export function storeCheckJob(options: Options, token: pulumi.Input<string>): k8s.batch.v1.JobArgs {
    const pod = withBackup(options, JOB_KEYS, (plain) => {
        // No script reads this. The cloud identity is not part of a pod, and a change to it must repeat the check.
        const identity = {
            name: "CHECKED_IDENTITY",
            value: JSON.stringify(plain.backup.serviceAccountAnnotations ?? {}),
        };
        const env = [...scriptEnvironment(plain, token), POD_UID, ...jobEnvironment(), identity];
        const check = storeProgram(plain, "check-store", ["check"], env);
        const command = ["/toolbox/sh", "-ec", 'node -e "$0"; exec "$@"', NODE_CHECK, ...(check.command as string[])];
        return storePod(plain, "backup", {
            serviceAccountName: backupAccount(plain),
            initContainers: programTools(plain),
            containers: [{ ...check, command }],
            volumes: [programVolume(plain)],
        });
    });
    return awaitedJob(options, "backup", namesOf(options.name).backupCheck, pod, { deadlineSeconds: DEADLINE_SECONDS });
}

/** Takes the place of the store's check, so that a mirror without the Node.js image fails this update, and not a restore. */
export function imageCheckJob(options: Options): k8s.batch.v1.JobArgs {
    const names = namesOf(options.name);
    const pod = resolved(options, JOB_KEYS, (plain) =>
        jobPod(plain, "backup", {
            // Every stack has this account.
            serviceAccountName: names.rollout,
            automountServiceAccountToken: false,
            containers: [commandContainer(plain, [], { name: "check-store", command: ["node", "-e", NODE_CHECK] })],
        }),
    );
    return awaitedJob(options, "backup", names.backupCheck, pod, { deadlineSeconds: DEADLINE_SECONDS });
}

/**
 * The Job in which `etcd-cluster` reads the store without an archiver (backup-restore/commands/idle.ts). It stays suspended,
 * and the command runs a copy of it. A PodTemplate would do too, but the role `admin` may not create one.
 * Without `backup`, it reads `recoverStore`. It does not depend on the members, so it exists in a new stack whose restore has failed.
 */
export function backupListJob(options: Options, token: pulumi.Input<string>): k8s.batch.v1.JobArgs {
    const pod = resolved(options, [...RESTORING_KEYS, "backup", "recoverStore"], (plain) => {
        const env = scriptEnvironment(plain, token);
        const { backup, recoverStore } = plain;
        const source = backup ? undefined : sourceCourier(plain, env);
        const store = source ? "source" : "own";
        const stores = variables({ STORES: store, COURIERS: store, SOURCE_NAME: source && sourceName(plain) });
        // It needs no login.
        const reader = {
            ...programContainer(plain, LISTING_CONTAINER, ["idle"], [...env, ...stores]),
            volumeMounts: [...scriptMounts, WORK],
        };
        const spec = {
            serviceAccountName: backup
                ? backupAccount(plain)
                : (recoverStore!.serviceAccountName ?? namesOf(plain.name).rollout),
            automountServiceAccountToken: false,
            initContainers: [storeTools(plain)],
            containers: [reader, source?.container ?? courier({ ...plain, backup: backup! }, env)],
            volumes: [programVolume(plain), ...(source?.volumes ?? [])],
        };
        return storePod(plain, "backup", spec, workMebibytes(plain));
    });
    return backgroundJob(options, "backup", namesOf(options.name).backupList, pod, "suspended");
}

/**
 * The only Job that mounts `backup.volume` with `fsGroup`, which makes the kubelet hand the whole volume to the pods'
 * group. Other pods resume it for an empty volume that they cannot write to (backup-restore/store/new-volume.ts).
 */
export function backupVolumeJob(options: Options, token: pulumi.Input<string>): k8s.batch.v1.JobArgs {
    const pod = withBackup(options, JOB_KEYS, (plain) => {
        const { mount, volume } = backupVolume(plain.backup.volume!);
        const container = scriptContainer(plain, "backup/own-volume.sh", {
            name: "own-volume",
            env: [
                ...scriptEnvironment(plain, token),
                ...jobEnvironment(),
                { name: "DESTINATION", value: mount.mountPath },
            ],
            volumeMounts: [...scriptMounts, mount],
        });
        return jobPod(plain, "backup", {
            serviceAccountName: backupAccount(plain),
            containers: [container],
            volumes: [volume],
        });
    });
    return resumableJob(options, "backup", namesOf(options.name).backupVolume, pod);
}
