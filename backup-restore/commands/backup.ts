/** `backup STEP`: one container of a backup's pod. The containers run in sequence, and each has only the credentials that its step needs. */
import { BACKUP_STEPS, type BackupStep } from "../contract";
import { writeRecord } from "../steps/records";
import { runStep } from "../steps/run";
import { variable, workPath } from "../support";
import { runContainer } from "./container";

export function backup(step: BackupStep): Promise<void> {
    const directory = workPath();
    if (step === BACKUP_STEPS[0].name) {
        const reason = process.env.REASON ?? "schedule";
        writeRecord(directory, "request", { id: variable("POD_UID"), reason, isOrdinary: true });
    }
    return runContainer(step, (signal) => runStep(step, { directory, signal }));
}
