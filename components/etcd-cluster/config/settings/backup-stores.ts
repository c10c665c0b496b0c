/** The stores in which backups may be kept: what each is told of itself. */
import { EtcdS3Addressing, EtcdS3Encryption } from "../../args";
import { isObjectName, isOneOf, isText } from "../validation/checks";
import type { Parts } from "../validation/parts";
import type { Problem } from "../validation/problem";

function oneOf(choices: Record<string, string>): Parts[string] {
    const all = Object.values(choices);
    return { check: isOneOf(all), allowed: all.join(", ") };
}

const HOST = "([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\\[[0-9a-fA-F:]+\\])(:\\d{1,5})?";
const PATH = "[A-Za-z0-9_][A-Za-z0-9._-]*(/[A-Za-z0-9_][A-Za-z0-9._-]*)*";

function prefixIn(what: string): Parts[string] {
    return {
        check: isText(new RegExp(`^${PATH}$`), 200),
        allowed: `a folder in the ${what}: names of A-Z a-z 0-9 . _ - parted by single slashes`,
    };
}

export const S3: Parts = {
    bucket: {
        check: isText(/^[A-Za-z0-9][A-Za-z0-9._-]{1,61}[A-Za-z0-9]$/),
        allowed: "the name of an existing bucket: 3 to 63 characters of A-Z a-z 0-9 . _ -",
        required: true,
    },
    secret: {
        check: isObjectName,
        allowed: "the name of a Secret with access-key-id and secret-access-key, in the namespace of the cluster",
        required: true,
    },
    endpoint: {
        check: isText(new RegExp(`^https?://${HOST}$`), 300),
        allowed: "a URL such as https://s3.example.org:9000, without a path",
    },
    region: { check: isText(/^[a-z0-9]([a-z0-9-]*[a-z0-9])?$/, 63), allowed: "a region such as eu-central-1" },
    prefix: prefixIn("bucket"),
    addressing: oneOf(EtcdS3Addressing),
    encryption: oneOf(EtcdS3Encryption),
    kmsKey: {
        check: isText(/^[A-Za-z0-9][A-Za-z0-9:/_-]*$/, 2048),
        allowed:
            "the ARN or the ID of a key, such as arn:aws:kms:eu-central-1:111122223333:key/1234abcd-12ab-34cd-56ef-1234567890ab",
    },
};

export const AZURE: Parts = {
    container: {
        check: isText(/^[a-z0-9](-?[a-z0-9]){2,62}$/, 63),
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
        allowed: "the name of a Secret with account-key or sas-url, in the namespace of the cluster",
        required: true,
    },
    endpoint: {
        check: isText(new RegExp(`^https?://${HOST}(/${PATH})?$`), 300),
        allowed: "the URL of the account's Blob service, such as https://ACCOUNT.blob.core.usgovcloudapi.net",
    },
    prefix: prefixIn("container"),
};

/** What does not go together. */
export function s3Contradictions({
    endpoint,
    region,
    addressing,
    encryption,
    kmsKey,
}: Record<string, unknown>): Problem[] {
    const found: [wrong: boolean, key: string, value: unknown, allowed: string][] = [
        [
            endpoint === undefined && region === undefined,
            "region",
            region,
            "a region of AWS such as eu-central-1; or endpoint is set",
        ],
        [
            endpoint === undefined && addressing === EtcdS3Addressing.Path,
            "addressing",
            addressing,
            "virtual-host, or not set: AWS has the bucket in the host; or endpoint is set",
        ],
        [
            kmsKey !== undefined && encryption !== EtcdS3Encryption.KMS,
            "kmsKey",
            kmsKey,
            "not set, or with encryption aws:kms",
        ],
    ];
    return found
        .filter(([wrong]) => wrong)
        .map(([, key, value, allowed]) => ({ key: `backup.s3.${key}`, value, allowed }));
}
