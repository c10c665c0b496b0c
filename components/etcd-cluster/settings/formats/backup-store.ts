/** Validation for the fields of `backup.s3`, `backup.azure` and `backup.gcs`. */
import {
    EtcdS3Addressing,
    EtcdS3Encryption,
    type EtcdBackupAzure,
    type EtcdBackupGcs,
    type EtcdBackupS3,
} from "../types/backup";
import { isObjectName, isText } from "../values/checks";
import { fieldConflicts, oneOf, type Fields } from "../values/fields";
import type { Problem } from "../values/problem";
import { address, withoutOuterSlashes } from "../values/scalar-spelling";

const HOST = "([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\\[[0-9a-fA-F:]+\\])(:\\d{1,5})?";
const PATH = "[A-Za-z0-9_][A-Za-z0-9._-]*(/[A-Za-z0-9_][A-Za-z0-9._-]*)*";

export const isServerUrl = isText(new RegExp(`^https?://${HOST}/?$`), 300);

function prefixIn(what: string): Fields[string] {
    return {
        check: isText(new RegExp(`^${PATH}$`), 200),
        spelling: withoutOuterSlashes,
        allowed: `a path in the ${what}: names of A-Z a-z 0-9 . _ - separated by single slashes`,
    };
}

export const S3: Fields<EtcdBackupS3> = {
    bucket: {
        check: isText(/^[A-Za-z0-9][A-Za-z0-9._-]{1,61}[A-Za-z0-9]$/),
        spelling: withoutOuterSlashes,
        allowed: "the name of an existing bucket: 3 to 63 characters of A-Z a-z 0-9 . _ -",
        required: true,
    },
    secret: {
        check: isObjectName,
        allowed:
            "the name of a Secret in the cluster's namespace with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY",
    },
    endpoint: {
        check: isText(new RegExp(`^https?://${HOST}$`), 300),
        spelling: address,
        allowed: "a URL such as https://s3.example.org:9000, without a path",
    },
    region: { check: isText(/^[a-z0-9]([a-z0-9-]*[a-z0-9])?$/i, 63), allowed: "a region such as eu-central-1" },
    prefix: prefixIn("bucket"),
    addressing: oneOf(EtcdS3Addressing),
    encryption: oneOf(EtcdS3Encryption),
    kmsKey: {
        check: isText(/^[A-Za-z0-9][A-Za-z0-9:/_-]*$/, 2048),
        allowed:
            "a key ARN or ID such as arn:aws:kms:eu-central-1:111122223333:key/1234abcd-12ab-34cd-56ef-1234567890ab",
    },
};

export const AZURE: Fields<EtcdBackupAzure> = {
    container: {
        check: isText(/^[a-z0-9](-?[a-z0-9]){2,62}$/, 63),
        spelling: withoutOuterSlashes,
        allowed: "the name of an existing container: 3 to 63 characters of a-z 0-9, and single dashes between them",
        required: true,
    },
    account: {
        check: isText(/^[a-z0-9]{3,24}$/),
        allowed: "the name of a storage account: 3 to 24 characters of a-z 0-9",
        required: true,
    },
    secret: {
        check: isObjectName,
        allowed: "the name of a Secret in the cluster's namespace with the key account-key or sas-url",
    },
    endpoint: {
        check: isText(new RegExp(`^https?://${HOST}(/${PATH})?$`), 300),
        spelling: address,
        allowed: "the URL of the account's Blob service, such as https://ACCOUNT.blob.core.usgovcloudapi.net",
    },
    prefix: prefixIn("container"),
};

export const GCS: Fields<EtcdBackupGcs> = {
    bucket: {
        check: isText(/^[a-z0-9][a-z0-9._-]{1,220}[a-z0-9]$/),
        spelling: withoutOuterSlashes,
        allowed: "the name of an existing bucket: 3 to 222 characters of a-z 0-9 . _ -",
        required: true,
    },
    secret: {
        check: isObjectName,
        allowed: "the name of a Secret in the cluster's namespace with the key service-account.json",
    },
    endpoint: {
        check: isText(new RegExp(`^https?://${HOST}(/${PATH})?/?$`), 300),
        spelling: address,
        allowed: "the URL of the JSON API, such as https://storage-example.p.googleapis.com/storage/v1/",
    },
    prefix: prefixIn("bucket"),
};

export function s3Conflicts(path: string, s3: Record<string, unknown>): Problem[] {
    const { endpoint, region, addressing, encryption, kmsKey } = s3;
    return fieldConflicts(path, s3, [
        [
            endpoint === undefined && region === undefined,
            "region",
            `Set it to an AWS region such as eu-central-1, or set ${path}.endpoint.`,
        ],
        [
            endpoint === undefined && addressing === EtcdS3Addressing.Path,
            "addressing",
            `AWS uses virtual-host addressing. Unset addressing, or set ${path}.endpoint.`,
        ],
        [
            kmsKey !== undefined && encryption !== EtcdS3Encryption.KMS,
            "kmsKey",
            `It requires ${path}.encryption aws:kms. Set that, or unset kmsKey.`,
        ],
    ]);
}
