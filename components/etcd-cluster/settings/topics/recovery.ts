/** Requests to recover from a lost quorum or a volume rollback. */
import { MAX_REPLICAS } from "../../names";
import { RECOVER_STORE_SETTING, recoverStoreLayout } from "../formats/recover-store";
import { isConfirmation, isInStore } from "../formats/recovery-points";
import { isInteger, isText } from "../values/checks";
import { NO_RESTART, type Settings } from "../values/setting";

const isFileName = isText(/^[A-Za-z0-9][A-Za-z0-9._-]*$/, 128);

const STORE = "decides which ServiceAccounts are created; its fields may be Outputs";

export const RECOVERY = {
    recoverFrom: {
        kind: "integer",
        plain: "decides whether the restore Job is created",
        check: isInteger(0, MAX_REPLICAS - 1),
        allowed: "an ordinal from 0 to `replicas` - 1",
        unset: -1,
        option: ({ recoverFrom, recoverSnapshot }) => recoverFrom ?? (recoverSnapshot === undefined ? undefined : 0),
        defaultText: "0 with `recoverSnapshot`",
        description: "Ordinal of the member to recover from after a lost quorum. Unset it afterwards",
        details:
            "That member restarts as a one-member cluster, and the others rejoin with empty data. The request runs once; unset it and set it again for another recovery",
        examples: [0, 1],
        change: "requests one recovery, which is refused while the cluster has a quorum unless `confirmRollback` is set",
    },
    recoverSnapshot: {
        kind: "text",
        plain: "decides whether the restore Job is created",
        check: (value) => isFileName(value) || (typeof value === "string" && isInStore(value)),
        allowed:
            "backup:latest, backup:NAME, backup:REVISION, backup:TIME with its zone such as backup:2026-11-27T03:00:00Z, the same with archive:, or the name of a file in the volume's root directory (1 to 128 characters of A-Z a-z 0-9 . _ -)",
        description:
            "[Restores](docs/config-procedures.md#restore) `backup:latest`, `backup:TIME`, `backup:REVISION`, `backup:NAME`, or a snapshot file on the volume of the member `recoverFrom`. The request runs once, and may then stay",
        details:
            "`backup:latest` is the newest point that the store can give, continuous backups included. Without those, `backup:2026-11-27T03:00:00Z` is the newest backup at or before that time; `archive:` in place of `backup:` refuses that",
        examples: ["snapshot.db"],
        change: "requests a new recovery",
    },
    recoverStore: {
        ...RECOVER_STORE_SETTING,
        type: "EtcdRecoverStore",
        layout: {
            plain: {
                recoverStore: "decides whether the objects for its restores are created; its fields may be Outputs",
                "recoverStore.s3": STORE,
                "recoverStore.azure": STORE,
                "recoverStore.gcs": STORE,
            },
            facts: recoverStoreLayout,
        },
        description:
            "[Another store](docs/disaster-recovery.md#restore-from-another-store) to restore from, and the `name` of the cluster in it. It is only read",
        details: "`latest`, times and revisions then mean that store. A backup's name is found in both stores",
        examples: [{ volume: "production-backups" }, { volume: "production-backups", name: "production" }],
        change: NO_RESTART,
    },
    confirmRollback: {
        kind: "text",
        check: isConfirmation,
        allowed: "SOURCE@CLUSTER-ID, as pulumi up prints it when a restore needs a confirmation",
        description:
            "Confirms that `recoverSnapshot` replaces the keys of a serving cluster, the data of a running member, or newer data in the store. `pulumi up` prints the value, which works once",
        details: "The value names the source and the cluster ID. Without it, `pulumi up` changes nothing",
        examples: ["20261127T030000Z-48211-0b2c0000-0000-4000-8000-000000000000@cdf818194e3a8c32"],
        needs: { recoverSnapshot: "backup:latest", backup: { schedule: "@daily", volume: "backups" } },
        change: "stops client writes, restores and takes a safety backup, if the value matches",
    },
    acceptVolumes: {
        kind: "text",
        check: isText(/^[A-Za-z0-9][A-Za-z0-9._-]*$/, 64),
        allowed: "any value not used before, such as a date: 1 to 64 characters of A-Z a-z 0-9 . _ -",
        description: "Any new value, such as a date. Confirms that all volumes were rolled back on purpose",
        details:
            "Writes after the volume snapshots were taken are lost. A value that was already set when a member was fenced has no effect. It is not needed while the cluster has a quorum, because a rolled-back member is then replaced",
        examples: ["2027-01-01", "again"],
        change: "starts a recovery from the newest of the fenced volumes",
    },
    confirmEmptyCluster: {
        kind: "text",
        check: isText(/^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}(-[0-9a-f]{1,16})?$/, 53),
        allowed: "the UID that pulumi up prints when it refuses to start an empty cluster",
        description:
            "Confirms that a stack starts without data, although it has had a cluster or its store may have backups. `pulumi up` prints the value, which works once",
        examples: ["0b2c6f1e-8d3a-4c57-9e41-7a5d2f90c3b8", "1b2c6f1e-8d3a-4c57-9e41-7a5d2f90c3b8"],
        change: "bootstraps an empty cluster, if the value matches and all volumes are empty",
    },
    confirmKeptVolumes: {
        kind: "text",
        check: isText(/^\d-[0-9a-f]{8}(,\d-[0-9a-f]{8})*$/, 128),
        allowed: "the list that pulumi up prints when it finds the volumes of a destroyed stack",
        description:
            "Confirms that a new stack continues with the data that `pulumi destroy` has kept. `pulumi up` prints the value, which works only for those PVCs",
        examples: ["0-0b2c6f1e", "0-0b2c6f1e,1-7a5d2f90"],
        change: "starts the members on the PVCs that it names, and gives root this stack's password",
    },
} satisfies Partial<Settings>;
