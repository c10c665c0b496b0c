/** Stops and resumes client writes, with alarm NOSPACE in the name of a member that does not exist. */
import { setTimeout as sleep } from "timers/promises";

import type { Connection } from "../../etcd-client/connection";
import { ACTIVATE, DISARM, NOSPACE } from "../etcd/alarms";
import { withMember } from "../etcd/members";
import { emitJobEvent } from "../kubernetes";
import { errorMessage, log, MINUTE, SECOND, Timer } from "../support";

const ROLLBACK_ALARM = { memberId: "1", alarm: NOSPACE };
/** It must fit into the pod's grace period of 30 seconds. */
const RESUME_LIMIT = 15 * SECOND;

export async function checkWritesStopped(etcd: Connection): Promise<boolean> {
    const { alarms } = await etcd.call("Maintenance/Alarm");
    return alarms.some(({ memberId, alarm }) => memberId === ROLLBACK_ALARM.memberId && alarm === NOSPACE);
}

/** Returns the last revision. The database of this member then has it, so it can become the safety copy without its WAL. */
export async function stopWrites(etcd: Connection): Promise<number> {
    await etcd.call("Maintenance/Alarm", { action: ACTIVATE, ...ROLLBACK_ALARM });
    const { revision } = await etcd.position();
    // etcd commits its database before it sends the first bytes of a snapshot.
    const snapshot = etcd.stream("Maintenance/Snapshot");
    const timer = setTimeout(() => snapshot.abort(new Error("etcd has not committed its database")), MINUTE);
    try {
        snapshot.send({});
        snapshot.end();
        await snapshot[Symbol.asyncIterator]().next();
    } finally {
        clearTimeout(timer);
        snapshot.abort();
    }
    return revision;
}

/** It needs no API server, and any member will do. Other alarms stay. */
export async function resumeWrites(): Promise<void> {
    for (const timeout = new Timer(RESUME_LIMIT); ; await sleep(SECOND)) {
        try {
            await withMember((etcd) => etcd.call("Maintenance/Alarm", { action: DISARM, ...ROLLBACK_ALARM }));
            return;
        } catch (error) {
            if (timeout.isDue) {
                const message = `client writes may still be stopped (${errorMessage(error)}). Unset the request and run pulumi up, or run etcd-cluster etcdctl -- alarm disarm`;
                log(message);
                return emitJobEvent({ type: "Warning", reason: "WritesStopped", message });
            }
        }
    }
}
