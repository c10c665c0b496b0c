/** Explains one unhealthy member. */
import type { CoreV1Event } from "@kubernetes/client-node";

import { byQuorum } from "../cluster/evidence";
import { parseReason, type Reason } from "../cluster/reason";
import { containerOf, reasonOf, type Member, type View } from "../cluster/view";
import { printable } from "../support/output";
import { CAUSES, LESSER } from "./advice";
import type { Finding } from "./finding";

/** `outranksQuorum` is set if the cause also explains a missing quorum. */
export function explainMember(
    view: View,
    member: Member,
    warnings: CoreV1Event[],
): { finding: Finding; outranksQuorum: boolean } {
    const { code, text, fields = {} } = causeOf(view, member, warnings);
    const [id, advise] = { ...CAUSES, ...LESSER }[code];
    const { cluster } = view;
    const advice = advise({
        view,
        member,
        fields,
        command: (words) => cluster.command(words),
        kubectl: (words) => cluster.kubectlCommand(words),
    });
    return {
        finding: { id, problem: `${member.name}: ${text.replace(/ See docs\/.*/, "")}`, ...advice },
        outranksQuorum: code in CAUSES && byQuorum(view, { serving: false, down: true, unknown: false }),
    };
}

/** Adds what only Kubernetes knows: why a pod was not created, and how a container ended that is not running. */
function causeOf({ cluster }: View, member: Member, warnings: CoreV1Event[]): Reason {
    const refusal = warnings
        .filter(
            ({ involvedObject, reason, message }) =>
                involvedObject.name === cluster.name && reason === "FailedCreate" && message?.includes(member.name),
        )
        .at(-1);
    if (!member.pod && refusal) {
        return { code: "pod-refused", text: printable(`FailedCreate: ${refusal.message}`) };
    }
    const container = containerOf(member);
    const ended = member.report?.metrics
        ? undefined
        : (container?.state?.terminated ?? container?.lastState?.terminated);
    const current = reasonOf(member);
    if (member.silence !== undefined || (member.report && /^(wait|held|refused|crash)-/.test(current.code))) {
        return current;
    }
    const lastWords = parseReason(ended?.message ?? "");
    if (lastWords.code.startsWith("crash-")) {
        return lastWords;
    }
    return ended?.reason === "OOMKilled"
        ? { code: "crash-memory", text: "CRASHED: the container ran out of memory and was killed." }
        : current;
}
