/** `restore`: a Job prepares and tests the source, the user confirms its plan, and only then the request lets it replace the data. */
import * as path from "path";

import type { PreparedRestore } from "../../../backup-restore/contract";
import { findBackupResults } from "../../backups/results";
import type { Cluster } from "../../cluster/cluster";
import { disrupt } from "../../cluster/lock";
import { fetchObstacles } from "../../cluster/obstacles";
import { createRequest, findRequest, findRestoreJob, newNonce, type Request } from "../../cluster/recovery-request";
import { memberAt, quotaBytes, readView, type Member, type View } from "../../cluster/view";
import { awaitSuccessor, deleteVolume } from "../../cluster/wait";
import { hasBackups } from "../../diagnosis/templates";
import { follow, resume } from "../../recovery/follow";
import { awaitsCleanup, hasQuorum, resumable, type RecoveryOptions } from "../../recovery/plan";
import { attending, deleteRestoreJob, startRestoreJob } from "../../recovery/restore-job";
import { refuseUnlessWritable } from "../../recovery/safety-copy";
import { afterFirstChange, Refusal, UsageError } from "../../terminal/errors";
import { log } from "../../terminal/output";
import { carryOut, refuseIfChanged, type Plan } from "../../terminal/plan";
import { checkRestore, planRestore, refuseIfRestoring } from "./plan";
import { restorePrefix } from "./prefix";
import { awaitPreparation } from "./preparation";
import { openSource, type Source } from "./source";

export interface RestoreOptions extends RecoveryOptions {
    to?: string;
    prefix?: string;
}

export function restore(cluster: Cluster, options: RestoreOptions, argument?: string): Promise<number> {
    const { to, prefix, member, replace, users } = options;
    if (to !== undefined && argument !== undefined) {
        throw new UsageError("give either a source such as backup:latest or --to, not both.");
    }
    const given = to === undefined ? argument : `archive:${to.replace(/^(archive|backup):/, "")}`;
    if (prefix === undefined) {
        return restoreAll(cluster, options, given);
    }
    if (prefix === "" || given === undefined || member !== undefined || replace || users) {
        throw new UsageError(
            "--prefix needs a prefix that is not empty, and a source or --to. It takes none of --member, --replace and --users.",
        );
    }
    return restorePrefix(cluster, options, prefix, given);
}

async function restoreAll(cluster: Cluster, options: RestoreOptions, given?: string): Promise<number> {
    const view = await fetchObstacles(await readView(cluster));
    const quota = quotaBytes(view);
    const source = await openSource(cluster, given, quota && 2 * quota);
    const earlier = resumable(view, source.purpose, options);
    if (earlier) {
        return resume(view, earlier, options);
    }
    let target: Member;
    try {
        target = checkRestore(view, source, options);
    } catch (error) {
        return finishEarlier(view, source, options, error);
    }
    const nonce = newNonce();
    const request = `${target.ordinal} ${nonce} backup-${nonce}.db`;
    const { restoreTemplate, replayTemplate } = cluster.names;
    try {
        await disrupt(cluster, "restore", (current) => {
            refuseIfRestoring(current, options);
            // A file needs the store only for the safety backup.
            const usesStore = !source.isFile || (hasBackups(current) && hasQuorum(current));
            return () =>
                startRestoreJob(current, usesStore ? replayTemplate : restoreTemplate, {
                    RECOVERY: request,
                    SOURCE: source.variable,
                    SOURCE_USERS: options.users ? "yes" : "no",
                    // Without a source, the user means this cluster's data, although recoverStore may still be set.
                    STORES: given === undefined && hasBackups(current) ? "own" : undefined,
                });
        });
        return await attending(cluster, request, async () => {
            let prepared: PreparedRestore;
            try {
                prepared = await awaitPreparation(cluster, request, source);
            } catch (error) {
                if (hasOwnBackup(view)) {
                    throw error;
                }
                return finishEarlier(view, source, options, error);
            }
            return confirmAndApply(cluster, { ...options, member: target.ordinal }, request, source, prepared);
        });
    } finally {
        await deleteUnrequestedJob(cluster, request);
    }
}

/** A finished restore brings a quorum and a cluster ID without backups, so an earlier run's success may have caused a refusal. */
function finishEarlier(view: View, source: Source, options: RestoreOptions, error: unknown): Promise<number> {
    const finished = error instanceof Refusal && awaitsCleanup(view, source.purpose);
    if (!finished) {
        throw error;
    }
    return resume(view, finished, options);
}

const hasOwnBackup = (view: View): boolean =>
    findBackupResults(view)?.proven?.includes(`/${view.state?.formed}/`) ?? false;

async function confirmAndApply(
    cluster: Cluster,
    options: RestoreOptions,
    id: string,
    source: Source,
    prepared: PreparedRestore,
): Promise<number> {
    const planFor = (view: View) => planRestore(view, source, prepared, id, options);
    const plan = planFor(await readView(cluster));
    if (prepared.safety === "file") {
        refuseUnlessWritable();
    }
    const request: Request = {
        request: id,
        purpose: source.purpose,
        backup: prepared.name,
        file: source.snapshot && path.resolve(source.given!),
        confirmation: prepared.confirmation,
        users: options.users ? "source" : undefined,
        safety: prepared.safety,
    };
    const apply = async () => {
        const remaining = plan.target.report ? plan : await renewVolume(cluster, plan, planFor);
        await disrupt(cluster, "restore", async (current) => {
            refuseIfChanged(remaining, planFor(await fetchObstacles(current)));
            return () => createRequest(current, request);
        }).catch(afterFirstChange(remaining !== plan));
        log("- requested. Ctrl-C does not stop the restore.");
        const result = await follow(cluster, request, remaining);
        return { ...result, value: { source: prepared, ...result.value } };
    };
    return carryOut(cluster, options, plan, apply, { source: prepared });
}

/** Gives the target a new volume, because no pod answers. Returns the rest of the plan. */
async function renewVolume(
    cluster: Cluster,
    plan: Plan & { target: Member },
    planFor: (view: View) => Plan,
): Promise<Plan> {
    let { target } = plan;
    await disrupt(cluster, "restore", (current) => {
        refuseIfChanged(plan, planFor(current));
        target = memberAt(current, target.ordinal);
        return () => deleteVolume(cluster, target);
    });
    await awaitSuccessor(cluster, target, (each) => each.report !== undefined);
    const steps = plan.steps.filter((step) => step.action !== "delete-volume" || step.member !== target.name);
    return { ...plan, steps };
}

/** After a dry run, a refusal or a failure. A Job that stays ends by itself once it misses the command. */
async function deleteUnrequestedJob(cluster: Cluster, request: string): Promise<void> {
    try {
        const view = await readView(cluster);
        if (findRestoreJob(view, { request }) && findRequest(view)?.request !== request) {
            await deleteRestoreJob(cluster);
        }
    } catch (error) {
        log(
            `warning: cannot delete Job ${cluster.names.restoreNow}, which ends by itself: ${(error as Error).message}`,
        );
    }
}
