/**
 * Configures rclone for the backup store through environment variables. They hold no secrets:
 * scripts/backup/lib/store.sh reads the credentials from files.
 */
import type * as k8s from "@pulumi/kubernetes";

import { EtcdS3Addressing, type EtcdBackupAzure, type EtcdBackupS3 } from "../args";
import type { Backup } from "../config/settings/backup-options";
import { SECRET_MODE } from "../shared/volumes";

type Mount = k8s.types.input.core.v1.VolumeMount;
type Variables = k8s.types.input.core.v1.EnvVar[];
type Destination = Pick<Backup, "volume" | "s3" | "azure">;
type Remote = Record<string, string | undefined>;

/** The mount point of `backup.volume`. */
const VOLUME_DIR = "/backup";

const STORE: Mount = { name: "store", mountPath: "/secrets/store", readOnly: true };
const VOLUME: Mount = { name: "backup", mountPath: VOLUME_DIR };
/** Scratch space in which one step leaves files for the next. */
export const WORK: Mount = { name: "work", mountPath: "/work" };

/** What a container needs to use the store: variables, and a mount of the credentials or of the backup volume. */
export function storeAccess(backup: Destination) {
    const secret = (backup.s3 ?? backup.azure)?.secret;
    const storeVolume: k8s.types.input.core.v1.Volume = secret
        ? { name: STORE.name, secret: { secretName: secret, defaultMode: SECRET_MODE } }
        : { name: VOLUME.name, persistentVolumeClaim: { claimName: backup.volume! } };
    return {
        env: storeEnvironment(backup),
        mount: secret ? STORE : VOLUME,
        work: WORK,
        volumes: [{ name: WORK.name, emptyDir: {} }, storeVolume],
    };
}

export function storeEnvironment({ s3, azure }: Destination): Variables {
    if (s3) {
        return remote([s3.bucket, s3.prefix], s3Remote(s3));
    }
    return azure
        ? remote([azure.container, azure.prefix], azureRemote(azure))
        : [{ name: "DESTINATION", value: VOLUME_DIR }];
}

function remote(directory: (string | undefined)[], settings: Remote): Variables {
    return [
        { name: "DESTINATION", value: `store:${directory.filter((part) => part).join("/")}` },
        ...Object.entries(settings).flatMap(([key, value]) =>
            value === undefined ? [] : [{ name: `RCLONE_CONFIG_STORE_${key}`, value }],
        ),
    ];
}

function s3Remote(s3: EtcdBackupS3): Remote {
    return {
        TYPE: "s3",
        // Avoids the need for permission to create or list buckets.
        NO_CHECK_BUCKET: "true",
        // An ETag is no MD5 if the bucket encrypts with KMS by default. Every upload is read back instead.
        USE_MULTIPART_ETAG: "false",
        REGION: s3.region,
        SERVER_SIDE_ENCRYPTION: s3.encryption,
        SSE_KMS_KEY_ID: s3.kmsKey,
        ...(s3.endpoint === undefined ? { PROVIDER: "AWS" } : s3CompatibleRemote(s3)),
    };
}

/** Uses rclone's conservative settings for generic S3-compatible services. */
function s3CompatibleRemote({ endpoint, addressing }: EtcdBackupS3): Remote {
    return {
        PROVIDER: "Other",
        ENDPOINT: endpoint,
        // rclone uses path-style addressing for these by default.
        FORCE_PATH_STYLE: addressing === EtcdS3Addressing.VirtualHost ? "false" : undefined,
        // Google, Ceph and many proxies rewrite this header or drop this parameter, which breaks the signature.
        SIGN_ACCEPT_ENCODING: "false",
        USE_X_ID: "false",
    };
}

function azureRemote({ account, endpoint }: EtcdBackupAzure): Remote {
    return { TYPE: "azureblob", ACCOUNT: account, ENDPOINT: endpoint, NO_CHECK_CONTAINER: "true" };
}
