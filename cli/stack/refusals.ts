/** The checks of a procedure in a program that has arguments or resources of its own. */
import type { V1StatefulSet } from "@kubernetes/client-node";

import type { Cluster } from "../cluster/cluster";
import { Refusal } from "../terminal/errors";
import { quoted } from "../terminal/output";
import type { Stack } from "./stack";
import { nameOf, targetArguments, type Resource } from "./state";

/** Refuses if the program overrides one of the config `paths` that a procedure will change. `command` runs that procedure. */
export function refuseArguments({ layout }: Stack, paths: string[], command: string): void {
    const keys = (layout.argumentKeys ?? []).filter((key) => paths.some((path) => path.split(/[.[]/)[0] === key));
    if (keys.length > 0) {
        throw new Refusal(
            `this must change ${keys.join(" and ")} in the config, but the program passes that to etcdStack in args. Move it to the config, and apply that to an existing cluster with pulumi up.\nOr edit the program for each step: ${command} --print`,
        );
    }
}

const updateOf = (stack: Stack, resources: Resource[]): string =>
    ["pulumi", "up", "--stack", stack.name!, ...targetArguments(resources)].map(quoted).join(" ");

const listOf = (resources: Resource[]): string => resources.map(({ urn }) => `\n  ${urn}`).join("");

/** A procedure's update runs the whole program unconfirmed. It may delete no other resource, and replace only the cluster's dependents. */
export async function refuseOtherDeletions(stack: Stack): Promise<void> {
    const { configured, others, dependents } = await stack.readState();
    if (others.length === 0) {
        return;
    }
    const { status, stdout } = await stack.preview(["--json"]);
    if (status !== 0) {
        const readable = await stack.preview([]);
        throw new Refusal(
            `${readable.stdout}${readable.stderr}\nThe preview fails. Fix the cause, and run this again.`,
        );
    }
    const { steps = [] } = JSON.parse(stdout) as { steps?: { op: string; urn: string }[] };
    const deleted = others.filter((each) =>
        steps.some(
            ({ op, urn }) =>
                urn === each.urn && (op === "delete" || (op.includes("replace") && !dependents.includes(each))),
        ),
    );
    if (deleted.length === 0) {
        return;
    }
    const problem = `the update would also delete or replace these resources of your program:${listOf(deleted)}`;
    if (configured) {
        throw new Refusal(`${problem}\nRevert that change until this procedure has finished.`);
    }
    // With --target, Pulumi would give the component's uncreated resources no outputs, and the program would fail.
    throw new Refusal(
        `${problem}\nRevert that change. Or apply it first, with the call of etcdStack commented out.`,
        updateOf(stack, []),
    );
}

/** Refuses if other resources depend on the component, because Pulumi would destroy it only together with them. */
export async function refuseDependents(stack: Stack): Promise<void> {
    const { configured, dependents } = await stack.readState();
    const children = dependents.filter(({ parent }) => parent === configured?.urn);
    if (children.length > 0) {
        // A resource's URN changes with its parent, and so do those of its own children. The patterns match both URNs.
        const patterns = dependents.map((each) => ({ ...each, urn: `**${each.type}::${nameOf(each)}` }));
        throw new Refusal(
            `these resources of your program have the new cluster as their parent:${listOf(children)}\nReplace their option parent: CLUSTER with aliases: [{ parent: CLUSTER }], give them any provider that they inherited, apply only that, and run this again.`,
            updateOf(stack, patterns),
        );
    }
    if (dependents.length > 0) {
        throw new Refusal(
            `these resources of your program depend on the new cluster:${listOf(dependents)}\nPoint them at the old cluster in the program, apply only that, and run this again.`,
            updateOf(stack, dependents),
        );
    }
}

/** Refuses unless a preview shows no change, so that the next update applies only the procedure's own. */
export async function refuseOtherChanges(stack: Stack): Promise<void> {
    const { status, stdout, stderr } = await stack.preview(["--expect-no-changes"]);
    if (status !== 0) {
        throw new Refusal(
            `${stdout}${stderr}\nThe stack has other changes, or its preview fails. Apply them with pulumi up, or revert them.`,
        );
    }
}

/** Refuses before a refresh if `kubectl scale` has changed the size. The unconfirmed update that follows would revert that. */
export async function refuseOtherSize(stack: Stack, cluster: Cluster): Promise<void> {
    const recorded = (await stack.readState()).own().find(({ type }) => type === "kubernetes:apps/v1:StatefulSet");
    const size = (recorded?.inputs as V1StatefulSet | undefined)?.spec?.replicas;
    const live = (await cluster.get<V1StatefulSet>("statefulset", cluster.name))?.spec?.replicas;
    if (size && live && live !== size) {
        throw new Refusal(
            `the StatefulSet ${cluster.name} was scaled from ${size} to ${live} outside Pulumi, and this would revert that. Scale it back, and run this again.`,
            cluster.kubectlCommand(`scale statefulset ${cluster.name} --replicas=${size}`),
        );
    }
}
