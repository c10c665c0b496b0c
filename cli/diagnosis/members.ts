/** Explains one unhealthy member. */
import type { CoreV1Event } from "@kubernetes/client-node";

import { byQuorum } from "../cluster/evidence";
import { parseReason, type Reason } from "../cluster/reason";
import { etcdContainerStatus, memberReason, type Member, type View } from "../cluster/view";
import { formatAge, printable } from "../terminal/output";
import { CAUSES, LESSER_CAUSES, whenOverdue } from "./advice";
import { currentWarnings, downSince, overdueSeconds, predatesFault } from "./deadlines";
import type { Finding } from "./finding";

/** Returns the member's finding. `outranksQuorum` is set if its cause also explains a missing quorum. */
export function explainMember(
    view: View,
    member: Member,
    warnings: CoreV1Event[],
    now: Date,
): { finding: Finding; outranksQuorum: boolean } {
    const own = currentWarnings(member, warnings);
    const { code, text, fields = {} } = volumeFault(member, own, now) ?? findCause(view, member, warnings);
    const isQuorumDown = byQuorum(view, { serving: false, down: true, unknown: false });
    const waitsForOthers = isQuorumDown && (code === "unready-no-leader" || code === "wait-quorum");
    const overdue = waitsForOthers ? undefined : overdueSeconds(view, member, code, now);
    const [id, advise] = { ...CAUSES, ...LESSER_CAUSES }[code];
    const { cluster } = view;
    const found = {
        view,
        member,
        fields,
        command: (words: string) => cluster.command(words),
        kubectl: (words: string) => cluster.kubectlCommand(words),
    };
    const problem = `${member.name}: ${text.replace(/ See docs\/.*/, "")}`;
    // A failed readiness or startup probe only repeats the pod's status, which may be an old one.
    const warning = own.filter(({ message = "" }) => !/^(Readiness|Startup) probe failed/.test(message)).at(-1);
    const finding =
        overdue === undefined
            ? { id, problem, ...advise(found) }
            : {
                  id: id === "starting" ? "member-stuck" : id,
                  problem: `${problem.replace(/\.$/, "")}. ${describeDelay(overdue, warning)}`,
                  ...whenOverdue(found, advise(found), warning !== undefined),
              };
    return {
        finding,
        // Once a recovery is overdue, the members that merely wait for it explain nothing.
        outranksQuorum: code in CAUSES && isQuorumDown && !(overdue && code === "wait-recovery"),
    };
}

const quote = ({ reason, message = "" }: CoreV1Event): string =>
    printable(`${reason}: ${message.trim().split("\n")[0]}`);

function describeDelay(seconds: number, newest?: CoreV1Event): string {
    const cause = newest
        ? `The newest warning is ${quote(newest)}`
        : "No warning explains it, so the cause is unknown.";
    return `This has lasted for ${formatAge(seconds)}, which is longer than usual. ${cause}`;
}

/** How long a volume may take to mount or attach. Kubernetes detaches it from a dead node only after six minutes. */
const MOUNT_SECONDS: Record<string, number> = { FailedMount: 90, FailedAttachVolume: 480 };

/** Finds a volume that does not mount, or a hung disk whose container no longer answers. Only events show these. */
function volumeFault(member: Member, warnings: CoreV1Event[], now: Date): Reason | undefined {
    const { code } = memberReason(member);
    if (member.report) {
        return undefined;
    }
    if (code === "silent") {
        const probes = warnings.flatMap(
            ({ message = "" }) => /^Readiness probe failed: (.*reason-code: .*)/s.exec(message)?.[1] ?? [],
        );
        const last = parseReason(probes.at(-1) ?? "");
        return last.code === "unready-disk" ? last : undefined;
    }
    const seconds = (+now - downSince(member)) / 1000;
    const volume = `"${member.claim?.spec?.volumeName}"`;
    const failure = warnings
        .filter(
            ({ reason = "", message }) => seconds > (MOUNT_SECONDS[reason] ?? Infinity) && message?.includes(volume),
        )
        .at(-1);
    const isMounted = member.pod?.status?.conditions?.some(
        ({ type, status }) => type === "PodReadyToStartContainers" && status === "True",
    );
    return code === "starting" && failure && !isMounted
        ? { code: "unmountable", text: `its volume has not mounted for ${formatAge(seconds)}. ${quote(failure)}` }
        : undefined;
}

/** Adds what only Kubernetes knows: why a pod was not created, and how a container ended that is not running. */
function findCause({ cluster }: View, member: Member, warnings: CoreV1Event[]): Reason {
    const refusal = warnings
        .filter(
            ({ involvedObject, reason, message }) =>
                involvedObject.name === cluster.name && reason === "FailedCreate" && message?.includes(member.name),
        )
        .at(-1);
    if (!member.pod && refusal) {
        return { code: "pod-refused", text: printable(`FailedCreate: ${refusal.message}`) };
    }
    const container = etcdContainerStatus(member);
    const ended = member.report?.metrics
        ? undefined
        : (container?.state?.terminated ?? container?.lastState?.terminated);
    const current = memberReason(member);
    const knowsCause = member.report && (member.report.wasUp || /^(wait|held|refused|crash)-/.test(current.code));
    if (member.execError !== undefined || knowsCause || predatesFault(member, ended?.finishedAt)) {
        return current;
    }
    const termination = parseReason(ended?.message ?? "");
    if (termination.code.startsWith("crash-")) {
        return termination;
    }
    return ended?.reason === "OOMKilled"
        ? { code: "crash-memory", text: "CRASHED: the container ran out of memory and was killed." }
        : current;
}
