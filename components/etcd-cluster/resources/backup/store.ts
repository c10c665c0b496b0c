/**
 * Configures rclone for the backup store through environment variables. They hold no secrets:
 * backup-restore/store/credentials.ts reads the credentials from files.
 */
import { hasIdentity } from "../../settings/formats/backup";
import {
    EtcdS3Addressing,
    type EtcdBackup,
    type EtcdBackupAzure,
    type EtcdBackupGcs,
    type EtcdBackupS3,
} from "../../settings/types/backup";
import type { Plain } from "../../util/unresolved";
import { variables, type Variables } from "../pods/variables";

export type Store = Omit<Plain<EtcdBackup>, "schedule">;
type Remote = Record<string, string | undefined>;

/** The mount point of `backup.volume`. */
export const VOLUME_DIR = "/backup";

export const storeSecret = ({ s3, azure, gcs }: Store): string | undefined => (s3 ?? azure ?? gcs)?.secret;

export function storeEnvironment(store: Store): Variables {
    const usesIdentity = hasIdentity(store);
    return [
        ...destination(store),
        ...variables({
            STORE_IDENTITY: usesIdentity ? "yes" : undefined,
            // The SDK asks the token service of this region.
            AWS_REGION: usesIdentity ? store.s3?.region : undefined,
            STORE_PROXY: store.proxy,
            COMPRESSION: store.compression,
            ENCRYPTED_WITH: store.encryptionKeySecret,
            RETENTION: store.retention,
        }),
    ];
}

function destination({ s3, azure, gcs }: Store): Variables {
    if (s3) {
        return remote([s3.bucket, s3.prefix], s3Remote(s3));
    }
    if (gcs) {
        return remote([gcs.bucket, gcs.prefix], gcsRemote(gcs));
    }
    return azure ? remote([azure.container, azure.prefix], azureRemote(azure)) : variables({ DESTINATION: VOLUME_DIR });
}

function remote(directory: (string | undefined)[], settings: Remote): Variables {
    const path = directory.filter((part) => part).join("/");
    return [...variables({ DESTINATION: `store:${path}` }), ...variables(settings, "RCLONE_CONFIG_STORE_")];
}

function s3Remote(s3: Plain<EtcdBackupS3>): Remote {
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
function s3CompatibleRemote({ endpoint, addressing }: Plain<EtcdBackupS3>): Remote {
    return {
        PROVIDER: "Other",
        ENDPOINT: endpoint,
        // rclone uses path-style addressing for S3-compatible services by default.
        FORCE_PATH_STYLE: addressing === EtcdS3Addressing.VirtualHost ? "false" : undefined,
        // Google, Ceph and many proxies rewrite Accept-Encoding or drop the parameter x-id, which breaks the signature.
        SIGN_ACCEPT_ENCODING: "false",
        USE_X_ID: "false",
    };
}

function azureRemote({ account, endpoint }: Plain<EtcdBackupAzure>): Remote {
    return { TYPE: "azureblob", ACCOUNT: account, ENDPOINT: endpoint, NO_CHECK_CONTAINER: "true" };
}

function gcsRemote({ endpoint }: Plain<EtcdBackupGcs>): Remote {
    return {
        TYPE: "gcs",
        // The client appends its paths to this URL.
        ENDPOINT: endpoint?.replace(/\/?$/, "/"),
        NO_CHECK_BUCKET: "true",
        // Sends no ACL, which a bucket with uniform access would refuse.
        BUCKET_POLICY_ONLY: "true",
    };
}
