// Backups and restores on the local cluster, as docs/backups.md and docs/disaster-recovery.md describe them.
import { kubectlWith } from "./kubectl";
import type { EtcdStack } from "./stack";
import { runbook, typed } from "../runbook";
import { waitFor } from "../shell/wait";

/** The schedule is yearly, because tests start their own backups. */
export const ON_VOLUME = { schedule: "0 0 1 1 *", volume: "backups" };

/** The manifest of the PVC that {@link ON_VOLUME} names. */
export const backupClaim = (storage = "1Gi") =>
    JSON.stringify({
        apiVersion: "v1",
        kind: "PersistentVolumeClaim",
        metadata: { name: ON_VOLUME.volume },
        spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage } } },
    });

export async function createBackupClaim({ namespace }: EtcdStack, storage?: string): Promise<void> {
    await kubectlWith(backupClaim(storage), "--namespace", namespace, "apply", "-f", "-");
}

/** Takes a backup now. Throws if it was not verified. */
export async function backUp(stack: EtcdStack, job: string): Promise<void> {
    await stack.kubectl("create", "job", job, `--from=cronjob/${stack.name}-backup`);
    const conditions = () => stack.kubectl("get", "job", job, "-o", "jsonpath={.status.conditions[*].type}");
    const outcome = await waitFor("the backup", conditions, { limit: 1800, interval: 2000 });
    if (/Fail/.test(outcome)) {
        throw new Error(await stack.kubectl("get", "configmap", `${stack.name}-backup`, "-o", "jsonpath={.data}"));
    }
}

/** Deletes all members and all their volumes at once. */
export async function loseAllVolumes(stack: EtcdStack): Promise<void> {
    const all = ["--selector", `app=etcd,k8s-app=${stack.name}`];
    await stack.kubectl("delete", "pvc", ...all, "--wait=false");
    await stack.kubectl("delete", "pod", ...all, "--grace-period=0", "--force");
}

/** Runs the documented commands that restore the latest backup. */
export const restoreLatest = (stack: EtcdStack) => typed(stack, runbook("Restore", "docs/config-procedures.md")[0]!);

/** Runs the documented commands that unset the request afterwards. */
export const unsetRestore = (stack: EtcdStack) =>
    typed(stack, runbook("Repeat or remove a request", "docs/config-procedures.md")[0]!);

/** Runs the documented commands for a new stack, in which one key and one update restore a source. */
export const restoreIntoNewStack = (stack: EtcdStack, source = "backup:latest") =>
    typed(stack, runbook("Restore", "docs/config-procedures.md")[0]!.replace("backup:latest", source));

/** Whether the command has written a request that a restore Job is to carry out. */
export async function hasRequestedRestore(stack: EtcdStack): Promise<boolean> {
    const field = "jsonpath={.data.backup} {.data.valid-for}";
    return /^\S+ \d+$/.test(await stack.kubectl("get", "configmap", `${stack.name}-recovery-command`, "-o", field));
}
