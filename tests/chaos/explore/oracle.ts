/** The checker: pure functions that return the invariant violations in a history. */
import type { History } from "./history";
import {
    refusedRequest,
    unjustifiedQuarantine,
    staleRequest,
    unwritableJoin,
    desiredMemberRemoved,
} from "./oracle-members";
import { divergence, lostWrites, type Reading, secondCluster } from "./oracle-writes";
import type { Violation } from "./violation";

/** `found` is undefined if no pod could read the keys. */
export function findViolations(history: History, found: Reading | undefined): Violation[] {
    return [
        ...(found ? lostWrites(history, found) : []),
        ...secondCluster(history),
        ...divergence(history),
        ...unwritableJoin(history),
        ...desiredMemberRemoved(history),
        ...unjustifiedQuarantine(history),
        ...staleRequest(history),
        ...refusedRequest(history),
    ];
}
