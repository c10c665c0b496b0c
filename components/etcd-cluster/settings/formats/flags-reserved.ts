/** The etcd flags that the program manages, each with the reason or the setting to use instead. */

const SCRIPTS = "the scripts set it at every start";
const TLS = "tls and its related settings control it";
const LOG = "etcd logs to the container's output, where kubectl reads it, and a log file would fill the volume";
const V2 = "clients use the v3 API";

/** A flag is matched by prefix, and the first match wins. */
export const RESERVED_FLAGS: [prefix: string, reason: string][] = [
    ["name", SCRIPTS],
    ["data-dir", SCRIPTS],
    ["wal-dir", "the scripts expect the WAL in the data directory"],
    ["listen-", SCRIPTS],
    ["advertise-client-urls", SCRIPTS],
    ["initial-", SCRIPTS],
    ["discovery", "members find each other through their Service"],
    ["force-new-cluster", "use recoverFrom to recover from a lost quorum"],
    ["config-file", "etcd would ignore all other flags"],
    ["strict-reconfig-check", "it protects the quorum during membership changes"],
    ["pre-vote", "the scripts enable it so that a returning member does not cause an election"],
    ["max-learners", "the limit of one learner makes members join one at a time"],
    ["unsafe-no-fsync", "acknowledged writes would be lost"],
    ["socket-reuse-port", "a hung etcd process and its replacement would share the port"],
    ["memory-mlock", "the container may not lock memory"],
    ["experimental-memory-mlock", "the container may not lock memory"],
    ["quota-backend-bytes", "quotaBackendBytes sets it"],
    ["auto-compaction-", "autoCompaction sets it"],
    ["auth-token", "authTokenType and authTokenTtl set it"],
    ["cert-file", TLS],
    ["key-file", TLS],
    ["trusted-ca-file", TLS],
    ["client-c", TLS],
    ["client-key-file", TLS],
    ["peer-", TLS],
    ["experimental-peer-", TLS],
    ["auto-tls", TLS],
    ["self-signed-cert-validity", TLS],
    ["log-outputs", LOG],
    ["enable-log-rotation", LOG],
    ["log-rotation-config-json", LOG],
    ["log-package-levels", "log-level sets it"],
    ["debug", "log-level sets it"],
    ["proxy", V2],
    ["enable-v2", "enableV2 sets it"],
    ["v2-deprecation", V2],
    ["experimental-enable-v2v3", V2],
    ["next-cluster-version-compatible", "use the version setting to revert an upgrade"],
];
