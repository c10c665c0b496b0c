/**
 * The pod of a restore (scripts/backup/place.sh). The work is split between a store's credentials (the couriers), the root password
 * (`prepare-backup`) and the permission to exec into a member (`place`). For a source in a store, `replay` chooses and fetches it.
 * With the courier, it also takes the safety backup of a rollback.
 */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { RESTORE_CONTAINER } from "../../contract/restore-job";
import { namesOf } from "../../names";
import type { Backup } from "../../settings/formats/backup";
import { withDefaultResources } from "../../settings/formats/resources";
import { TESTED_VERSIONS } from "../../settings/formats/versions";
import { resolved, type Options, type OptionsIn } from "../../settings/options";
import { loginsVariable, userListVolume, type Logins } from "../clients/logins";
import { scriptContainer, type JobPod } from "../pods/job-pod";
import { jobEnvironment, POD_UID, scriptEnvironment, WITH_KUBECTL } from "../pods/pod";
import { variableOf, variables, type Variables } from "../pods/variables";
import { scriptMounts, TOKEN_MOUNT, tokenVolume } from "../pods/volumes";
import { programVolume } from "./archiver-bundle";
import { courier, programContainer, programTools } from "./archiver-containers";
import {
    backupAccount,
    etcdImageContainer,
    RESTORING_KEYS,
    storePod,
    storeVolumes,
    withWorkSpace,
    WORK,
    workMebibytes,
    type RestoringOptions,
} from "./store-pod";

type Container = k8s.types.input.core.v1.Container;
type Mount = k8s.types.input.core.v1.VolumeMount;
type Volume = k8s.types.input.core.v1.Volume;
type Template = k8s.types.input.core.v1.PodTemplateSpec;

/** A backstop for the scripts' timeouts: an hour each to prepare, to start and to take a safety backup, and three for a replay or an upload. */
export const RESTORE_DEADLINE_SECONDS = 6 * 3600;

const POD_KEYS = [...RESTORING_KEYS, "backup", "recoverStore", "etcdFlags"] as const;
type PodOptions = OptionsIn<typeof POD_KEYS>;

export interface Restore {
    /** The name of the Job, and of its ServiceAccount unless a store needs another. */
    job: string;
    /** The recovery request, "ORDINAL NONCE FILE". */
    request: pulumi.Input<string>;
    /** `backup:SELECTOR`, `archive:SELECTOR`, `file:NAME` or `upload:BYTES`. */
    source: string;
    /** Whether the source is in a store, or the pod may have to take a safety backup. */
    usesStore: boolean;
    logins?: Logins;
    /** The variables of scripts/backup/lib/approval.sh. */
    approval: Variables;
}

/** A cloud identity belongs to one ServiceAccount, so a restore then runs as that. Undefined if it has its own. */
export function borrowedAccount(options: Options): pulumi.Input<string> | undefined {
    const { backup, recoverStore } = options.layout;
    if (recoverStore?.hasOwnAccount) {
        return resolved(options, ["recoverStore"], (plain) => plain.recoverStore!.serviceAccountName!);
    }
    return backup?.hasIdentity ? resolved(options, ["backup"], backupAccount) : undefined;
}

export const restorePod = (options: Options, token: pulumi.Input<string>, restore: Restore): pulumi.Input<Template> =>
    resolved(options, POD_KEYS, (plain) => buildPod(plain, token, restore));

function buildPod(options: PodOptions, token: pulumi.Input<string>, restore: Restore): Template {
    const env = [...scriptEnvironment(options, token), POD_UID];
    const fetching = restore.usesStore ? fetchingPart(options, [...env, ...variables({ SOURCE: restore.source })]) : {};
    const userList = userListVolume(restore.logins);
    const prepare = etcdImageContainer(options, "backup/prepare.sh", "prepare-backup", [
        ...env,
        ...variables({
            QUOTA_BYTES: String(options.quotaBackendBytes),
            DESIRED_VERSION: options.images.version,
            TESTED_VERSIONS: Object.values(TESTED_VERSIONS).join(" "),
            SOURCE_USERS: "no",
            // The temporary etcd hashes the clients' passwords, and the hash decides what each later login costs.
            [variableOf("bcrypt-cost")]: options.etcdFlags["bcrypt-cost"],
        }),
    ]);
    const pod = {
        serviceAccountName: (borrowedAccount(options) ?? restore.job) as string,
        // Only `place` gets a token.
        automountServiceAccountToken: false,
        initContainers: fetching.initContainers,
        containers: [
            ...(fetching.containers ?? []),
            withWorkSpace(options, { ...prepare, volumeMounts: [...mountsOf(prepare), ...userList.mounts] }),
            placeContainer(options, env, restore),
        ],
        volumes: [tokenVolume(), ...userList.volumes, ...(fetching.volumes ?? [])],
    };
    // A file must not wait for a backup volume that is gone.
    const backup = restore.usesStore ? options.backup : { ephemeralStorage: options.backup?.ephemeralStorage };
    return storePod({ ...options, backup }, "restore", pod, workMebibytes(options));
}

const mountsOf = (container: Container): Mount[] => container.volumeMounts as Mount[];

function placeContainer(options: PodOptions, env: Variables, restore: Restore): Container {
    return scriptContainer(options, "backup/place.sh", {
        name: RESTORE_CONTAINER,
        env: [
            ...env,
            ...jobEnvironment(),
            ...restore.approval,
            ...variables({
                RECOVERY: restore.request,
                SOURCE: restore.source,
                QUOTA_BYTES: String(options.quotaBackendBytes),
                LOGINS: loginsVariable(restore.logins),
                SAFETY_RESULTS: restore.usesStore && options.backup && namesOf(options.name).backup,
            }),
        ],
        resources: withDefaultResources(WITH_KUBECTL, options.helperResources),
        volumeMounts: [...scriptMounts, WORK, TOKEN_MOUNT],
    });
}

/** The archiver's program, and a courier for each store. */
function fetchingPart(options: PodOptions, env: Variables): Partial<JobPod> {
    const { backup, recoverStore } = options;
    const reading = { ...options, backup: (backup ?? recoverStore) as Backup };
    const source = recoverStore && sourceCourier({ ...options, backup: recoverStore as Backup }, env);
    const stores = variables({
        STORES: [...(backup ? ["own"] : []), ...(recoverStore ? ["source"] : [])].join(" "),
        SAFETY_STORE: backup && "yes",
        SOURCE_NAME: recoverStore && (recoverStore.name ?? options.name),
    });
    const program = programContainer(reading, "replay", ["restore"], [...env, ...stores]);
    // Only the verification of a safety backup needs a login.
    const replay = backup ? program : { ...program, volumeMounts: [...scriptMounts, WORK] };
    const own = backup && courier(reading, env);
    return {
        initContainers: programTools(reading),
        containers: [replay, ...(own ? [own] : []), ...(source ? [source.container] : [])],
        volumes: [programVolume(options), ...(source?.volumes ?? [])],
    };
}

/** The courier of `recoverStore`, which `options.backup` holds here. Its volumes get other names than those of the stack's own store. */
function sourceCourier(
    options: RestoringOptions & PodOptions,
    env: Variables,
): { container: Container; volumes: Volume[] } {
    const name = options.recoverStore!.name ?? options.name;
    const others = env.filter((variable) => variable.name !== "SET_NAME");
    const container = courier(options, [...others, ...variables({ SET_NAME: name, STORE: "source" })]);
    const own = storeVolumes(options.backup).filter(({ mount }) => mount !== WORK);
    const readOnly = (volume: Volume): Volume => ({
        ...volume,
        name: `source-${volume.name as string}`,
        ...(volume.persistentVolumeClaim && {
            persistentVolumeClaim: { claimName: options.backup.volume!, readOnly: true },
        }),
    });
    const volumeMounts = mountsOf(container).map((mount) =>
        own.some((each) => each.mount.name === mount.name)
            ? { ...mount, name: `source-${mount.name as string}`, readOnly: true }
            : mount,
    );
    return {
        container: { ...container, name: "source-courier", volumeMounts },
        volumes: own.map(({ volume }) => readOnly(volume)),
    };
}
