/** The keys in the Secret of `backup.encryptionKeySecret`: `key`, and previous ones under any other name. Files name a key by its fingerprint. */
import { execFileSync } from "child_process";
import { createHash } from "crypto";
import * as fs from "fs";

import { Failure, secretPath, variable } from "../support";

export interface Key {
    /** Its entry in the Secret. */
    name: string;
    text: Buffer;
    fingerprint: string;
}

/** A shorter key could be guessed from its fingerprint. */
const STRONG_KEY = /^[ -~]{32,}$/;
const MANUAL = "See docs/backups.md, 'Encryption'";

/** The keys that the Secret has now. Line breaks are not part of a key. */
export function readKeys(): Key[] {
    const directory = secretPath("backup-key");
    const isEntry = (name: string): boolean =>
        !name.startsWith(".") && Boolean(fs.statSync(`${directory}/${name}`, { throwIfNoEntry: false })?.isFile());
    const names = fs.existsSync(directory) ? fs.readdirSync(directory).filter(isEntry) : [];
    return names.map((name) => {
        const text = Buffer.from(fs.readFileSync(`${directory}/${name}`, "latin1").replace(/[\r\n]/g, ""), "latin1");
        return { name, text, fingerprint: createHash("sha256").update(text).digest("hex").slice(0, 16) };
    });
}

/** The key for new files, or undefined if encryption is off. */
export function currentKey(): Key | undefined {
    const secret = process.env.ENCRYPTED_WITH;
    if (!secret) {
        return undefined;
    }
    const key = readKeys().find(({ name }) => name === "key");
    if (!key) {
        const problem = `does not exist in namespace ${variable("POD_NAMESPACE")}, or it has no entry named key`;
        throw new Failure("key", `Secret ${secret} ${problem}. ${MANUAL}`);
    }
    if (!STRONG_KEY.test(key.text.toString("latin1"))) {
        const rule = "ASCII text of at least 32 characters, such as the output of openssl rand -base64 32";
        throw new Failure("key", `the key in Secret ${secret} must be ${rule}`);
    }
    return key;
}

export function findKey(fingerprint: string): Key {
    const secret = process.env.ENCRYPTED_WITH;
    const need = `the backup is encrypted with the key of fingerprint ${fingerprint}`;
    if (!secret) {
        throw new Failure("key", `${need}. Put that key into a Secret and set backup.encryptionKeySecret. ${MANUAL}`);
    }
    const keys = readKeys();
    const key = keys.find((each) => each.fingerprint === fingerprint);
    if (!key) {
        const known = keys.map((each) => `${each.name} (${each.fingerprint})`).join(", ") || "no entries";
        throw new Failure(
            "key",
            `${need}, but Secret ${secret} has ${known}. Add that key to the Secret under any name`,
        );
    }
    return key;
}

/** By fingerprint. The archiver uploads every few seconds, and each result takes a process. */
const obscured = new Map<string, string>();

function obscure({ text, fingerprint }: Key): string {
    if (!obscured.has(fingerprint)) {
        const output = execFileSync("rclone", ["--config=", "obscure", "-"], { input: text, encoding: "utf8" });
        obscured.set(fingerprint, output.trim());
    }
    return obscured.get(fingerprint)!;
}

/** Configures the remote `sealed:`, which shows the files of `remote` that end in `suffix`, decrypted and without that suffix. */
export const sealedRemote = (key: Key, remote: string, suffix: string): NodeJS.ProcessEnv => ({
    RCLONE_CONFIG_SEALED_TYPE: "crypt",
    RCLONE_CONFIG_SEALED_REMOTE: remote,
    RCLONE_CONFIG_SEALED_SUFFIX: suffix,
    RCLONE_CONFIG_SEALED_FILENAME_ENCRYPTION: "off",
    RCLONE_CONFIG_SEALED_PASSWORD: obscure(key),
});
