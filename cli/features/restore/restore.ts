/** `restore`: replaces the cluster's data with a backup, a point of the continuous backups, or a snapshot file. */
import * as path from "path";

import { parseBackupName } from "../../../archiver/contract";
import { backupSelector, UPLOADED, type ListedBackup } from "../../../components/etcd-cluster/for-cli";
import { previousClusterIds, recordedClusterId, describePoint, resolvePoint } from "../../backups/archiver";
import { readListing } from "../../backups/listing";
import { upload } from "../../backups/snapshot-file";
import { openSnapshot } from "../../backups/snapshot-forms";
import type { Cluster } from "../../cluster/cluster";
import { disrupt } from "../../cluster/lock";
import { createRequest, newNonce, type Request } from "../../cluster/recovery-request";
import { memberAt, readView, type View } from "../../cluster/view";
import { awaitSuccessor, deleteVolume } from "../../cluster/wait";
import { follow, resume } from "../../recovery/follow";
import { awaitsCleanup, resumable, type RecoveryOptions } from "../../recovery/plan";
import { startRestoreJob } from "../../recovery/restore-job";
import { afterFirstChange, Refusal, UsageError } from "../../terminal/errors";
import { log } from "../../terminal/output";
import { carryOut, refuseIfChanged } from "../../terminal/plan";
import { checkRestore, planRestore, type Source } from "./plan";
import { restorePrefix } from "./prefix";

const FROM_BACKUP = "backup:";
const FROM_ARCHIVE = "archive:";

export interface RestoreOptions extends RecoveryOptions {
    to?: string;
    prefix?: string;
}

export function restore(cluster: Cluster, options: RestoreOptions, given?: string): Promise<number> {
    const { to, prefix, member, replace } = options;
    if ((to === undefined) === (given === undefined)) {
        throw new UsageError("give either a source such as backup:latest, or --to with a time, a revision or latest.");
    }
    const source = given ?? `${FROM_ARCHIVE}${to!.replace(FROM_ARCHIVE, "")}`;
    if (prefix === undefined) {
        return restoreAll(cluster, options, source);
    }
    if (prefix === "" || source.startsWith(FROM_BACKUP) || member !== undefined || replace) {
        throw new UsageError(
            "--prefix needs a prefix that is not empty, and --to or the file of an earlier run. It takes neither --member nor --replace.",
        );
    }
    return restorePrefix(cluster, options, prefix, source);
}

async function lookUp(view: View, source: string): Promise<Source> {
    if (source.startsWith(FROM_ARCHIVE)) {
        const point = await resolvePoint(view, source);
        return { name: point.name, text: describePoint(point), isFile: false };
    }
    const { name, manifest: { size } = {} } = await findBackup(view, source.slice(FROM_BACKUP.length));
    return { name, text: `the backup ${name}`, isFile: false, size: Number.isSafeInteger(size) ? size : undefined };
}

async function restoreAll(cluster: Cluster, options: RecoveryOptions, given: string): Promise<number> {
    const replays = given.startsWith(FROM_ARCHIVE);
    const snapshot = replays || given.startsWith(FROM_BACKUP) ? undefined : await openSnapshot(given);
    const purpose = `restore ${snapshot?.sha256 ?? given}`;
    const view = await readView(cluster);
    const earlier = resumable(view, purpose, options);
    if (earlier) {
        return resume(view, earlier, options);
    }
    let source: Source;
    try {
        checkRestore(view, snapshot !== undefined);
        source = snapshot
            ? {
                  name: snapshot.sha256,
                  text: given,
                  isFile: true,
                  size: snapshot.size,
                  isBareDatabase: snapshot.isBareDatabase,
              }
            : await lookUp(view, given);
    } catch (error) {
        // A finished restore brings a quorum and a new cluster ID, so an earlier run's success may have caused the refusal.
        const finished = error instanceof Refusal && awaitsCleanup(view, purpose);
        if (!finished) {
            throw error;
        }
        return resume(view, finished, options);
    }
    const plan = planRestore(view, source, options);
    const { ordinal, report } = plan.target;
    const planFor = (current: View) => planRestore(current, source, { ...options, member: ordinal });
    return carryOut(cluster, options, plan, async () => {
        let target = plan.target;
        let remaining = plan;
        if (!report) {
            await disrupt(cluster, "restore", (current) => {
                refuseIfChanged(plan, planFor(current));
                target = memberAt(current, ordinal);
                return () => deleteVolume(cluster, target);
            });
            target = memberAt(await awaitSuccessor(cluster, target, (each) => each.report !== undefined), ordinal);
            remaining = {
                ...plan,
                steps: plan.steps.filter((step) => step.action !== "delete-volume" || step.member !== target.name),
            };
        }
        const nonce = newNonce();
        const request: Request = {
            request: `${ordinal} ${nonce} ${snapshot ? UPLOADED : `backup-${nonce}.db`}`,
            purpose,
            backup: snapshot ? undefined : source.name,
            file: snapshot && path.resolve(given),
            replays: replays ? "yes" : undefined,
            confirmation: plan.isRollback ? `${source.name}@${view.state!.formed}` : undefined,
        };
        const send = async () => {
            if (snapshot) {
                await upload(cluster, target, snapshot.path, snapshot);
            }
            await disrupt(cluster, "restore", (current) => {
                refuseIfChanged(remaining, planFor(current));
                return async () => {
                    await createRequest(current, request);
                    if (request.backup) {
                        await startRestoreJob(current, request);
                    }
                };
            });
        };
        await send().catch(afterFirstChange(!report));
        log("- requested. Ctrl-C does not stop the restore.");
        return follow(cluster, request, remaining);
    });
}

/** Asks a pod for the backup that `text` selects. */
export async function findBackup(view: View, text: string): Promise<ListedBackup> {
    const list = `Choose one by name: ${view.cluster.command("backup list")}`;
    const invalid = new UsageError(
        `backup:${text} is neither latest, nor a time with its zone such as 2026-11-27T03:00:00Z, nor a backup's name. ${list}`,
    );
    const selector = backupSelector(text.trim());
    if (selector === undefined) {
        throw invalid;
    }
    const { backups, ambiguous } = await readListing(view.cluster, {
        BACKUP_SELECTOR: selector,
        CLUSTER_ID: recordedClusterId(view),
        PREVIOUS_CLUSTER_IDS: previousClusterIds(view).join(" "),
    });
    if (backups[0]) {
        return backups[0];
    }
    if (parseBackupName(selector)) {
        throw invalid;
    }
    throw new Refusal(
        ambiguous
            ? `the newest backup is ambiguous: ${ambiguous} was taken last, but an earlier one has a higher revision. ${list}`
            : `no backup of this cluster ID matches backup:${text}. Every restore creates a new ID. ${list}`,
    );
}
