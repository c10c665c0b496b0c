/** The advice for an unschedulable pod. The doctor cannot read Nodes, so it uses the scheduler's message. */
import { memberReason, type Member, type View } from "../cluster/view";
import { quoted } from "../terminal/output";
import type { Advice } from "./finding";

const CORDON = /node\(s\) were unschedulable/;
const VOLUME = /persistent ?volume|pvc|volume (node affinity|zone)|VolumeBinding/i;

const LIST_CORDONED = "get nodes --field-selector=spec.unschedulable=true";

/** The node for which the volume was provisioned. A volume that is not local may have moved since. */
const selectedNode = ({ claim }: Member): string | undefined =>
    claim?.metadata?.annotations?.["volume.kubernetes.io/selected-node"];

/** Whether the PVC has neither a volume nor a node. It does not constrain the pod, so a new PVC would change nothing. */
function hasUnusedPvc(member: Member): boolean {
    const { claim } = member;
    return (
        claim !== undefined && !claim.spec?.volumeName && !claim.metadata?.deletionTimestamp && !selectedNode(member)
    );
}

/** `replacement` deletes the volume, so it comes first only if the volume is the obstacle. */
export function adviseOnScheduling({ cluster }: View, member: Member, replacement: Advice): Advice {
    const { text } = memberReason(member);
    const replace = cluster.command(`member replace ${member.ordinal}`);
    const canReplace = replacement.next === replace && !hasUnusedPvc(member);
    const instead = (advice: string, words: string): Advice => ({
        ...replacement,
        advice: canReplace ? `${advice}\nIf the volume's node is gone for good, run: ${replace}` : advice,
        next: cluster.kubectlCommand(words),
    });
    if (CORDON.test(text)) {
        const node = selectedNode(member);
        const advice =
            "A node is cordoned. Uncordon it once its maintenance is over, or ask an administrator if you have no permissions on nodes.";
        return node
            ? instead(
                  `${advice}\nThe volume was created on ${quoted(node)}. If that node is not the cordoned one, see: ${cluster.kubectlCommand(LIST_CORDONED)}`,
                  `uncordon ${quoted(node)}`,
              )
            : instead(`${advice} The PVC does not name its node, so this lists the cordoned ones.`, LIST_CORDONED);
    }
    if (!VOLUME.test(text)) {
        return instead(
            "Add a node that fits, or remove the obstacle that the scheduler names. Ask an administrator if you have no permissions on nodes.",
            "describe nodes",
        );
    }
    return hasUnusedPvc(member)
        ? instead(
              "Its PVC has no volume yet. Fix what its events name.",
              `describe pvc ${member.claim!.metadata?.name}`,
          )
        : replacement;
}
