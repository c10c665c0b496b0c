/** `recover`: restarts the cluster from one surviving member, after a quorum is lost for good. */
import type { Cluster } from "../cluster/cluster";
import { hasQuorum, memberAt, readView, reasonOf, type Member, type View } from "../cluster/view";
import { diagnose } from "../doctor/diagnose";
import { survivorsOf } from "../doctor/quorum";
import { follow, replacementPlan, resumable, type RecoveryOptions } from "../recovery/follow";
import { makeRequest, newNonce, ordinalOf, refuseUnlessSupported } from "../recovery/request";
import { confirm } from "../support/confirm";
import { EXIT, Refusal, UsageError } from "../support/errors";
import { say, table } from "../support/output";

const PURPOSE = "recover";
/** These look like a lost quorum, but their remedies lose nothing. */
const HARMLESS = ["certificate-expired", "certificate-refused", "scaled-down-too-far", "scaled-to-zero"];

export async function recover(cluster: Cluster, options: RecoveryOptions): Promise<number> {
    const view = await readView(cluster);
    const earlier = resumable(view, PURPOSE, options);
    if (earlier) {
        const plan = [
            `This continues the recovery from member ${ordinalOf(earlier)}.`,
            ...replacementPlan(view, options),
        ];
        const goesOn = await confirm(cluster.name, { ...options, yes: options.yes || !options.replace }, plan);
        return goesOn ? follow(cluster, earlier, options) : EXIT.ok;
    }
    refuseUnneeded(view);
    say(table([["NAME", "RAFT-INDEX", "REVISION", "STATE"], ...view.members.map(rowOf)]));
    const source = sourceOf(view, options);
    const unknown = view.members.filter(({ report }) => !report).map(({ name }) => name);
    const plan = [
        `This restarts the cluster from ${source.name}. Every write that it had not received is lost.`,
        ...(unknown.length > 0
            ? [
                  `No answer came from ${unknown.join(" and ")}. Newer writes may be there, so make sure that they are gone for good, and stopped.`,
              ]
            : []),
        ...replacementPlan(view, options),
    ];
    if (!(await confirm(cluster.name, options, plan))) {
        return EXIT.ok;
    }
    const current = await readView(cluster);
    refuseUnneeded(current);
    if (sourceOf(current, options).ordinal !== source.ordinal) {
        throw new Refusal("another member has become the newest survivor. Run the command again.");
    }
    const request = { request: `${source.ordinal} ${newNonce()}`, purpose: PURPOSE };
    await makeRequest(current, request);
    say("- requested. A quorum has one minute to veto. Ctrl-C does not stop the recovery.");
    return follow(cluster, request, options);
}

function rowOf(member: Member): string[] {
    const { name, report } = member;
    const state = report && !report.hasData ? "empty volume" : reasonOf(member).split(/[.;] /)[0]!;
    return [name, String(report?.metrics?.raftIndex ?? "-"), String(report?.metrics?.revision ?? "-"), state];
}

function refuseUnneeded(view: View): void {
    if (hasQuorum(view)) {
        throw new Refusal(
            `the cluster has a quorum, so a recovery could only lose writes. Next: ${view.cluster.command("doctor")}`,
        );
    }
    const cause = diagnose(view, []).find(({ id }) => HARMLESS.includes(id));
    if (cause) {
        throw new Refusal(`no recovery is needed. ${cause.problem} Next: ${cause.next}`);
    }
    refuseUnlessSupported(view, "docs/disaster-recovery.md, 'Quorum lost'");
}

function sourceOf(view: View, { member, replace }: RecoveryOptions): Member {
    const source = member === undefined ? survivorsOf(view)[0] : memberAt(view, member);
    if (!source) {
        const fenced = view.members.some(({ report }) => report?.hasData)
            ? "Choose a member with data by --member ORDINAL, or restore"
            : "Restore";
        throw new Refusal(
            `no running voter has data. ${fenced} a backup: ${view.cluster.command("restore backup:latest")}`,
        );
    }
    if (!source.report?.hasData || source.report.isJoining) {
        throw new Refusal(
            `${source.name} does not answer, has no data, or never became a voter. Choose another member.`,
        );
    }
    if (replace?.includes(source.ordinal)) {
        throw new UsageError(`--replace names ${source.name}, which is the member to recover from`);
    }
    return source;
}
