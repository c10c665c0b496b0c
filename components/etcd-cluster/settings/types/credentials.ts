// Authentication, the root password, login tokens and the cluster token.
import type * as pulumi from "@pulumi/pulumi";

/** The kind of token that a client gets when it logs in with a password. */
export const EtcdAuthTokenType = {
    /** Kept in the members' memory. It stays valid while it is used, and a member forgets it when it restarts. */
    Simple: "simple",
    /** Signed. It survives restarts, but expires at a fixed time and whenever any user or role changes. */
    Jwt: "jwt",
} as const;
export type EtcdAuthTokenType = (typeof EtcdAuthTokenType)[keyof typeof EtcdAuthTokenType];

export interface CredentialArgs {
    /**
     * Whether clients must log in. With `false`, everyone who can reach the client port has full access, so restrict it with
     * `clientNamespaces` or `tlsClientAuth`. Users, roles and the root password are kept for when it is turned on again.
     * Changing it restarts one member at a time.
     * @default true
     */
    auth?: pulumi.Input<boolean>;
    /**
     * The kind of login token. Clients that log in with a certificate use none.
     * Changing it restarts one member at a time. Tokens can be guessed meanwhile; see docs/clients.md.
     * @default "simple", or "jwt" with `joinExisting`; a stack that is older than this setting keeps "jwt"
     */
    authTokenType?: pulumi.Input<EtcdAuthTokenType>;
    /**
     * How long a login token is valid, from `10s` to `365d`: a simple token after its last use, and a JWT after the login.
     * Changing it restarts one member at a time.
     * @default "24h" for simple tokens, "10m" for JWTs
     */
    authTokenTtl?: pulumi.Input<string>;
    /**
     * The root password: 8 to 72 printable ASCII characters. Treated as a secret.
     * Changing it is refused without `previousRootPassword`. With that, the password is rotated without a restart.
     * @default generated, 32 characters
     */
    rootPassword?: pulumi.Input<string>;
    /**
     * The current password (the output `rootPassword`), during a rotation. `rootPassword` is then the new password, without
     * spaces; if it is unset, a new one is generated. Keep this set until `pulumi up` succeeds. Treated as a secret.
     * Changing it alone restarts no members.
     * @default none
     */
    previousRootPassword?: pulumi.Input<string>;
    /**
     * An existing Secret with the root password (8 to 72 printable ASCII characters), instead of
     * `rootPassword`. The stack never reads the Secret, so the output `rootPassword` is undefined. To rotate, write the new
     * password, without spaces, to the key `rootPasswordSecretKey` and the old one to `previous`. Members apply it within a minute or two, without
     * `pulumi up`.
     * Changing it restarts one member at a time. The new Secret, or `rootPassword`, must hold the current password.
     * @default none: the component creates a Secret
     */
    rootPasswordSecret?: pulumi.Input<string>;
    /**
     * The key that holds the password in `rootPasswordSecret`.
     * Changing it restarts one member at a time.
     * @default "password"
     */
    rootPasswordSecretKey?: pulumi.Input<string>;
    /**
     * Identifies the cluster's data; members refuse a volume with a different token, unless `confirmKeptVolumes` names it.
     * 1 to 64 characters of A-Z a-z 0-9 . _ -
     * Changing it is refused.
     * @default generated
     */
    initialClusterToken?: pulumi.Input<string>;
    /**
     * With `authTokenType: jwt`: generation of the key that signs login tokens, 0 to 999999. Raise it to rotate the key. During the rollout, members reject
     * tokens that were signed with the other key, and clients log in again.
     * Changing it restarts one member at a time. The old key is deleted when all members have the new one.
     * It cannot be an Output, because it is part of the key's resource name.
     * @default 0
     */
    jwtKeyGeneration?: number;
}
