/**
 * The data that a rollback has replaced. The member keeps it on its volume, until the restore Job has backed it up or this command has
 * saved it to a local file. See backup-restore/restore/safety.ts.
 */
import * as fs from "fs";
import * as path from "path";

import { receiveFile, saveChecked, type Snapshot } from "../backups/snapshot-file";
import { callArguments, type Cluster } from "../cluster/cluster";
import { isHealthy } from "../cluster/evidence";
import { succeeding } from "../cluster/kubectl";
import { requestedNonce, requestedOrdinal, type Request } from "../cluster/recovery-request";
import {
    findSavedSafetyCopy,
    findUnsavedRollback,
    hasSafetyCopy,
    LOST,
    saveSafetyCopyCommand,
} from "../cluster/safety-copies";
import { memberAt, readViewOfObjects, type Member, type View } from "../cluster/view";
import { restoreWords } from "../diagnosis/unfinished";
import { Refusal } from "../terminal/errors";
import { log } from "../terminal/output";

/** The name is in the working directory. It comes from the request, so that a second run of the command finds the file. */
export const safetyCopyName = ({ name }: Cluster, request: string): string =>
    `${name}-before-restore-${requestedNonce({ request })}.db`;

/** Call it before the writes are stopped. */
export function refuseUnlessWritable(): void {
    try {
        fs.accessSync(".", fs.constants.W_OK);
    } catch {
        throw new Refusal(
            "the current directory cannot hold the safety copy. Run the command in one that you can write to.",
        );
    }
}

/** Moves a safety copy from the member's volume to a local file. The volume keeps it until the file is complete and durable. */
export async function saveSafetyCopy(view: View, member: Member, nonce: string, file: string): Promise<Snapshot> {
    const { cluster } = view;
    log(`- saving the data from before the rollback to ${file}`);
    const send = callArguments(member.name, ["safety-copy", "send", nonce]);
    // A concurrent run must not truncate the file that this one has checked.
    const part = `${file}.${process.pid}.part`;
    const saved = await saveChecked(file, part, (output) => receiveFile(cluster, send, output));
    // The file becomes the only copy, so its name must survive a power loss too. Windows cannot open a directory.
    if (process.platform !== "win32") {
        const directory = await fs.promises.open(path.dirname(file), "r");
        await directory.sync().finally(() => directory.close());
    }
    await recordSaved(view, nonce, "file");
    await deleteSafetyCopy(cluster, member, nonce);
    return saved;
}

/** Records that no volume has the copy that the cluster state expects, so that nothing waits for it any longer. */
export async function throwIfSafetyCopyIsLost(view: View): Promise<void> {
    const rollback = findUnsavedRollback(view);
    const isAbsent = view.members.every((member) => isHealthy(member) && member.report && !hasSafetyCopy(member));
    if (!rollback || !isAbsent || view.state?.["recovery-begun"]) {
        return;
    }
    if ((await recordAbsence(view.cluster, rollback)) === LOST) {
        throw new Error(
            "no member has the data from before the last rollback. That rollback was abandoned, or the volume with that data was replaced or scaled away. Nothing waits for it any longer.",
        );
    }
}

/** Records a copy that its volume lacks as lost, unless a concurrent run has just saved it. Returns where it is. */
async function recordAbsence(cluster: Cluster, rollback: Pick<Request, "request">): Promise<string> {
    const view = await readViewOfObjects(cluster);
    const saved = findSavedSafetyCopy(view, rollback);
    if (saved === undefined) {
        await recordSaved(view, requestedNonce(rollback), LOST);
    }
    return saved ?? LOST;
}

/** The cluster state has a record only for the last rollback. */
async function recordSaved({ cluster, state }: View, nonce: string, where: string): Promise<void> {
    if (state?.["safety-copy"]?.startsWith(`${nonce} `)) {
        await cluster.patchState({ "safety-saved": `${nonce} ${where}` }, "record the safety copy");
    }
}

async function deleteSafetyCopy(cluster: Cluster, { name }: Member, nonce: string): Promise<void> {
    await succeeding(cluster.call(name, ["safety-copy", "delete", nonce]), `delete the safety copy from ${name}`);
}

/**
 * Does what is left for the safety copy once the cluster serves, and the Job has backed it up if it is to. Returns where it is, as in
 * the key `safety-saved`. The view must have the report of the request's member.
 */
export async function finishSafetyCopy(view: View, request: Request): Promise<string> {
    const { cluster } = view;
    const member = memberAt(view, requestedOrdinal(request));
    const nonce = requestedNonce(request);
    const saved = findSavedSafetyCopy(view, request);
    const isOnVolume = member.report?.safetyCopies?.includes(nonce) ?? false;
    if (saved !== undefined && saved !== LOST) {
        if (isOnVolume) {
            await deleteSafetyCopy(cluster, member, nonce);
        }
        return saved;
    }
    if (!isOnVolume) {
        return recordAbsence(cluster, request);
    }
    if (request.safety !== "file") {
        throw unsavedError(view, request, "the Job did not find it there");
    }
    await saveSafetyCopy(view, member, nonce, safetyCopyName(cluster, request.request)).catch((error: Error) => {
        throw unsavedError(view, request, error.message);
    });
    return "file";
}

export const unsavedError = (view: View, request: Request, why: string): Error =>
    new Error(
        `the data is restored, but the previous data is still only on the volume of ${memberAt(view, requestedOrdinal(request)).name}: ${why}.\nFix that and run the command again, or save that data elsewhere: ${saveSafetyCopyCommand(view.cluster)}`,
    );

/** The command that restores the safety copy. Undefined if `snapshot save` has given the file another name. */
export function undoCommand(cluster: Cluster, request: Request, where: string): string | undefined {
    const source = where.startsWith("backup:") ? where : safetyCopyName(cluster, request.request);
    return source === where || fs.existsSync(source) ? cluster.command(restoreWords(request, source)) : undefined;
}
