/** Authentication, the root password, login tokens and the cluster token. */
import { PASSWORD_KEY } from "../../names";
import { EtcdAuthTokenType } from "../types/credentials";
import { isInteger, isObjectName, isText, secondsIn } from "../values/checks";
import { duration } from "../values/durations";
import { BOOLEAN, choiceOf, REFUSED, RESTARTS, type Settings } from "../values/setting";

/** 72 characters is etcd's limit. An existing password may be longer, because older versions ignored the excess. */
const PASSWORDS = "8 to 72 printable ASCII characters";

/** The Secret's key that holds the old password during a rotation. */
export const PREVIOUS_KEY = "previous";

export const DEFAULT_TOKEN_TTL: Record<EtcdAuthTokenType, string> = { simple: "24h", jwt: "10m" };

/** Shell metacharacters are safe here because the password is passed in a file. */
const isPassword = isText(/^[\x20-\x7e]{8,72}$/);

const isSecretKey = isText(/^(?!\.\.|\.$)[-._a-zA-Z0-9]+$/, 253);

export const CREDENTIALS = {
    auth: {
        ...BOOLEAN,
        default: true,
        description: "Whether clients must log in",
        details:
            "With `false`, everyone who can reach the client port has full access, so restrict it with `clientNamespaces` or `tlsClientAuth`. Users, roles and the root password are kept for when it is turned on again",
        change: RESTARTS,
    },
    authTokenType: {
        ...choiceOf(EtcdAuthTokenType),
        type: "EtcdAuthTokenType",
        defaultText: "`simple` in a new stack, or `jwt` with `joinExisting`",
        description: "The kind of login token: `simple` or `jwt`",
        details: "Clients that log in with a certificate use none. Tokens can be guessed while it changes",
        change: `${RESTARTS}, and [needs care](docs/clients.md#change-the-token-type)`,
    },
    authTokenTtl: {
        kind: "text",
        check: (value) => secondsIn(value) >= secondsIn("10s") && secondsIn(value) <= secondsIn("365d"),
        spelling: duration,
        allowed: "a whole number of seconds, minutes, hours or days from 10s to 365d, such as 24h",
        defaultText: `\`${DEFAULT_TOKEN_TTL.simple}\` for simple tokens, \`${DEFAULT_TOKEN_TTL.jwt}\` for JWTs`,
        description: "How long a login token is valid: a simple token after its last use, and a JWT after the login",
        details: "From `10s` to `365d`",
        examples: ["10m", "1h"],
        change: RESTARTS,
    },
    rootPassword: {
        kind: "text",
        check: isPassword,
        allowed: PASSWORDS,
        secret: true,
        defaultText: "generated",
        description: `Root password, ${PASSWORDS}. Set it with \`--secret\``,
        examples: ["first-password", "second-password"],
        change: "is refused without `previousRootPassword`, unless it is the current password; with it, the password is rotated, and etcd restarts in one pod at a time",
        refusal:
            "etcd would keep the old password while the Secret holds the new one. To rotate it, set previousRootPassword to the current password (pulumi stack output rootPassword --show-secrets). To use the PVCs of a destroyed stack, revert it and run pulumi up, which prints the step",
    },
    previousRootPassword: {
        kind: "text",
        check: isText(/^[\x20-\x7e]{8,128}$/),
        allowed: "8 to 128 printable ASCII characters",
        secret: true,
        description:
            "The current password (the output `rootPassword`), during a rotation. The new password must not contain spaces. Set it with `--secret`, and unset it after `pulumi up` succeeds",
        examples: ["first-password", "second-password"],
        needs: { rootPassword: "third-password" },
        change: "lets the members replace this password with `rootPassword` or the generated one",
    },
    rootPasswordSecret: {
        kind: "text",
        check: isObjectName,
        allowed: "the name of a Secret",
        description: "An existing Secret with the root password, instead of `rootPassword`",
        details:
            "The stack never reads the Secret, so the output `rootPassword` is undefined. To rotate, write the new password, without spaces, to the key `rootPasswordSecretKey` and the old one to `previous`. Members apply it within a minute or two, without `pulumi up`",
        examples: ["etcd-root", "from-vault"],
        change: `${RESTARTS}, and must keep the password`,
    },
    rootPasswordSecretKey: {
        kind: "text",
        check: (value) => isSecretKey(value) && value !== PREVIOUS_KEY,
        allowed: `a key of a Secret other than ${PREVIOUS_KEY}, made of A-Z a-z 0-9 . _ -`,
        default: PASSWORD_KEY,
        description: "The key that holds the password in `rootPasswordSecret`",
        examples: ["etcd-root-password", "value"],
        needs: { rootPasswordSecret: "etcd-root" },
        change: RESTARTS,
    },
    initialClusterToken: {
        kind: "text",
        check: isText(/^[A-Za-z0-9._-]{1,64}$/),
        verbatim: true,
        allowed: "1 to 64 characters of A-Z a-z 0-9 . _ -",
        defaultText: "generated",
        description: "Identifies the cluster's data; 1 to 64 characters of A-Z a-z 0-9 . _ -",
        details: "Members refuse a volume with a different token, unless `confirmKeptVolumes` names it",
        examples: ["orders", "sessions"],
        change: REFUSED,
        refusal:
            "it identifies the data on the volumes. To reuse PVCs from an earlier stack, destroy the cluster, which keeps the PVCs unless deletePvcsOnDestroy is set, and then pulumi up with their token. See docs/operations.md, 'Destroy and recreate'",
    },
    jwtKeyGeneration: {
        kind: "integer",
        plain: "is part of the key's resource name",
        check: isInteger(0, 999_999),
        allowed: "an integer from 0 to 999999",
        default: 0,
        description:
            "With `authTokenType: jwt`: generation of the key that signs login tokens. Raise it to rotate the key",
        details:
            "During the rollout, members reject tokens that were signed with the other key, and clients log in again. The old key is deleted when all members have the new one",
        examples: [1, 2],
        change: RESTARTS,
    },
} satisfies Partial<Settings>;
