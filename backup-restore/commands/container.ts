/** Runs a command as a container of a Job, whose outcome is its exit code and its termination message. */
import * as fs from "fs";

import { errorMessage, Failure, SECOND } from "../support";

/** How long rclone may take to abort an upload. It must fit into the pod's grace period of 30 seconds. */
const STOP_TIMEOUT = 10 * SECOND;
const MAX_MESSAGE_LENGTH = 2000;

/** `work` returns the message of a success, if any. Its signal is aborted when the pod is terminated. */
export async function runContainer(step: string, work: (signal: AbortSignal) => Promise<string | void>): Promise<void> {
    const stopping = new AbortController();
    process.on("SIGTERM", () => {
        const causes = "the Job timed out, the node was drained, or the pod was deleted";
        stopping.abort(new Failure("stopped", `the pod was terminated during step ${step}: ${causes}`));
    });
    const message = await work(stopping.signal).catch((error: unknown) => {
        process.exitCode ??= 1;
        return `${error instanceof Failure ? error.code : "internal"}: ${errorMessage(error)}`;
    });
    setTimeout(() => process.exit(), STOP_TIMEOUT).unref();
    if (message) {
        const file = process.env.TERMINATION_LOG ?? "/dev/termination-log";
        await fs.promises.writeFile(file, `${message.slice(0, MAX_MESSAGE_LENGTH)}\n`).catch(() => {});
    }
}
