/**
 * rclone is configured only through its environment, so that no credential appears in a file, an argument or a log. The pod template
 * sets the other options of the remote `store`. The Secret is read for each call, so a rotation needs no restart.
 */
import * as fs from "fs";

import { Failure, secretPath, variable } from "../support";

type Environment = NodeJS.ProcessEnv;

/** The node's credential services. */
const NEVER_PROXIED = ["169.254.0.0/16", "fd00:ec2::/32", "metadata.google.internal"];
const PROXY_URL = /^([a-z0-9]+:\/\/)?(([\w.:~!$&()*+,;=@-]|%[0-9a-fA-F]{2})+@)?[[\]\w.:-]+\/?$/;

export function rcloneEnvironment(): Environment {
    const retries = process.env.STORE_RETRIES ?? "3";
    const pause = `${process.env.STORE_PAUSE ?? 60}s`;
    return {
        ...process.env,
        RCLONE_ASK_PASSWORD: "false",
        RCLONE_LOG_LEVEL: "ERROR",
        RCLONE_RETRIES: retries,
        RCLONE_LOW_LEVEL_RETRIES: retries,
        RCLONE_CONTIMEOUT: pause,
        RCLONE_TIMEOUT: pause,
        // A partial upload may have its final name: without a manifest it is ignored, and deleted later.
        RCLONE_INPLACE: "true",
        // rclone takes an ETag for an MD5, which it is not under SSE-KMS. This program compares every download itself.
        RCLONE_IGNORE_CHECKSUM: "true",
        ...LOGINS[process.env.RCLONE_CONFIG_STORE_TYPE ?? ""]?.(),
        ...trustedCa(),
        ...proxy(),
    };
}

const LOGINS: Record<string, () => Environment> = { s3: s3Login, azureblob: azureLogin, gcs: gcsLogin };

/** The first of these entries that the Secret has, without line breaks, and without the quotes that kubectl keeps from an env file. */
function readEntry(...names: string[]): string | undefined {
    const file = names.map((name) => secretPath("store", name)).find(hasContent);
    return (
        file &&
        fs
            .readFileSync(file, "utf8")
            .replace(/[\r\n]/g, "")
            .replace(/^(["'])(.*)\1$/, "$2")
    );
}

const hasContent = (file: string): boolean => Boolean(fs.statSync(file, { throwIfNoEntry: false })?.size);

/** Lets the cloud's SDK find the ServiceAccount's identity, or throws because those entries are missing. */
function identityLogin(entries: string): Environment {
    if (!process.env.STORE_IDENTITY) {
        const namespace = variable("POD_NAMESPACE");
        throw new Failure(
            "store",
            `the store's Secret does not exist in namespace ${namespace}, or it has no ${entries}`,
        );
    }
    return { RCLONE_CONFIG_STORE_ENV_AUTH: "true" };
}

function s3Login(): Environment {
    const id = readEntry("access-key-id", "AWS_ACCESS_KEY_ID");
    if (id === undefined) {
        return identityLogin("access-key-id or AWS_ACCESS_KEY_ID");
    }
    const key = readEntry("secret-access-key", "AWS_SECRET_ACCESS_KEY");
    if (key === undefined) {
        throw new Failure("store", "the store's Secret has no secret-access-key or AWS_SECRET_ACCESS_KEY");
    }
    return {
        RCLONE_CONFIG_STORE_ACCESS_KEY_ID: id,
        RCLONE_CONFIG_STORE_SECRET_ACCESS_KEY: key,
        RCLONE_CONFIG_STORE_SESSION_TOKEN: readEntry("session-token", "AWS_SESSION_TOKEN"),
    };
}

function gcsLogin(): Environment {
    const file = secretPath("store", "service-account.json");
    return hasContent(file)
        ? { RCLONE_CONFIG_STORE_SERVICE_ACCOUNT_FILE: file }
        : identityLogin("service-account.json");
}

/** sas-url comes first, because it grants access to one container only. */
function azureLogin(): Environment {
    const url = readEntry("sas-url");
    if (url === undefined) {
        const key = readEntry("account-key");
        return key === undefined ? identityLogin("sas-url or account-key") : { RCLONE_CONFIG_STORE_KEY: key };
    }
    // rclone would log a malformed URL, token included.
    if (!/^https?:\/\/[!-~]*\?[!-~]+$/.test(url) || !URL.canParse(url)) {
        const form = "https://ACCOUNT.blob.core.windows.net/CONTAINER?TOKEN";
        throw new Failure("store", `sas-url in the store's Secret must have the form ${form}, without spaces`);
    }
    return { RCLONE_CONFIG_STORE_SAS_URL: url };
}

function trustedCa(): Environment {
    const file = secretPath("store", "ca.crt");
    // The clouds' SDKs request tokens with a client of their own. Unlike AWS_CA_BUNDLE, SSL_CERT_DIR keeps the public CAs.
    const directories = `${secretPath("store")}:${process.env.SSL_CERT_DIR ?? "/etc/ssl/certs"}`;
    return fs.existsSync(file) ? { RCLONE_CA_CERT: file, SSL_CERT_DIR: directories } : {};
}

/** The store's proxy, or else the one that the platform has injected. */
function proxy(): Environment {
    const url = readEntry("proxy-url") ?? process.env.STORE_PROXY;
    if (!url) {
        return { NO_PROXY: [...NEVER_PROXIED, process.env.PLATFORM_NO_PROXY].join() };
    }
    // rclone would take a part of a malformed URL for the host, or use no proxy at all.
    if (!PROXY_URL.test(url)) {
        throw new Failure(
            "store",
            "backup.proxy, or proxy-url in the store's Secret, must have the form http://USER:PASSWORD@HOST:PORT. Percent-encode special characters in the password",
        );
    }
    return { HTTPS_PROXY: url, HTTP_PROXY: url, NO_PROXY: NEVER_PROXIED.join() };
}
