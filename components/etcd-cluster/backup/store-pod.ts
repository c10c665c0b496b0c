/** The pods that use the backup store, and their containers. Only the containers that run rclone mount the credentials. */
import type * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";

import type { EtcdOptions } from "../config/options";
import { withDefaultResources, type Resources } from "../pods/resources";
import type { Backup } from "./fields";
import { goMemoryLimit } from "../server/sizing";
import { backupLabelsOf, namesOf } from "../names";
import { jobPod, scriptContainer } from "../pods/job-pod";
import { rootLoginMounts, scriptMounts, SECRET_MODE } from "../pods/volumes";
import { hasIdentity, storeEnvironment, storeSecret, VOLUME_DIR } from "./store";

type Container = k8s.types.input.core.v1.Container;
type Mount = k8s.types.input.core.v1.VolumeMount;
type Variables = k8s.types.input.core.v1.EnvVar[];
type Volume = k8s.types.input.core.v1.Volume;

/** Scratch space in which one container leaves files for the next. */
export const WORK: Mount = { name: "work", mountPath: "/work" };
const CREDENTIALS: Mount = { name: "store", mountPath: "/secrets/store", readOnly: true };
const KEYS: Mount = { name: "backup-key", mountPath: "/secrets/backup-key", readOnly: true };
const VOLUME: Mount = { name: "backup", mountPath: VOLUME_DIR };

const REQUESTS = { cpu: "50m", memory: "128Mi" };
/** Beside two copies of the database: a temporary etcd's WAL files, and the tools. */
const EXTRA_WORK_MIB = 256;

export const backupAccount = ({ name, backup }: EtcdOptions): string =>
    backup?.serviceAccountName ?? namesOf(name).backup;

/** A cloud identity belongs to one ServiceAccount, so a restore then runs as the backups do. */
export const restoreAccount = (options: EtcdOptions): string =>
    options.backup && hasIdentity(options.backup) ? backupAccount(options) : namesOf(options.name).restore;

/** Whether the program can hand an empty `backup.volume` to the pods' group. A platform that assigns groups does so itself. */
export const mayOwnVolume = ({ backup, podSecurity: mode }: EtcdOptions): boolean =>
    backup?.volume !== undefined && mode === "fixed";

/** Names the Job that does so (volume-job.ts). */
export const volumeJobVariables = (options: EtcdOptions): Variables =>
    mayOwnVolume(options) ? [{ name: "VOLUME_JOB", value: namesOf(options.name).backupVolume }] : [];

export const backupVolume = (claimName: string): { mount: Mount; volume: Volume } => ({
    mount: VOLUME,
    volume: { name: VOLUME.name, persistentVolumeClaim: { claimName } },
});

/** The store's mounts, each with its volume. A missing Secret is reported by the scripts, instead of blocking the pod. */
function storeVolumes(backup: Backup): { mount: Mount; volume: Volume }[] {
    const secret = (mount: Mount, secretName: string | undefined) =>
        secretName === undefined
            ? []
            : [
                  {
                      mount,
                      volume: { name: mount.name, secret: { secretName, defaultMode: SECRET_MODE, optional: true } },
                  },
              ];
    return [
        { mount: WORK, volume: { name: WORK.name, emptyDir: {} } },
        ...secret(CREDENTIALS, storeSecret(backup)),
        ...secret(KEYS, backup.encryptionKeySecret),
        ...(backup.volume === undefined ? [] : [backupVolume(backup.volume)]),
    ];
}

/** A container that runs `script` in the rclone image. */
export function storeContainer(
    options: EtcdOptions,
    backup: Backup,
    script: string,
    name: string,
    env: Variables,
): Container {
    return scriptContainer(options, script, {
        name,
        image: backup.image,
        env: [...env, ...storeEnvironment(backup), ...volumeJobVariables(options)],
        resources: withDefaultResources({ requests: REQUESTS, limits: { memory: "1Gi" } }, options.helperResources),
        volumeMounts: [...scriptMounts, ...storeVolumes(backup).map(({ mount }) => mount)],
    });
}

/** A container that runs `script` in the etcd image, with the root password and as much memory as a member. */
export function etcdContainer(options: EtcdOptions, script: string, name: string, env: Variables): Container {
    return scriptContainer(options, script, {
        name,
        image: options.image,
        env: [...env, { name: "GOMEMLIMIT", value: goMemoryLimit(options) }],
        // The requests are adjustable because a LimitRange may cap the ratio of limit to request.
        resources: withDefaultResources(
            { requests: REQUESTS, limits: options.resources.limits },
            { requests: options.helperResources?.requests },
        ),
        volumeMounts: [...rootLoginMounts(options), WORK],
    });
}

/** Lets `container` request the ephemeral storage for the pod's work directory. */
export function withWorkSpace(options: EtcdOptions, backup: Backup, container: Container): Container {
    const needed = `${Math.ceil((2 * options.quotaBackendBytes) / 2 ** 20) + EXTRA_WORK_MIB}Mi`;
    const size = String(backup.ephemeralStorage ?? needed);
    if (size === "0") {
        return container;
    }
    const current = container.resources as Required<Resources>;
    const requests = { ...current.requests, "ephemeral-storage": size };
    // The limit of any container also limits the pod's emptyDirs, so a lower limit is raised to the request.
    const helperLimit = options.helperResources?.limits?.["ephemeral-storage"];
    const limits = { ...(helperLimit && { "ephemeral-storage": helperLimit }), ...current.limits };
    return { ...container, resources: withDefaultResources({ limits }, { requests }) };
}

/**
 * A Job's pod with the store's volumes. It has the backup labels, so one NetworkPolicy lets all such pods reach the store.
 * `fsGroup` would change the group of every file on `backup.volume`, so only volume-job.ts sets it. Without that
 * group, the Secrets' files must be readable by every user of the pod.
 */
export function storePod(
    options: EtcdOptions,
    backup: Backup,
    component: string,
    spec: Parameters<typeof jobPod>[3],
): k8s.types.input.core.v1.PodTemplateSpec {
    const labels = {
        ...backupLabelsOf(options.name),
        ...(backup.azure && hasIdentity(backup) && { "azure.workload.identity/use": "true" }),
    };
    const volumes = [...spec.volumes, ...storeVolumes(backup).map(({ volume }) => volume)];
    if (!mayOwnVolume(options)) {
        return jobPod(options, component, labels, { ...spec, volumes });
    }
    const readable = (volume: Volume): Volume =>
        volume.secret ? { ...volume, secret: { ...volume.secret, defaultMode: 0o444 } } : volume;
    return withoutFsGroup(jobPod(options, component, labels, { ...spec, volumes: volumes.map(readable) }));
}

/** An `fsGroup` from `pod.securityContext` becomes a supplemental group, so the pod can still use a volume of that group. */
function withoutFsGroup(template: k8s.types.input.core.v1.PodTemplateSpec): k8s.types.input.core.v1.PodTemplateSpec {
    const spec = template.spec as k8s.types.input.core.v1.PodSpec;
    const context = spec.securityContext as k8s.types.input.core.v1.PodSecurityContext;
    const { fsGroup, ...securityContext } = context;
    delete securityContext.fsGroupChangePolicy;
    if (fsGroup !== securityContext.runAsGroup) {
        const groups = pulumi.output({ others: securityContext.supplementalGroups, group: fsGroup });
        securityContext.supplementalGroups = groups.apply(({ others = [], group }) => [...others, group!]);
    }
    return { ...template, spec: { ...spec, securityContext } };
}
