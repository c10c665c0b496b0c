/** The pods that use the backup store. Only the containers that run rclone mount the credentials. */
import type * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";

import { namesOf } from "../../names";
import { hasIdentity, type Backup } from "../../settings/formats/backup";
import { withDefaultResources, type Resources } from "../../settings/formats/resources";
import { resolved, type OptionKey, type Options, type OptionsIn } from "../../settings/options";
import { canonicalSize, parseQuantity } from "../../settings/values/quantity";
import { JOB_KEYS, jobPod, volumesOf, type JobPod, type JobRole } from "../pods/job-pod";
import type { Variables } from "../pods/variables";
import { SECRET_MODE } from "../pods/volumes";
import { storeSecret, VOLUME_DIR, type Store } from "./store";

type Container = k8s.types.input.core.v1.Container;
type Mount = k8s.types.input.core.v1.VolumeMount;
type Volume = k8s.types.input.core.v1.Volume;

/** Scratch space in which one container leaves files for the next. */
export const WORK: Mount = { name: "work", mountPath: "/work" };
const CREDENTIALS: Mount = { name: "store", mountPath: "/secrets/store", readOnly: true };
const KEYS: Mount = { name: "backup-key", mountPath: "/secrets/backup-key", readOnly: true };
const VOLUME: Mount = { name: "backup", mountPath: VOLUME_DIR };

/** The work space beyond two copies of the database: a temporary etcd's WAL files, and the tools. */
const EXTRA_WORK_MIB = 256;

/** A pod that restores a snapshot has the image and memory of a member. */
export const RESTORING_KEYS = [...JOB_KEYS, "resources", "quotaBackendBytes"] as const;

type WithBackup<Keys extends readonly OptionKey[]> = OptionsIn<Keys> & { backup: Backup };
export type StoreOptions = WithBackup<typeof JOB_KEYS>;
export type RestoringOptions = WithBackup<typeof RESTORING_KEYS>;
/** A restore also runs in a stack without backups. */
export type EtcdPodOptions = OptionsIn<typeof RESTORING_KEYS> & { backup?: Backup };

/** `resolved`, for the objects that exist only if `backup` is set. */
export const withBackup = <K extends OptionKey, T>(
    options: Options,
    keys: readonly K[],
    build: (options: WithBackup<NoInfer<K>[]>) => T,
): T | pulumi.Output<T> => resolved(options, [...keys, "backup"], (plain) => build(plain as WithBackup<K[]>));

export const backupAccount = ({ name, backup }: Options<"backup">): string =>
    backup?.serviceAccountName ?? namesOf(name).backup;

/** Whether the program can hand an empty `backup.volume` to the pods' group. A platform that assigns groups does so itself. */
export const mayOwnVolume = ({ layout, podSecurity: mode }: Options): boolean =>
    layout.backup?.store === "volume" && mode === "fixed";

/** Tells the scripts which Job makes an empty `backup.volume` writable. */
export const volumeJobVariables = (options: Options): Variables =>
    mayOwnVolume(options) ? [{ name: "VOLUME_JOB", value: namesOf(options.name).backupVolume }] : [];

export const backupVolume = (claimName: string): { mount: Mount; volume: Volume } => ({
    mount: VOLUME,
    volume: { name: VOLUME.name, persistentVolumeClaim: { claimName } },
});

/**
 * Only an explicit `ephemeralStorage` limits the work directory. The kubelet evicts a pod that exceeds the limit, so a value below
 * the pod's need is raised.
 */
function workLimit({ ephemeralStorage = "0" }: Store, neededMebibytes: number): { sizeLimit?: string } {
    if (ephemeralStorage === "0") {
        return {};
    }
    const isEnough = parseQuantity(ephemeralStorage)! >= neededMebibytes * 2 ** 20;
    return { sizeLimit: canonicalSize(isEnough ? ephemeralStorage : `${neededMebibytes}Mi`) };
}

/** The store's mounts, each with its volume. A missing Secret is reported by the scripts, instead of blocking the pod. */
export function storeVolumes(backup: Store, neededMebibytes = 0): { mount: Mount; volume: Volume }[] {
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
        { mount: WORK, volume: { name: WORK.name, emptyDir: workLimit(backup, neededMebibytes) } },
        ...secret(CREDENTIALS, storeSecret(backup)),
        ...secret(KEYS, backup.encryptionKeySecret),
        ...(backup.volume === undefined ? [] : [backupVolume(backup.volume)]),
    ];
}

/** The work space that a backup or a restore needs if the database has reached its quota. */
export const workMebibytes = ({ quotaBackendBytes }: EtcdPodOptions): number =>
    Math.ceil((2 * quotaBackendBytes) / 2 ** 20) + EXTRA_WORK_MIB;

/** Lets `container` request the ephemeral storage for the pod's work directory. Without `backup`, no setting could lower that request. */
export function withWorkSpace(
    options: EtcdPodOptions,
    container: Container,
    neededMebibytes = workMebibytes(options),
): Container {
    const size = options.backup ? String(options.backup.ephemeralStorage ?? `${neededMebibytes}Mi`) : "0";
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
 * `fsGroup` would change the group of every file on `backup.volume`, so only backupVolumeJob sets it. Without that
 * group, the Secrets' files must be readable by every user of the pod.
 */
export function storePod(
    options: OptionsIn<typeof JOB_KEYS> & { backup?: Store; recoverStore?: Store },
    role: JobRole,
    pod: JobPod,
    neededMebibytes = 0,
): k8s.types.input.core.v1.PodTemplateSpec {
    const { backup = {}, recoverStore = {} } = options;
    const usesAzureIdentity = [backup, ...(role === "restore" || !options.backup ? [recoverStore] : [])].some(
        (store) => store.azure && hasIdentity(store),
    );
    const labels: Record<string, string> = usesAzureIdentity ? { "azure.workload.identity/use": "true" } : {};
    const volumes = [...volumesOf(options, pod), ...storeVolumes(backup, neededMebibytes).map(({ volume }) => volume)];
    if (!mayOwnVolume(options)) {
        return jobPod(options, role, { ...pod, volumes }, labels);
    }
    const readable = (volume: Volume): Volume =>
        volume.secret ? { ...volume, secret: { ...volume.secret, defaultMode: 0o444 } } : volume;
    return withoutFsGroup(jobPod(options, role, { ...pod, volumes: volumes.map(readable) }, labels));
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
