/** The refusals that several plans share. */
import { Refusal } from "../terminal/errors";
import { isLeaving, mayBeServing } from "./evidence";
import { findPendingRequest } from "./recovery-request";
import type { Member, View } from "./view";

export const refusal = ({ cluster }: View, why: string): Refusal => new Refusal(why, cluster.command("doctor"));

/** Refuses during a recovery, unless the member is down: the recovery is probably waiting for its repair. */
export function refuseIfBusy(view: View, member: Member): void {
    if (findPendingRequest(view) && !isLeaving(member) && mayBeServing(member)) {
        throw refusal(
            view,
            "a recovery or restore is under way, and may stop a member at any moment. Wait until it has ended.",
        );
    }
}
