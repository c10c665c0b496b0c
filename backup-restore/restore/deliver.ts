/** Copies the prepared data directory to the member's volume, and waits until the member serves it. */
import { spawn } from "child_process";
import { once } from "events";
import * as fs from "fs";
import { setTimeout as sleep } from "timers/promises";

import { readEtcdVersion } from "../etcd/temporary";
import { errorMessage, Failure, hashFile, log, SECOND, Timer, variable } from "../support";
import { fetchState, type State } from "./cluster-state";
import { callMember } from "./member";
import { awaitExpansion, awaitMemberPod, fetchWorkload, findPendingSize } from "./pod";
import { dataPath } from "./prepare";
import { consequence, report, ROLLBACK_BEGUN, WAIT_LIMIT } from "./progress";
import type { Request } from "./request";
import type { Situation } from "./situation";

const ATTEMPTS = 3;
/** Free space for a member that keeps writing during the copy. */
const MARGIN_KB = 16 * 1024;
/** A more recent obstacle may only mean that the data had not arrived yet. */
const BLOCKED_LIMIT = 30 * SECOND;
const SEE_MANUAL = "See docs/disaster-recovery.md, 'The data does not fit'";

export interface Volume {
    /** It includes the space of what the member may delete. */
    freeKb: number;
    totalKb: number;
    /** The minor version of the member's etcd. */
    minor: string;
}

async function fetchVolume(request: Request): Promise<Volume> {
    const answer = await callMember(request, ["receive", "describe"]);
    const [, freeKb, minor, totalKb] = /^(-?\d+) (\S+) (\d+)$/.exec(answer) ?? [];
    if (minor === undefined) {
        throw new Error("its answer was cut short");
    }
    return { freeKb: Number(freeKb), totalKb: Number(totalKb), minor };
}

/** Undefined if the member does not answer yet, or its volume is still to expand. */
export const findFinalVolume = (request: Request): Promise<Volume | undefined> =>
    Promise.all([fetchVolume(request), fetchWorkload(request)]).then(
        ([volume, workload]) => (findPendingSize(workload) ? undefined : volume),
        () => undefined,
    );

/** In a rollback, the new WAL files take the space of the old ones. Otherwise those stay in quarantine. */
const neededKb = (bytes: number, { servingUrl }: Situation): number =>
    Math.ceil(bytes / 1024) + (servingUrl ? MARGIN_KB : Number(variable("RESTORE_OVERHEAD_KB")));

export function checkRoom({ pod }: Request, situation: Situation, volume: Volume | undefined, bytes: number): void {
    const missingKb = volume ? neededKb(bytes, situation) - volume.freeKb : 0;
    if (missingKb > 0) {
        // A file system keeps up to a tenth for itself.
        const gibibytes = Math.ceil((1.1 * (volume!.totalKb + missingKb)) / 2 ** 20);
        throw new Failure(
            "place",
            `the volume of ${pod} lacks ${Math.ceil(missingKb / 1024)} MB for this data. Set storageSize to ${gibibytes}Gi, or choose a member with an empty volume. ${SEE_MANUAL}`,
        );
    }
}

const listDataFiles = (): string[] => fs.globSync("member/*/*", { cwd: dataPath() });

export const measureData = (): number =>
    listDataFiles().reduce((sum, file) => sum + fs.statSync(dataPath(file)).size, 0);

export async function deliver(request: Request, situation: Situation): Promise<void> {
    for (let attempt = 1; ; attempt++) {
        // Every attempt waits for the pod, because a crashing member's container is restarted a few times.
        if (findPendingSize(await awaitMemberPod(request, situation))) {
            await awaitExpansion(request);
        }
        try {
            // A proxy may pass only WebSockets, so a retry uses them.
            return await copyUnlessRestored(request, situation, attempt === 1);
        } catch (error) {
            if (error instanceof Failure) {
                throw error;
            }
            log(`copy attempt ${attempt} of ${ATTEMPTS} failed: ${errorMessage(error)}`);
            if (attempt === ATTEMPTS) {
                await discard(request);
                const hint = errorMessage(error).includes("No space left") ? `. ${SEE_MANUAL}` : "";
                const problem = `cannot copy the backup to the volume of ${request.pod}`;
                throw new Failure("place", `${problem}: ${errorMessage(error)}${hint}`);
            }
        }
    }
}

async function copyUnlessRestored(request: Request, situation: Situation, prefersSpdy: boolean): Promise<void> {
    const [state, volume] = await Promise.all([fetchState(request).catch(() => undefined), fetchVolume(request)]);
    // An evicted pod of this Job may have delivered the data already.
    if (state?.isCompleted) {
        return;
    }
    if (!readEtcdVersion().startsWith(`${volume.minor}.`)) {
        throw new Failure(
            "place",
            `${request.pod} runs etcd ${volume.minor}, and this Job etcd ${readEtcdVersion()}. An update has not finished. Run pulumi up, and then restore again. If you have set recoverSnapshot, unset it first`,
        );
    }
    const bytes = measureData();
    checkRoom(request, situation, volume, bytes);
    report(`copying the backup to the volume of ${request.pod}`);
    const copy = variable("POD_UID");
    const tar = spawn("tar", ["-c", "-C", dataPath(), "."], { stdio: ["ignore", "pipe", "inherit"] });
    const transfer = { input: tar.stdout, bytes, prefersSpdy };
    const unpacking = callMember(request, ["receive", "unpack", neededKb(bytes, situation), copy], transfer);
    // kubectl has its own end of the pipe now. Without this one, tar ends when kubectl does.
    tar.stdout.destroy();
    const [theirs, ours] = await Promise.all([unpacking, computeChecksums(), once(tar, "exit")]);
    // A stream through the API server can end early without an error.
    if (theirs.split("\n").sort().join() !== ours.sort().join()) {
        throw new Error("the copy has the wrong checksum");
    }
    await callMember(request, ["receive", "accept", request.directory, copy]);
}

/** The lines of `md5sum`. They only have to expose accidental damage, and busybox takes several times as long for SHA-256. */
const computeChecksums = (): Promise<string[]> =>
    Promise.all(listDataFiles().map(async (file) => `${await hashFile(dataPath(file), "md5")}  ${file}`));

/** Deletes the complete or partial directory from the member's volume. */
export async function discard(request: Request): Promise<void> {
    await callMember(request, ["receive", "discard"]).catch((error: unknown) =>
        log(`${request.directory} stays on the volume of ${request.pod}: ${errorMessage(error)}`),
    );
}

/** Returns once the request is settled. */
export async function awaitOutcome(request: Request): Promise<State> {
    const timeout = new Timer(WAIT_LIMIT);
    const blocked = new Timer(BLOCKED_LIMIT);
    let state: State | undefined;
    for (; ; await sleep(SECOND)) {
        state = await fetchState(request).catch(() => state);
        if (state?.isSettled) {
            return state;
        }
        const hold = state?.data["recovery-hold"];
        if (!hold?.startsWith(`${request.id}: `)) {
            blocked.set(BLOCKED_LIMIT);
        } else if (blocked.isDue) {
            const obstacle = hold.slice(request.id.length + 2);
            return abandon(request, state, `the recovery is blocked on ${request.pod}: ${obstacle}`);
        }
        if (timeout.isDue) {
            const problem = `${request.pod} has not started with the data within ${WAIT_LIMIT / SECOND} s`;
            return abandon(request, state, `${problem}. etcd-cluster doctor shows what it waits for`);
        }
        report(`${request.pod} is starting with the restored data`);
    }
}

/** A restore that has begun keeps its directory, because no later pod could prepare it again. */
async function abandon(request: Request, state: State | undefined, message: string): Promise<never> {
    if (state && !state.hasBegun) {
        await discard(request);
    } else if (consequence.text !== ROLLBACK_BEGUN) {
        consequence.text = "The restore has begun, and continues once that is fixed";
    }
    throw new Failure("held", message);
}
