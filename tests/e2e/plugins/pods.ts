// Simulates pod status. The pods name a scheduler that does not exist, so no kubelet starts them, and the tests set
// their status through the status subresource. Each rollout stage therefore lasts as long as a test needs.
import { repeatDuring, sleep, waitFor } from "../../support/shell/wait";
import { kubectl } from "./namespace";

export const NO_SCHEDULER = "none-for-plugin-tests";

const READY = JSON.stringify({
    status: { phase: "Running", conditions: [{ type: "Ready", status: "True" }] },
});

/** The status that a kubelet reports after a pod's only container exits. `lastWords` is the termination message. */
function ended(exitCode: number, lastWords?: string): string {
    const terminated = { exitCode, reason: exitCode === 0 ? "Completed" : "Error", message: lastWords };
    const container = { name: "main", image: "none", imageID: "", ready: false, restartCount: 0 };
    const phase = exitCode === 0 ? "Succeeded" : "Failed";
    const conditions = [{ type: "Ready", status: "False", reason: `Pod${exitCode === 0 ? "Completed" : "Failed"}` }];
    return JSON.stringify({
        status: { phase, conditions, containerStatuses: [{ ...container, state: { terminated } }] },
    });
}

async function unready(): Promise<string[]> {
    const template = '{range .items[?(@.status.phase=="Pending")]}{.metadata.name}{"\\n"}{end}';
    return (await kubectl("get", "pods", "-o", `jsonpath=${template}`)).split("\n").filter(Boolean);
}

/** Marks `count` pods Ready as they appear. */
export async function makeReady(count: number): Promise<void> {
    for (let left = count; left > 0; await sleep(200)) {
        for (const pod of (await unready()).slice(0, left)) {
            await kubectl("patch", "pod", pod, "--subresource=status", "-p", READY);
            left--;
        }
    }
}

/** Marks the next Pending pod as terminated. */
export async function endNext(exitCode: number, lastWords?: string): Promise<void> {
    const pod = await waitFor("a Pending pod", async () => (await unready())[0]);
    await kubectl("patch", "pod", pod, "--subresource=status", "-p", ended(exitCode, lastWords));
}

/** Marks every pod Ready as it appears, until `work` settles. */
export async function whileReady<T>(work: Promise<T>): Promise<T> {
    const markReady = async (): Promise<void> => {
        for (const pod of await unready()) {
            await kubectl("patch", "pod", pod, "--subresource=status", "-p", READY).catch(() => undefined);
        }
    };
    return repeatDuring(() => work, 200, markReady);
}
