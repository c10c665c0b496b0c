/**
 * Rolls a serving cluster back, once the data is tested and on the member's volume:
 *
 *   1  stop client writes
 *   2  claim the request in the cluster state, over the members' veto
 *   3  the members stop, and the one with the data keeps its database as the safety copy and restores
 *
 * No step copies or reads the database. Until the claim, a failure lets the writes continue and leaves the data as it was.
 */
import { setTimeout as sleep } from "timers/promises";

import type { Connection } from "../../etcd-client/connection";
import type { PreparedRestore } from "../contract";
import { fetchAuthRevision } from "../etcd/logins";
import { withMember } from "../etcd/members";
import { errorMessage, Failure, MINUTE, SECOND, Timer, unlessAborted } from "../support";
import { fetchState, writeState, type State } from "./cluster-state";
import { discard } from "./deliver";
import { countKeys, type ServingCluster } from "./live";
import { checkOutdated, fetchWorkload } from "./pod";
import { consequence, report, ROLLBACK_BEGUN, waitFor } from "./progress";
import { memberUrl, podName, saveSafetyCopyCommand, type Request } from "./request";
import { formatSafetyRecord, prepareSafetyBackup } from "./safety";
import { checkWritesStopped, resumeWrites, stopWrites } from "./writes";

const KEPT_ROLLBACKS = 8;
const CLAIM_LIMIT = MINUTE;
/** After these answers, the API server has not applied a request. */
const REJECTED = /\((Forbidden|Unauthorized|Invalid|BadRequest|NotFound)\)|is invalid|is forbidden/;

const refusal = (message: string): Failure => new Failure("rollback", message);

/** Refuses, before any other work, a rollback that could not be completed. */
export async function checkRollbackPossible(request: Request, { data }: State): Promise<void> {
    await refuseOutdatedMembers(request);
    // The command's Job would create other users than the applications have.
    if (request.isCommanded && (data.logins ?? "") !== (process.env.LOGINS ?? "")) {
        throw refusal("a change to clients has not finished. Finish it with pulumi up, and then restore again");
    }
    const nonce = data["safety-copy"]?.split(" ")[0];
    if (nonce && !data["safety-saved"]?.startsWith(`${nonce} `) && data.rollback !== request.id) {
        const pod = podName(parseInt(data.rollback ?? "0"));
        throw refusal(
            `the data from before an earlier rollback is still only on the volume of ${pod}. First save it with ${saveSafetyCopyCommand()}`,
        );
    }
}

/** The scripts of another revision may ignore the claim. */
async function refuseOutdatedMembers(request: Request): Promise<void> {
    const outdated = await waitFor("the members' pods", async () => {
        const workload = await fetchWorkload(request);
        return Promise.all(workload.pods.map((pod) => checkOutdated(workload, pod)));
    });
    if (outdated.includes(true)) {
        throw refusal(
            "some members have not been restarted for an earlier change. Finish it with pulumi up, and then roll back. If you have set recoverSnapshot, unset it first",
        );
    }
}

/** `signal` is aborted when the pod is terminated. This cleans up before it ends for that. */
export async function rollBack(
    request: Request,
    plan: PreparedRestore,
    cluster: ServingCluster,
    signal: AbortSignal,
): Promise<void> {
    let hasStoppedWrites = false;
    let mayHaveClaimed = false;
    try {
        const comparison =
            plan.safety === "store" ? await unlessAborted(prepareSafetyBackup(request, plan), signal) : undefined;
        await unlessAborted(refuseOutdatedMembers(request), signal);
        report("stopping client writes");
        hasStoppedWrites = true;
        const lastRevision = await stopIfUnchanged(request, plan, cluster);
        // An interrupted `pulumi up` leaves this Job running.
        const state = await fetchState(request).catch(() => undefined);
        if (!state?.isRequested) {
            throw refusal("the request was withdrawn, or the API server does not answer");
        }
        const claim = {
            rollback: request.id,
            "recovery-begun": request.id,
            "recovery-refused": null,
            "rolled-back": listRolledBack(state),
            "safety-copy": formatSafetyRecord(request, plan, lastRevision, comparison),
        };
        for (const timeout = new Timer(CLAIM_LIMIT); ; await sleep(2 * SECOND)) {
            signal.throwIfAborted();
            try {
                await writeState(claim);
                break;
            } catch (error) {
                mayHaveClaimed ||= !REJECTED.test(errorMessage(error));
                if (timeout.isDue) {
                    throw refusal(`cannot write the cluster-state ConfigMap: ${errorMessage(error)}`);
                }
            }
        }
    } catch (error) {
        if (mayHaveClaimed) {
            // The safety copy could lack any write from now on.
            consequence.text =
                "The rollback may have begun, so client writes are still stopped: repeat the rollback, or unset the request";
        } else {
            await Promise.all([hasStoppedWrites && resumeWrites(), discard(request)]);
        }
        throw error;
    }
    consequence.text = ROLLBACK_BEGUN;
}

/** The members may delete the data of these generations. One whose rollback was abandoned, or whose safety copy was lost, is left out. */
function listRolledBack({ data }: State): string {
    const wasLost = data["safety-saved"] === `${data.rollback?.split(" ")[1]} lost`;
    const isSaved = data.recovered === data.rollback && !wasLost;
    const earlier = data["rolled-back"]?.split(",").slice(isSaved ? 0 : 1, KEPT_ROLLBACKS) ?? [];
    return [`${data.formed}/${data.recovered ?? ""}`, ...earlier].join();
}

/** Stops client writes, and checks that the plan still holds. Returns the last revision. */
function stopIfUnchanged(request: Request, plan: PreparedRestore, { authRevision }: ServingCluster): Promise<number> {
    const repeat = request.isCommanded ? "the same etcd-cluster command" : "pulumi up";
    const stop = async (etcd: Connection): Promise<number> => {
        const lastRevision = await stopWrites(etcd);
        if (plan.safety === "none" && (await countKeys(etcd)) > 0) {
            throw refusal(`a client has written keys since the plan was made. For a new plan, run ${repeat}`);
        }
        if (authRevision !== undefined && (await fetchAuthRevision(etcd)) !== authRevision) {
            throw refusal(`users or roles have changed since the plan was made. For a new plan, run ${repeat}`);
        }
        if (!(await checkWritesStopped(etcd))) {
            throw refusal(`alarm NOSPACE was disarmed, so the safety copy could lack writes. Run ${repeat} again`);
        }
        return lastRevision;
    };
    return withMember(stop, memberUrl(request.ordinal)).catch((error: unknown) => {
        throw error instanceof Failure ? error : refusal(`cannot stop client writes: ${errorMessage(error)}`);
    });
}
