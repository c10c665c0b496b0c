/** The findings for a cluster of another contract version. They rest on what Kubernetes knows. */
import type { CoreV1Event } from "@kubernetes/client-node";

import type { OtherVersion } from "../cluster/contract-version";
import { memberReason, type Member, type View } from "../cluster/view";
import { printable } from "../terminal/output";
import type { Finding } from "./finding";

const DATA = "Unknown, because this command asks only pods of its own version.";
const MANUAL = "docs/operations.md, 'Upgrade this program'";

export function explainOtherVersion(view: View, other: OtherVersion, warnings: CoreV1Event[]): Finding[] {
    const { cluster, members } = view;
    const unready = members.filter(({ isReady }) => !isReady);
    const upgrade = unready.length > 0 ? cluster.kubectlCommand(`describe pod ${unready[0]!.name}`) : "pulumi up";
    return [
        {
            id: "other-version",
            problem: `${other.problem} ${members.length - unready.length} of ${members.length} pods are Ready.`,
            data: DATA,
            advice: other.advice,
            next: other.isNewer ? `npx ${cluster.command("doctor")}` : upgrade,
            manual: MANUAL,
        },
        ...unready.map((member) => ({
            id: "pod-unready",
            problem: `${member.name} is not Ready: ${describeUnready(member, warnings)}`,
            data: DATA,
            next: cluster.kubectlCommand(`describe pod ${member.name}`),
            manual: MANUAL,
        })),
    ];
}

/** The kubelet records the output of a failed probe, which is the pod's status, in a warning. */
function describeUnready(member: Member, warnings: CoreV1Event[]): string {
    const uid = member.pod?.metadata?.uid;
    const last = warnings.filter(({ involvedObject }) => uid && involvedObject.uid === uid).at(-1)?.message;
    return last && !member.report ? printable(last.split("\n")[0]!) : memberReason(member).text;
}
