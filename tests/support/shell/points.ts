// Kills a pod at a known point in its script: the moment when one of the script's state files appears.
import type { FakePod } from "./pod";
import { waitFor } from "./wait";
import * as fs from "fs";

/** Sends SIGKILL to the pod's PID 1 as soon as the file exists. */
export async function killWhen(pod: FakePod, file: string, limit = 60): Promise<void> {
    await waitFor(`${pod.name} to have ${file}`, () => fs.existsSync(pod.path(file)), {
        limit,
        interval: 1,
        report: () => pod.log,
    });
    await pod.kill9();
}

/** Whether etcd runs in that pod. */
export function etcdRuns(pod: FakePod): boolean {
    return pod.etcd !== undefined;
}
