/** The advice for the volumes that `pulumi destroy` has kept. */
import type { V1PersistentVolumeClaim } from "@kubernetes/client-node";

import {
    confirmationCommand,
    deletionArguments,
    keepCommand,
    ordinalsOf,
    selectorOf,
} from "../../components/etcd-cluster/for-cli";
import { quorumSurvives } from "../cluster/evidence";
import { findPvc, memberReason, type Member, type View } from "../cluster/view";
import { UNCHANGED, type Advice } from "./finding";

const allPvcs = (view: View): V1PersistentVolumeClaim[] =>
    ordinalsOf().flatMap((ordinal) => findPvc(view, ordinal) ?? []);

export function otherCluster(view: View, member: Member): Advice {
    const { cluster, state } = view;
    const common = { data: UNCHANGED, manual: "docs/operations.md, 'Destroy and recreate'" };
    if (quorumSurvives(view, member)) {
        const advice =
            "The other members serve this stack's data. This deletes the other cluster's data on that volume.";
        return { ...common, advice, next: cluster.command(`member replace ${member.ordinal}`) };
    }
    if (state?.formed) {
        const advice = "This stack has had other data. The pod's status says whether this volume can be kept too.";
        return { ...common, advice, next: cluster.kubectlCommand(`logs ${member.name} -c etcd --tail=1`) };
    }
    const { confirm = "", missing = "" } = memberReason(member).fields ?? {};
    if (/^[0-9a-f,-]+$/.test(confirm)) {
        return {
            ...common,
            advice: "The next step keeps the data of the latest recovery, by the nodes' clocks. The other volumes are then replaced.",
            next: confirmationCommand(confirm),
        };
    }
    if (/^\d$/.test(missing)) {
        const advice = `No member starts before ${cluster.name}-${missing} has reported what its volume holds.`;
        return { ...common, advice, next: cluster.kubectlCommand(`describe pod ${cluster.name}-${missing}`) };
    }
    const pvcs = allPvcs(view);
    // The command sees only PVCs with the cluster's labels, which one that was created in advance may lack.
    if (view.members.some(({ claim }) => !claim)) {
        return { ...common, advice: "This prints how to keep the data, and how to start empty.", next: "pulumi up" };
    }
    const startEmpty = [
        cluster.kubectlCommand(`${deletionArguments(pvcs)} --wait=false`),
        cluster.kubectlCommand(`delete pod -l ${selectorOf(cluster.name)}`),
        "pulumi up",
    ];
    const advice = [
        `To delete the data for good and start empty: ${startEmpty.join(" && ")}`,
        "The next step keeps the data, and gives root this stack's password.",
    ];
    return { ...common, advice: advice.join("\n"), next: keepCommand(pvcs) };
}

/** A stack with the token of a destroyed one accepts its volumes, but may have another password; see auth_may_inherit. */
export const keptPassword = (view: View): string | undefined =>
    !view.state?.["rolled-out"]
        ? `If the volumes are those of a destroyed stack, you need no password. Run: ${keepCommand(allPvcs(view))}`
        : undefined;
