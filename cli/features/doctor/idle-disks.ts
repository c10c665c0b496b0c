/** Gives the members of an idle cluster a few WAL syncs, because their samples say nothing about a disk that is not used. */
import { withMember } from "../../cluster/connection";
import { readViewOfAnyVersion, type View } from "../../cluster/view";
import { countRecent, SUSTAINED_COUNT } from "../../diagnosis/latency";

/** Two runs of the doctor, a minute apart, are then enough for a finding. */
const SYNCS = SUSTAINED_COUNT / 2;

/** Returns a newer view, unless the members have synced enough lately. */
export async function sampleIdleDisks(view: View): Promise<View> {
    const isIdle = view.members.every(({ report }) => countRecent(report?.samples ?? [], "wal") < SYNCS);
    // Other findings explain why root cannot list the members.
    if (!isIdle || !view.membership) {
        return view;
    }
    await withMember(view, async (etcd) => {
        // Listing the alarms changes nothing, but it goes through Raft, so each member syncs its WAL.
        for (let count = 0; count < SYNCS; count++) {
            await etcd.call("Maintenance/Alarm");
        }
    });
    return readViewOfAnyVersion(view.cluster);
}
