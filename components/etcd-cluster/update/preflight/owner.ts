/**
 * Refuses a new component whose objects exist. After a rename or a move, Pulumi would fail to create them, or with
 * `upsertExistingObjects` give them a second owner. Deleting either owner would then delete the live cluster's objects.
 */
import * as pulumi from "@pulumi/pulumi";

import { OWNER, selectorOf, type Names } from "../../names";
import { redacted } from "../../util/redact";
import { rejectionOf, tryRequest, type ApiServer } from "../api/api-server";
import { kubectlFor } from "../api/commands";
import { wayBack } from "./lost-state";

const DESTROYED_ELSEWHERE =
    "If this stack has created it, pulumi destroy has run against another Kubernetes cluster. That dropped it from the state, and deleted any objects of the same names there.";

const OTHER_STACK = [
    "If another stack manages it, choose another name or namespace, or move it here with pulumi state move.",
    "If a tool such as Velero has copied it into this namespace, see docs/old-volumes.md, 'Volumes from another namespace'.",
];

/**
 * The cluster-state ConfigMap is the first object that a stack creates and the last that it deletes. Neither a StatefulSet that
 * is to be adopted nor the PVCs of a destroyed stack come with one.
 */
export async function refuseSecondOwner(
    api: ApiServer,
    names: Names,
    namespace: string,
    urn: string,
    secrets: string[],
): Promise<void> {
    const { core, apps } = api;
    const cluster = `the etcd cluster ${names.statefulSet} in namespace ${namespace}`;
    const state = core.readNamespacedConfigMap({ name: names.clusterState, namespace });
    const live = await tryRequest(state);
    const exists = live !== undefined;
    if (!exists && (await rejectionOf(state))?.reason !== "NotFound") {
        const warning = `could not check whether ${cluster} exists already. If you renamed or moved the component, add an alias first.`;
        void pulumi.log.warn(redacted(warning, secrets));
        return;
    }
    const set = await tryRequest(apps.readNamespacedStatefulSet({ name: names.statefulSet, namespace }));
    const owner = set?.metadata?.annotations?.[OWNER];
    if (exists || owner !== undefined) {
        // `pulumi destroy` leaves what an interrupted update has not recorded. Its pods have lost their ServiceAccount and
        // Secrets. They are deleted separately, because a cascading deletion may include the PVCs.
        const kubectl = kubectlFor(api, namespace);
        const leftover = exists
            ? !live.data && !set && `configmap ${names.clusterState}`
            : owner === urn &&
              `statefulset ${names.statefulSet} --cascade=orphan && ${kubectl} delete pod -l ${selectorOf(names.statefulSet)}`;
        const wasDestroyedElsewhere = live?.data !== undefined && (owner ?? urn) === urn;
        const lines = [
            `refused, nothing was changed: this component is new, but ${cluster} exists already.`,
            ...(wasDestroyedElsewhere ? [DESTROYED_ELSEWHERE, ...wayBack(live.metadata!.uid!)] : []),
            ...remedy(owner, urn),
            ...(leftover !== false
                ? [
                      "If you destroyed this stack after an interrupted update:",
                      `  ${kubectl} delete ${leftover} && pulumi up`,
                  ]
                : []),
            "See docs/component.md, 'Rename or move the component'.",
        ];
        throw new Error(redacted(lines.join("\n"), secrets));
    }
}

const stackOf = (urn: string): string => urn.split("::", 2).join("::");

function remedy(owner: string | undefined, urn: string): string[] {
    if (owner === undefined) {
        return [
            "If you renamed the component, or gave it another parent, add one of these resource options:",
            '  aliases: [{ name: "PREVIOUS-NAME" }]',
            '  aliases: ["PREVIOUS-URN"]    # pulumi stack --show-urns lists it',
            ...OTHER_STACK,
        ];
    }
    // Stacks in two backends can have the same name.
    if (owner === urn || stackOf(owner) !== stackOf(urn)) {
        return [`Its owner is ${owner}, which is not in this stack's state.`, ...OTHER_STACK];
    }
    return [
        "If you renamed the component, or gave it another parent, add this resource option:",
        `  aliases: [${JSON.stringify(owner)}]`,
        "For a second cluster, choose another name or namespace.",
    ];
}
