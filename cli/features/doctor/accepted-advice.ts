/** Checks the doctor's advice against each command's plan, and puts a finding whose repair would be accepted first. */
import type { CoreV1Event } from "@kubernetes/client-node";

import { findPendingRequest, findRequest } from "../../cluster/recovery-request";
import type { View } from "../../cluster/view";
import { faults, risks } from "../../diagnosis/diagnose";
import type { Finding } from "../../diagnosis/finding";
import { resumingCommand } from "../../diagnosis/unfinished";
import { RECOVER, resumable } from "../../recovery/plan";
import { Refusal } from "../../terminal/errors";
import { planReplacement } from "../member/plan";
import { planReclaim } from "../reclaim/plan";
import { planRecovery } from "../recover/plan";
import { planRestart } from "../restart/plan";
import { checkRestore } from "../restore/plan";

/** `lockouts` come after the faults of the cluster, and before its risks. */
export function advise(view: View, warnings: CoreV1Event[], now = new Date(), lockouts: Finding[] = []): Finding[] {
    const findRefusal = refusals(view);
    const withoutRefusedLines = (finding: Finding): Finding => {
        const lines = finding.advice?.split("\n").filter((line) => !findRefusal(line));
        return { ...finding, advice: lines?.join("\n") };
    };
    const blocking = faults(view, warnings, now).map(withoutRefusedLines);
    const all = [...blocking, ...lockouts, ...risks(view, warnings, now).map(withoutRefusedLines)];
    // Missing templates are only a risk, until they block the restore that a fault needs.
    const templates = all.find(({ id }) => id === "templates-missing");
    const first = blocking
        .map((finding) => (templates && findRefusal(finding.next)?.why === templates.problem ? templates : finding))
        .find(({ next }) => !findRefusal(next));
    const ordered = first ? [first, ...all.filter((finding) => finding !== first)] : all;
    return ordered.map((finding) => {
        const refusal = findRefusal(finding.next);
        if (!refusal) {
            return finding;
        }
        const { why, next } = refusal;
        const hasNextStep = next !== undefined && next !== view.cluster.command("doctor") && !findRefusal(next);
        return {
            ...finding,
            advice: `Its repair would be refused now: ${why.split(" Next: ")[0]}`,
            next: hasNextStep ? next : (first?.next ?? view.cluster.command("status")),
        };
    });
}

/** Returns a function that finds the refusal of the command with which a line ends. */
function refusals(view: View): (line: string) => Refusal | undefined {
    const all = [...planners(view)];
    return (line) => {
        try {
            all.find(([command]) => line.endsWith(command))?.[1]();
            return undefined;
        } catch (error) {
            if (error instanceof Refusal) {
                return error;
            }
            throw error;
        }
    };
}

/** Maps each command that the doctor may print to its planner. The doctor does not read the store, so it checks only the cluster. */
function planners(view: View): Map<string, () => unknown> {
    const all = new Map<string, () => unknown>();
    const add = (words: string, planner: () => unknown) => all.set(view.cluster.command(words), planner);
    const recover = (member?: number) => () => resumable(view, RECOVER, { member }) ?? planRecovery(view, { member });
    const restore =
        (given?: string, isFile = false) =>
        () =>
            checkRestore(view, { given, isFile }, {});
    add("reclaim", () => planReclaim(view));
    add("recover", recover());
    add("restore", restore());
    add("restore backup:latest", restore("backup:latest"));
    add("restore FILE", restore("FILE", true));
    for (const { ordinal } of view.members) {
        add(`restart ${ordinal}`, () => planRestart(view, ordinal));
        add(`member replace ${ordinal}`, () => planReplacement(view, ordinal));
        add(`recover --member ${ordinal}`, recover(ordinal));
    }
    const request = findRequest(view);
    if (request && findPendingRequest(view)) {
        all.delete(resumingCommand(view, request));
    } else if (request?.backup) {
        all.set(resumingCommand(view, request), restore(request.backup, request.file !== undefined));
    }
    return all;
}
