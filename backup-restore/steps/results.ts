/**
 * Reports the outcome of a backup, because its pod is soon gone: in the ConfigMap RESULTS_NAME, which `etcd-cluster status`, serve.sh
 * and gate.sh read, and in one event for each Job. A backup never fails because its outcome cannot be reported.
 */
import type { BackupResults } from "../contract";
import { emitResult, patch } from "../kubernetes";
import { errorMessage, log, SECOND, type Failure } from "../support";
import type { SavedSnapshot } from "./records";

/** Keeps the ConfigMap below 2 KB. */
const MAX_FAILURE_LENGTH = 700;

const jobUid = (): string => process.env.JOB_UID ?? "";
const unixTime = (time: number): `${number}` => `${Math.floor(time / SECOND)}`;

async function writeResults(data: BackupResults): Promise<void> {
    const name = process.env.RESULTS_NAME;
    if (name) {
        await patch("configmap", name, { data }).catch((error: unknown) =>
            log(`cannot record the result in ConfigMap ${name}: ${errorMessage(error)}`),
        );
    }
}

export const recordStep = (step: string): Promise<void> => writeResults({ running: `${jobUid()} ${step}` });

export async function recordFailure({ code, message }: Failure): Promise<void> {
    const failed = `${code}: ${message}`;
    log(`FAILED (${code}): ${message}`);
    await writeResults({
        failed: failed.slice(0, MAX_FAILURE_LENGTH),
        "failed-run": jobUid(),
        "failed-time": unixTime(Date.now()),
    });
    await emitResult({ type: "Warning", reason: "BackupFailed", message: failed });
}

export const recordSuccess = (path: string, { taken, size, revision }: SavedSnapshot): Promise<void> =>
    writeResults({
        proven: path,
        "proven-run": jobUid(),
        "proven-taken": taken,
        "proven-time": unixTime(Date.parse(taken)),
        "proven-size": `${size}`,
        "proven-revision": `${revision}`,
    });
