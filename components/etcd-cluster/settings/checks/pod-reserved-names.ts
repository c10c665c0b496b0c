/** Names, paths and ports that pod overrides must not take. A test compares these lists with the rendered pods. */
import { ARCHIVER_CONTAINER, CLIENT_PORT, CONTAINER, METRICS_PORT, PEER_PORT, PVC_TEMPLATE } from "../../names";

/** The containers that run the scripts, in member pods and Jobs. */
export const RESERVED_CONTAINERS = [
    CONTAINER,
    "rollout",
    "watch",
    "publish",
    "gate",
    "serve",
    "place",
    "check-store",
    "own-volume",
    "list-backups",
    ARCHIVER_CONTAINER,
    "courier",
    "source-courier",
    "defragment",
    "replace-member",
    "check-storage",
    "test-volume",
    "check-secret",
];
export const RESERVED_INIT_CONTAINERS = [
    "toolbox",
    "kubectl",
    "ownership",
    "save",
    "copy",
    "verify",
    "etcd-tools",
    "store-tools",
];

export const RESERVED_VOLUMES = [
    ...[PVC_TEMPLATE, "toolbox", "state", "packed-scripts", "root-password", "jwt-key", "tls", "account"],
    // The rollout's list of users to create.
    "clients",
    // Migrations.
    ...["other-tls", "test-volume"],
    // Backup pods.
    ...["work", "store", "backup", "backup-key", "results"],
    ...["source-store", "source-backup", "source-backup-key"],
];
/** Volumes that the user's containers must not mount: the data, the scripts' tools and state, and the token key. */
export const PRIVATE_VOLUMES = [PVC_TEMPLATE, "toolbox", "state", "jwt-key"];

/** The mount paths of the program's volumes, and the directory of etcd's binaries. */
export const RESERVED_PATHS = [
    ...["/toolbox", "/state", "/scripts", "/packed-scripts", "/secrets", "/var/run/etcd", "/usr/local/bin"],
    ...["/work", "/backup", "/results", "/test-volume"],
];

export const RESERVED_PORTS = [CLIENT_PORT, PEER_PORT, METRICS_PORT];

/** Covers the slowest stop, when a member leaves: 145 s for scripts/member/pre-stop.sh and at least 30 s for etcd. */
export const GRACE_SECONDS = 180;
