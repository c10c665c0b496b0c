/** The refusals that several plans share. */
import { Refusal } from "../terminal/errors";
import { isLeaving, mayBeServing } from "./evidence";
import { findPendingRequest } from "./recovery-request";
import { findUnlockedJob } from "./versions";
import type { Member, View } from "./view";

export const refusal = ({ cluster }: View, why: string): Refusal => new Refusal(why, cluster.command("doctor"));

/** Refuses during a recovery or a Job that takes no lock, unless the member is down: that work is probably waiting for its repair. */
export function refuseIfBusy(view: View, member: Member): void {
    const job = findUnlockedJob(view);
    const activity = job ? `Job ${job}` : findPendingRequest(view) && "a recovery or restore";
    if (activity && !isLeaving(member) && mayBeServing(member)) {
        throw refusal(view, `${activity} is under way, and may stop a member at any moment. Wait until it has ended.`);
    }
}
