/**
 * Where backups are kept, as rclone is told of it: by the environment, but for the keys, which scripts/backup/lib/store.sh takes from files.
 * Nothing here is a secret.
 */
import type * as k8s from "@pulumi/kubernetes";

import { EtcdS3Addressing, type EtcdBackupAzure, type EtcdBackupS3 } from "../args";
import type { Backup } from "../config/settings/backup-options";
import { SECRET_MODE } from "../shared/volumes";

type Mount = k8s.types.input.core.v1.VolumeMount;
type Variables = k8s.types.input.core.v1.EnvVar[];
type Destination = Pick<Backup, "volume" | "s3" | "azure">;
type Remote = Record<string, string | undefined>;

/** Where the backups of all clusters are mounted, with `backup.volume`. */
const VOLUME_FOLDER = "/backup";

const STORE: Mount = { name: "store", mountPath: "/secrets/store", readOnly: true };
const VOLUME: Mount = { name: "backup", mountPath: VOLUME_FOLDER };
/** For what a step reads, and leaves to the next one. */
export const WORK: Mount = { name: "work", mountPath: "/work" };

/** What a container needs that speaks to the store: variables, and a mount of its keys, or of the volume. */
export function storeAccess(backup: Destination) {
    const secret = (backup.s3 ?? backup.azure)?.secret;
    const there: k8s.types.input.core.v1.Volume = secret
        ? { name: STORE.name, secret: { secretName: secret, defaultMode: SECRET_MODE } }
        : { name: VOLUME.name, persistentVolumeClaim: { claimName: backup.volume! } };
    return {
        env: storeEnvironment(backup),
        mount: secret ? STORE : VOLUME,
        work: WORK,
        volumes: [{ name: WORK.name, emptyDir: {} }, there],
    };
}

export function storeEnvironment({ s3, azure }: Destination): Variables {
    if (s3) {
        return remote([s3.bucket, s3.prefix], ofS3(s3));
    }
    return azure
        ? remote([azure.container, azure.prefix], ofAzure(azure))
        : [{ name: "DESTINATION", value: VOLUME_FOLDER }];
}

function remote(folder: (string | undefined)[], settings: Remote): Variables {
    return [
        { name: "DESTINATION", value: `store:${folder.filter((part) => part).join("/")}` },
        ...Object.entries(settings).flatMap(([key, value]) =>
            value === undefined ? [] : [{ name: `RCLONE_CONFIG_STORE_${key}`, value }],
        ),
    ];
}

function ofS3(s3: EtcdBackupS3): Remote {
    return {
        TYPE: "s3",
        // The right to make buckets, or to list them, is not needed.
        NO_CHECK_BUCKET: "true",
        REGION: s3.region,
        SERVER_SIDE_ENCRYPTION: s3.encryption,
        SSE_KMS_KEY_ID: s3.kmsKey,
        ...(s3.endpoint === undefined ? { PROVIDER: "AWS" } : ofOthers(s3)),
    };
}

/** rclone has names for many services, and a careful way for Other ones. */
function ofOthers({ endpoint, addressing }: EtcdBackupS3): Remote {
    return {
        PROVIDER: "Other",
        ENDPOINT: endpoint,
        // For them path is rclone's default.
        FORCE_PATH_STYLE: addressing === EtcdS3Addressing.VirtualHost ? "false" : undefined,
        // Google, Ceph and many a proxy change this header or lack this parameter: a signature over them is refused.
        SIGN_ACCEPT_ENCODING: "false",
        USE_X_ID: "false",
    };
}

function ofAzure({ account, endpoint }: EtcdBackupAzure): Remote {
    return { TYPE: "azureblob", ACCOUNT: account, ENDPOINT: endpoint, NO_CHECK_CONTAINER: "true" };
}
