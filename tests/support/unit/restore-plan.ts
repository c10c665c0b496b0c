// The plan of a restore whose Job has prepared a backup for the cluster as the view shows it.
import type { View } from "../../../cli/cluster/view";
import { planRestore } from "../../../cli/features/restore/plan";
import type { Source } from "../../../cli/features/restore/source";
import type { RecoveryOptions } from "../../../cli/recovery/plan";
import type { PreparedRestore } from "../../../backup-restore/contract";

const REQUEST = "0 new backup-new.db";
const JOB = { kind: "Job", metadata: { name: "db-restore-now", annotations: { "etcd-cluster/request": REQUEST } } };

export const POINT = {
    ...{ kind: "backup" as const, name: "b1", revision: 40, time: 400_000, cluster: "db", clusterId: "c1" },
    ...{ namespace: "infra", stack: "etcd/prod", isOwn: true },
};

export function restorePlan(
    view: View,
    options: RecoveryOptions = {},
    prepared: Partial<PreparedRestore> = {},
    source: Partial<Source> = {},
) {
    const serves = view.members.some(({ report }) => report?.hasQuorum);
    const all: PreparedRestore = {
        ...{ name: "b1", source: POINT, confirmation: "b1@c1", keys: 1200, bytes: 3e6 },
        safety: serves ? "store" : "none",
        current: serves ? { keys: 1300, bytes: 4e6, revision: 90 } : undefined,
        users: { from: "source", coming: [], leftOut: [] },
        ...prepared,
    };
    const given = { given: "backup:b1", variable: "", purpose: "", isFile: false, ...source };
    return planRestore({ ...view, objects: [...view.objects, JOB] }, given, all, REQUEST, options);
}
