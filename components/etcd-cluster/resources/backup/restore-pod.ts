/**
 * The pod of a restore. One container runs backup-restore/commands/restore.ts, with the root password and the permission to exec into a
 * member. Only the couriers have a store's credentials.
 */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { RESTORE_CONTAINER } from "../../../../backup-restore/contract";
import { namesOf } from "../../names";
import { TESTED_VERSIONS } from "../../settings/formats/versions";
import { resolved, type Options, type OptionsIn } from "../../settings/options";
import { loginsVariable, userListVolume, type Logins } from "../clients/logins";
import { jobEnvironment, POD_UID, scriptEnvironment } from "../pods/pod";
import { variableOf, variables, type Variables } from "../pods/variables";
import { TOKEN_MOUNT, tokenVolume } from "../pods/volumes";
import { programVolume } from "./archiver-bundle";
import { courier, etcdTools, programContainer, storeTools } from "./archiver-containers";
import { sourceCourier, sourceName } from "./source-courier";
import { backupAccount, RESTORING_KEYS, storePod, withWorkSpace, workMebibytes } from "./store-pod";

type Template = k8s.types.input.core.v1.PodTemplateSpec;

/** A backstop for the program's timeouts: an hour each to prepare, to start and to take a safety backup, and three for a replay or an upload. */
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
    /** The variables of backup-restore/restore/approval.ts. */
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
    // A file must not wait for a backup volume that is gone.
    const { backup, recoverStore } = restore.usesStore ? options : { backup: undefined, recoverStore: undefined };
    const source = recoverStore && sourceCourier(options, env);
    const stores = [...(backup ? ["own"] : []), ...(recoverStore ? ["source"] : [])].join(" ") || undefined;
    const program = programContainer(
        options,
        RESTORE_CONTAINER,
        ["restore"],
        [
            ...env,
            ...jobEnvironment(),
            ...restore.approval,
            ...variables({
                RECOVERY: restore.request,
                SOURCE: restore.source,
                SOURCE_USERS: "no",
                COURIERS: stores,
                STORES: stores,
                SOURCE_NAME: recoverStore && sourceName(options),
                SAFETY_RESULTS: backup && namesOf(options.name).backup,
                QUOTA_BYTES: String(options.quotaBackendBytes),
                TESTED_VERSIONS: Object.values(TESTED_VERSIONS).join(" "),
                LOGINS: loginsVariable(restore.logins),
                // The temporary etcd hashes the clients' passwords, and the hash decides what each later login costs.
                [variableOf("bcrypt-cost")]: options.etcdFlags["bcrypt-cost"],
            }),
        ],
    );
    const userList = userListVolume(restore.logins);
    const volumeMounts = [
        ...(program.volumeMounts as k8s.types.input.core.v1.VolumeMount[]),
        ...userList.mounts,
        TOKEN_MOUNT,
    ];
    const pod = {
        serviceAccountName: (borrowedAccount(options) ?? restore.job) as string,
        // The couriers get no token.
        automountServiceAccountToken: false,
        initContainers: [etcdTools(options), ...(stores ? [storeTools(options)] : [])],
        containers: [
            withWorkSpace(options, { ...program, volumeMounts }),
            ...(backup ? [courier({ ...options, backup }, env)] : []),
            ...(source ? [source.container] : []),
        ],
        volumes: [programVolume(options), tokenVolume(), ...userList.volumes, ...(source?.volumes ?? [])],
    };
    const store = backup ?? { ephemeralStorage: options.backup?.ephemeralStorage };
    return storePod({ ...options, backup: store }, "restore", pod, workMebibytes(options));
}
