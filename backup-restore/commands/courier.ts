/** `courier`: the container that has the store's credentials. */
import { BACKUP_STEPS } from "../contract";
import { runStep } from "../steps/run";
import type { StepRequest } from "../store/client";
import { serveStore } from "../store/server";
import { Failure } from "../support";
import { confine } from "../work-directory";

export function courier(): void {
    // The archiver uploads its last segment after SIGTERM, and then asks for `stop`. A Job uses `hold` instead.
    process.on("SIGTERM", () => {});
    serveStore(process.env.STORE === "source" ? "source" : "own", { step });
}

/** Runs a step of a backup. It is not aborted if the client disconnects, so it leaves no partial upload. */
async function step(request: StepRequest): Promise<void> {
    if (!BACKUP_STEPS.some(({ name, needs }) => name === request.step && needs === "store")) {
        throw new Failure("refused", `${request.step} is no step of this container`);
    }
    await runStep(request.step, { directory: confine(request.directory) });
}
