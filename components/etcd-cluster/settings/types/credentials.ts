/** The kind of token that a client gets when it logs in with a password. */
export const EtcdAuthTokenType = {
    /** Kept in the members' memory. It stays valid while it is used, and a member forgets it when it restarts. */
    Simple: "simple",
    /** Signed. It survives restarts, but expires at a fixed time and whenever any user or role changes. */
    Jwt: "jwt",
} as const;
export type EtcdAuthTokenType = (typeof EtcdAuthTokenType)[keyof typeof EtcdAuthTokenType];
