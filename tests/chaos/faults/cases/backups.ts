/** Faults during a backup. Neither a backup nor its failure may affect a member. */
import assert from "node:assert/strict";

import { backUp, createBackupClaim, ON_VOLUME } from "../../../support/e2e/backups";
import { seed } from "../../../support/e2e/data";
import { killContainer } from "../../../support/e2e/faults";
import { waitFor } from "../../../support/shell/wait";
import type { Case } from "../case";
import { podOf, restarted } from "../pods";
import type { World } from "../world";

/** `backup` is set later, because the PVC is created after the stack. */
const SETTINGS = { replicas: 3 };

interface PodObject {
    metadata: { name: string };
    status: { initContainerStatuses?: { name: string; containerID?: string; state?: { running?: object } }[] };
}

/** Starts a backup, injects the fault as soon as `step` runs, and waits until the backup is verified anyway. */
async function backedUp(world: World, job: string, step: string, fault: (pod: PodObject) => Promise<void>) {
    const { stack } = world;
    await createBackupClaim(stack);
    await stack.configureAll({ backup: ON_VOLUME });
    await stack.upped();
    // The first attempts on a new volume fail by themselves, and would hide the fault.
    await backUp(stack, `before-${job}`);
    await stack.kubectl("create", "job", job, `--from=cronjob/${stack.name}-backup`);
    const pod = await waitFor(
        `the step ${step}`,
        async () => {
            const json = await stack.kubectl("get", "pods", `--selector=job-name=${job}`, "-o", "json");
            const { items } = JSON.parse(json) as { items: PodObject[] };
            const runs = (each: PodObject) =>
                each.status.initContainerStatuses?.some(({ name, state }) => name === step && state?.running);
            return items.find(runs);
        },
        { limit: 300 },
    );
    await fault(pod);
    await stack.kubectl("wait", `job/${job}`, "--for=condition=Complete", "--timeout=600s");
    const uid = await stack.kubectl("get", "job", job, "-o", "jsonpath={.metadata.uid}");
    const made = await stack.kubectl("get", "configmap", `${stack.name}-backup`, "-o", "jsonpath={.data.proven-run}");
    assert.equal(made, uid, "the newest verified backup is from another Job");
    await world.kept();
}

export const BACKUPS: Case[] = [
    {
        id: "70",
        title: "the leader is killed during a backup",
        injected: "kubectl create job --from=cronjob; SIGKILL to all processes of the leader's container",
        settings: SETTINGS,
        run: (world) =>
            backedUp(world, "leader", "save", async () => {
                const leader = await world.view.leader();
                const { containerId, restarts } = await podOf(world, leader);
                killContainer(containerId);
                await restarted(world, leader, restarts);
            }),
    },
    {
        id: "70b",
        title: "the backup pod is lost halfway",
        injected: "SIGKILL to its processes during verification, then a forced pod deletion, as after a node failure",
        settings: SETTINGS,
        run: async (world) => {
            // With less data, the verification is over before the pod's status shows it.
            await seed(world.view, 150);
            await backedUp(world, "lost", "verify", async ({ metadata, status }) => {
                const { containerID } = status.initContainerStatuses!.find(({ name }) => name === "verify")!;
                killContainer(containerID!.replace(/^.*:\/\//, ""));
                await world.stack.kubectl("delete", "pod", metadata.name, "--grace-period=0", "--force");
            });
        },
    },
];
