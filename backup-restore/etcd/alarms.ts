import type { Connection } from "../../etcd-client/connection";

/** The actions of an alarm request. */
export const ACTIVATE = 1;
export const DISARM = 2;

export const NOSPACE = 1;

/** A snapshot keeps the alarms of members that no longer exist. */
export async function disarmAlarms(etcd: Connection): Promise<void> {
    for (const alarm of (await etcd.call("Maintenance/Alarm")).alarms) {
        await etcd.call("Maintenance/Alarm", { action: DISARM, ...alarm });
    }
}
