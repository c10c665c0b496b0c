/**
 * The plan, and its approval. A confirmation is NAME@ID: the source, and the ID of what it replaces. That is a serving cluster, a
 * member that runs without a quorum, a newer history in the store, or `none`. A restore changes the IDs, so a confirmation works once.
 *
 * The command always asks the user, and writes the confirmation with its request. With the config keys, setting the source is the
 * request, so only a plan that replaces something needs `confirmRollback`.
 */
import type { PreparedRestore, Safety } from "../contract";
import { emitJobEvent } from "../kubernetes";
import { Failure, MINUTE } from "../support";
import { fetchState } from "./cluster-state";
import type { PreparedData } from "./prepare";
import { awaitCommand, publishStatus, report } from "./progress";
import { podName, type Request } from "./request";
import { findSurvivor, type Situation, type Survivor } from "./situation";
import type { Source } from "./source";

/** How long the user may take to confirm the plan. */
const PROMPT_LIMIT = 10 * MINUTE;

export function createPlan(
    { clusterId }: Situation,
    { name, stored, newer }: Source,
    { cluster, ...data }: PreparedData,
    survivor?: Survivor,
): PreparedRestore {
    const replaced = cluster ? clusterId : survivor ? `member-${survivor.memberId}` : (newer?.clusterId ?? "none");
    const safety: Safety = process.env.SAFETY_STORE ? "store" : "file";
    return {
        ...data,
        name,
        source: stored?.point,
        store: stored?.store,
        newer: newer?.name,
        confirmation: `${name}@${replaced}`,
        safety: cluster?.size.keys ? safety : "none",
        current: cluster?.size,
    };
}

/** Returns the approved plan. */
export async function awaitApproval(
    request: Request,
    situation: Situation,
    source: Source,
    data: PreparedData,
): Promise<PreparedRestore> {
    // The user may have set recoverFrom to recover from a survivor, beside a recoverSnapshot that was left over. The command sees survivors itself.
    const survivor = request.isCommanded || data.cluster ? undefined : await findSurvivor();
    const plan = createPlan(situation, source, data, survivor);
    publishStatus({ prepared: plan });
    if (request.isCommanded) {
        await awaitConfirmation(request, plan);
    } else {
        await emitJobEvent({ type: "Warning", reason: "Plan", message: summarize(plan, source) });
        refuseUnconfirmedKeys(plan, source, survivor);
    }
    report("the plan is approved (log-code: approved)");
    return plan;
}

async function awaitConfirmation(request: Request, plan: PreparedRestore): Promise<void> {
    const confirmation = await awaitCommand("confirmation", PROMPT_LIMIT, async () => {
        return (await fetchState(request).catch(() => undefined))?.confirmation;
    });
    if (confirmation !== plan.confirmation) {
        const problem = "the source or the cluster has changed since the plan was shown";
        throw new Failure("unconfirmed", `${problem}. Run the command again`);
    }
}

export function refuseUnconfirmedKeys(plan: PreparedRestore, source: Source, survivor?: Survivor): void {
    if (plan.safety === "file") {
        throw new Failure(
            "unconfirmed",
            "the cluster serves and has keys, and without the setting backup there is no place for a safety copy. Set backup, or unset recoverSnapshot and run etcd-cluster restore, which saves that copy to a local file",
        );
    }
    const loss = describeLoss(plan, survivor);
    if (loss && process.env.CONFIRMATION !== plan.confirmation) {
        throw new Failure("unconfirmed", `${loss}. The plan: ${summarize(plan, source)}`);
    }
}

function describeLoss(
    { confirmation, safety, current, newer }: PreparedRestore,
    survivor?: Survivor,
): string | undefined {
    const confirm = `If you want that, run 'pulumi config set confirmRollback ${confirmation}'`;
    if (safety === "store") {
        return `the cluster has a quorum, so a restore would discard its writes. ${confirm}; if not, unset recoverSnapshot`;
    }
    if (survivor) {
        return `${podName(survivor.ordinal)} still has data, which may be newer, and a restore would discard it. ${confirm}. To keep that data, run 'pulumi config rm recoverSnapshot && pulumi config set recoverFrom ${survivor.ordinal}'`;
    }
    if (newer && !current) {
        return `this would pass over newer data in this stack's store, so the request may be left over from an earlier restore. ${confirm}. For the newer data, run 'pulumi config set recoverSnapshot backup:${newer}'`;
    }
    return undefined;
}

function summarize({ keys, bytes, current, users, store }: PreparedRestore, { description }: Source): string {
    const amount = (count: number, size: number): string => `${count} keys in ${Math.ceil(size / 1e6)} MB`;
    const origin = store === "source" ? " from recoverStore" : "";
    const replaced = current ? `, in place of ${amount(current.keys, current.bytes)}` : "";
    return `restore ${description}${origin}, with ${amount(keys, bytes)}${replaced}. Users beside root and clients, from the ${users.from}: ${JSON.stringify(users.coming)}. Left out: ${JSON.stringify(users.leftOut)}`;
}
