// Locates, deletes and fills volumes of the local test cluster.
import assert from "node:assert/strict";
import { execFile, spawnSync } from "child_process";
import * as fs from "fs";
import * as path from "path";
import { promisify } from "util";

import { findSandbox } from "../../../tools/dev-cluster/kubernetes/sandbox";
import { home } from "./processes";
import type { EtcdStack } from "./stack";

/** The root of a member's volume. */
export const volumeOf = (stack: EtcdStack, ordinal: number) => volumeOfClaim(stack, `datadir-${stack.name}-${ordinal}`);

/** The root of a PVC's volume. It is mounted in the cluster's mount namespace, so the path goes through /proc. */
export async function volumeOfClaim(stack: EtcdStack, claim: string): Promise<string> {
    const volume = await stack.kubectl("get", "pvc", claim, "-o", "jsonpath={.spec.volumeName}");
    const place = await stack.kubectl("get", "pv", volume, "-o", "jsonpath={.spec.hostPath.path}{.spec.local.path}");
    return path.join(`/proc/${findSandbox(home())!.pid}/root`, place);
}

/** Deletes a member's PVC and pod, so that the replacement pod starts with an empty volume. */
export async function loseDiskOf(stack: EtcdStack, ordinal: number): Promise<void> {
    const pod = `${stack.name}-${ordinal}`;
    await stack.kubectl("delete", "pvc", `datadir-${pod}`, "--wait=false");
    await stack.kubectl("delete", "pod", pod, "--grace-period=0", "--force");
}

/** The directory in which a node keeps an emptyDir of a pod. */
export function mountedIn(node: string, uid: string, volume: string): string {
    return path.join(home(), node, "kubelet/pods", uid, "volumes/kubernetes.io~empty-dir", volume);
}

/** Fills a disk completely. Returns the path of the ballast file. */
export function fill(disk: string): string {
    const file = path.join(disk, "ballast");
    // XFS releases reserved blocks when it runs out, so a smaller request may succeed after a larger one has failed.
    for (let size = 2 ** 30; size >= 4096; size /= 2) {
        const grow = () => [
            "--offset",
            String(fs.existsSync(file) ? fs.statSync(file).size : 0),
            "--length",
            String(size),
            file,
        ];
        while (spawnSync("fallocate", grow()).status === 0);
    }
    return file;
}

/** Makes every write to a volume hang. Returns a function that ends that, even after the volume was unmounted. */
export async function freeze(volume: string): Promise<() => Promise<void>> {
    assert.notEqual(fs.statSync(volume).dev, fs.statSync(home()).dev, "this would freeze the machine's disk");
    let directory: number | undefined = fs.openSync(volume, "r");
    const run = (flag: string) => promisify(execFile)("fsfreeze", [flag, `/proc/${process.pid}/fd/${directory}/`]);
    await run("--freeze");
    return async () => {
        if (directory !== undefined) {
            await run("--unfreeze");
            fs.closeSync(directory);
            directory = undefined;
        }
    };
}
