// PersistentVolumes that an administrator creates beforehand, for `storageSelector`.
import * as fs from "fs";

import { kubectl, kubectlWith } from "./kubectl";

/** Runs `work` with world-writable hostPath volumes of the class `manual`. */
export async function withVolumes(
    names: string[],
    labels: Record<string, string>,
    work: () => Promise<void>,
): Promise<void> {
    const directories = names.map(() => fs.mkdtempSync("/tmp/etcd-volume-"));
    const items = directories.map((directory, n) => {
        fs.chmodSync(directory, 0o777);
        return {
            apiVersion: "v1",
            kind: "PersistentVolume",
            metadata: { name: names[n]!, labels },
            spec: {
                capacity: { storage: "1Gi" },
                accessModes: ["ReadWriteOnce"],
                storageClassName: "manual",
                persistentVolumeReclaimPolicy: "Retain",
                hostPath: { path: directory },
            },
        };
    });
    try {
        await kubectlWith(JSON.stringify({ apiVersion: "v1", kind: "List", items }), "apply", "-f", "-");
        await work();
    } finally {
        await kubectl("delete", "persistentvolume", ...names, "--wait=false");
        directories.forEach((directory) => fs.rmSync(directory, { recursive: true, force: true }));
    }
}
