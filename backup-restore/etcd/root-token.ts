/** Acts as root on a temporary etcd without the password, by signing JWTs with that etcd's own key. The pod has the data files anyway. */
import { createHmac, randomBytes } from "crypto";
import * as fs from "fs";
import * as path from "path";

/** Reads need a token with exactly the current auth revision. All other requests accept a higher one. */
export const ANY_AUTH_REVISION = 1e15;

export interface Signer {
    /** The value of etcd's flag `--auth-token`. */
    flag: string;
    sign(authRevision: number): string;
}

/** Writes a new key to `directory`. */
export function createSigner(directory: string): Signer {
    const key = randomBytes(32).toString("hex");
    const file = path.join(directory, "key");
    fs.writeFileSync(file, key, { mode: 0o600 });
    const encode = (value: object): string => Buffer.from(JSON.stringify(value)).toString("base64url");
    return {
        flag: `jwt,sign-method=HS256,priv-key=${file}`,
        sign(revision) {
            const claims = `${encode({ alg: "HS256", typ: "JWT" })}.${encode({ username: "root", revision })}`;
            return `${claims}.${createHmac("sha256", key).update(claims).digest("base64url")}`;
        },
    };
}
