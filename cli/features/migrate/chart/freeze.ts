/** Stops writes as a rollback does: with alarm NOSPACE for a member that does not exist. Deletions still pass. */
import type { Connection } from "../../../../etcd-client/connection";
import { withEtcd } from "../../../cluster/connection";
import { isRollbackAlarm } from "../../../cluster/membership";
import { Refusal } from "../../../terminal/errors";
import { readBoundSource } from "./binding";
import type { Migration } from "./progress";
import { findOldAccess } from "./source";

const NOSPACE = 1;
const ACTIVATE = 1;
const DEACTIVATE = 2;

export const isFrozen = async (etcd: Connection): Promise<boolean> =>
    (await etcd.call("Maintenance/Alarm")).alarms.some(isRollbackAlarm);

export async function setFrozen(etcd: Connection, frozen: boolean): Promise<void> {
    await etcd.call("Maintenance/Alarm", { action: frozen ? ACTIVATE : DEACTIVATE, memberId: 1, alarm: NOSPACE });
}

/** Runs `work` on the source if it still has its data. A chart whose volumes were lost starts again empty, under the same cluster ID. */
export async function withSource<T>(migration: Migration, work: (etcd: Connection) => Promise<T>): Promise<T> {
    const { old, progress } = migration;
    await readBoundSource(migration);
    return withEtcd(await findOldAccess(old), async (etcd) => {
        const { clusterId, revision } = await etcd.position();
        if (clusterId !== progress.clusterId || revision < (progress.frozen?.revision ?? 0)) {
            throw new Refusal(`${old.name} no longer has the data with which this migration began.`);
        }
        return work(etcd);
    });
}
