/** The advice for a pod that no node takes. The doctor cannot read Nodes, so it goes by the scheduler's message. */
import { memberReason, type Member, type View } from "../cluster/view";
import type { Advice } from "./finding";

const CORDON = /node\(s\) were unschedulable/;
const VOLUME = /persistent ?volume|pvc|volume (node affinity|zone)|VolumeBinding/i;

/** Such a PVC ties the pod to no node, so another new one would change nothing. */
const hasUnusedClaim = ({ claim }: Member): boolean =>
    claim !== undefined &&
    !claim.spec?.volumeName &&
    !claim.metadata?.deletionTimestamp &&
    !claim.metadata?.annotations?.["volume.kubernetes.io/selected-node"];

/** `replacement` deletes the volume, so it comes first only if the volume is the obstacle. */
export function adviseOnScheduling({ cluster }: View, member: Member, replacement: Advice): Advice {
    const { text } = memberReason(member);
    const replace = cluster.command(`member replace ${member.ordinal}`);
    const canReplace = replacement.next === replace && !hasUnusedClaim(member);
    const instead = (advice: string, words: string): Advice => ({
        ...replacement,
        advice: canReplace ? `${advice}\nIf the volume's node is gone for good, run: ${replace}` : advice,
        next: cluster.kubectlCommand(words),
    });
    if (CORDON.test(text)) {
        return instead(
            "A node is cordoned: kubectl get nodes shows it as SchedulingDisabled. Uncordon it once its maintenance is over.",
            "uncordon NODE",
        );
    }
    if (!VOLUME.test(text)) {
        return instead("Add a node that fits, or remove the obstacle that the scheduler names.", "describe nodes");
    }
    return hasUnusedClaim(member)
        ? instead(
              "Its PVC has no volume yet. Fix what its events name.",
              `describe pvc ${member.claim!.metadata?.name}`,
          )
        : replacement;
}
