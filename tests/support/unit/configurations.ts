// Configurations that together register every kind of resource that EtcdCluster has.
import type { EtcdClusterArgs } from "../../../components";

export const BACKUP_NAME = "20261127T030000Z-48211-0b2c0000-0000-4000-8000-000000000000";

/** With `backup`, these arguments register the restore Job of a rollback. */
export const ROLLBACK = {
    recoverFrom: 1,
    recoverSnapshot: "backup:latest",
    confirmRollback: `${BACKUP_NAME}@cdf818194e3a8c32`,
} satisfies EtcdClusterArgs;

export const CONFIGURATIONS = {
    default: {},
    everything: {
        replicas: 2,
        allowDowngrade: true,
        storageClass: "fast",
        storageSelector: { disk: "ssd" },
        storageSize: "5Gi",
        defragmentation: "@hourly",
        replaceLostMemberAfter: "15m",
        memberServices: { type: "NodePort" },
        egress: "restricted",
        rootPassword: "new-password",
        previousRootPassword: "old-password",
        jwtKeyGeneration: 7,
        tlsClientAuth: true,
        tlsCaGenerations: [2, 1],
        clients: {
            orders: { access: [{ prefix: "/orders/" }, { key: "a", rights: "read" }], generations: [2, 1] },
            admin: { admin: true, login: "certificate", namespace: "ops" },
        },
        recoverFrom: 1,
        recoverSnapshot: "backup:latest",
        acceptVolumes: "accepted",
        backup: {
            schedule: "@daily",
            beforeChange: "try",
            s3: { bucket: "backups", secret: "store-keys", region: "eu-west-1" },
        },
        monitoring: { enabled: true },
        monitoringNamespace: "monitoring",
    },
    "cert-manager": { tls: "cert-manager", clients: { orders: { admin: true } }, rootPasswordSecret: "mine" },
    "storage migration": { storageClass: "fast", confirmStorageMigration: "1Gi@fast", pvcLabels: { team: "a" } },
    "TLS migration": {
        tls: "cert-manager",
        tlsCaGenerations: [2],
        tlsMigration: { stage: "prepare", from: "generated" },
        restartTrigger: "today",
    },
    continuous: {
        recoverFrom: 0,
        recoverSnapshot: "archive:latest",
        backup: {
            schedule: "@daily",
            recoveryWindow: "7d",
            s3: { bucket: "backups", secret: "store-keys", region: "eu-west-1" },
        },
        monitoring: { enabled: true },
        monitoringNamespace: "monitoring",
    },
    adopt: { tls: "off", adopt: true, initialClusterToken: "token", version: "3.5.40", enableV2: true },
    join: { tls: "off", joinExisting: ["http://old-0.example:2379"], rootPassword: "old-password" },
} satisfies Record<string, EtcdClusterArgs>;
