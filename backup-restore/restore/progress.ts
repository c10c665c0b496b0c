/** Shows the user what the restore does: in the log, in the status for the command, and in events for `pulumi up`. */
import * as fs from "fs";
import { setTimeout as sleep } from "timers/promises";

import type { RestoreStatus } from "../contract";
import { emitJobEvent } from "../kubernetes";
import { errorMessage, Failure, formatSeconds, MINUTE, SECOND, Timer, variable, workPath } from "../support";

const EVENT_INTERVAL = 12 * SECOND;
const POLL_INTERVAL = 500;
export const WAIT_LIMIT = 10 * MINUTE;

const status: RestoreStatus = { needs: "nothing" };
let stepBegan = performance.now();

/** scripts/backup/for-cli.sh prints this file. */
export function publishStatus(change: Partial<RestoreStatus>): void {
    fs.writeFileSync(workPath("status.part"), JSON.stringify(Object.assign(status, change)));
    fs.renameSync(workPath("status.part"), workPath("status.json"));
}

/** The command shows the log lines of this form, which is that of the scripts, and no others. */
export function report(text: string): void {
    if (text !== status.doing) {
        process.stderr.write(`${formatSeconds(Date.now())} ${variable("POD_NAME")}: ${text}\n`);
        stepBegan = performance.now();
        publishStatus({ doing: text });
    }
}

/** The event has the elapsed time, because Pulumi's provider shows identical messages only once. */
export function repeatProgressAsEvents(): void {
    setInterval(() => {
        const seconds = Math.round((performance.now() - stepBegan) / SECOND);
        void emitJobEvent({ type: "Warning", reason: "Waiting", message: `${status.doing} (for ${seconds} s)` });
    }, EVENT_INTERVAL).unref();
}

/** Repeats `attempt` until it returns. Its error says what it waits for, but a `Failure` is final. */
export async function waitFor<T>(what: string, attempt: () => Promise<T>, limit = WAIT_LIMIT): Promise<T> {
    for (const timeout = new Timer(limit); ; await sleep(SECOND)) {
        try {
            return await attempt();
        } catch (error) {
            if (error instanceof Failure) {
                throw error;
            }
            if (timeout.isDue) {
                const message = `timed out after ${limit / SECOND} s waiting for ${what}: ${errorMessage(error)}`;
                throw new Failure("patience", `${message}. etcd-cluster doctor shows the next step`);
            }
            report(`waiting: ${errorMessage(error)}`);
        }
    }
}

/** A command that has not asked for the status for this long was killed. */
const ABSENCE_LIMIT = MINUTE;

/** Tells the command what the Job needs, and waits until `find` returns it. */
export async function awaitCommand<T>(
    needs: "file" | "confirmation",
    limit: number,
    find: () => Promise<T | undefined> | T | undefined,
): Promise<T> {
    const code = needs === "file" ? "file" : "unconfirmed";
    const timeout = new Timer(limit);
    const absence = new Timer(ABSENCE_LIMIT);
    let attended: number | undefined;
    publishStatus({ needs });
    for (; ; await sleep(POLL_INTERVAL)) {
        const found = await find();
        if (found !== undefined) {
            publishStatus({ needs: "nothing" });
            return found;
        }
        const touched = fs.statSync(workPath("attended"), { throwIfNoEntry: false })?.mtimeMs;
        if (touched !== attended) {
            attended = touched;
            absence.set(ABSENCE_LIMIT);
        }
        if (timeout.isDue) {
            throw new Failure(code, `the command gave no ${needs} within ${limit / MINUTE} min. Run it again`);
        }
        if (absence.isDue) {
            throw new Failure(code, "the command has ended. Run it again");
        }
    }
}

/** What has become of the data if the restore fails now. A step that changes the data updates it first. */
export const consequence = { text: "Nothing was changed" };

export const RESTORED = "The data is restored";
export const ROLLBACK_BEGUN =
    "The rollback has begun. The members that have not restored still have the previous data, and etcd-cluster recover returns to it";
