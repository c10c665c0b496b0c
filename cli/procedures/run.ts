/** Takes a stack through a procedure's steps. Its config records the progress, so the same command continues after a pause or a kill. */
import { createHash } from "crypto";

import type { Cluster } from "../cluster/cluster";
import { fetchObstacles, IN_NEW_POD, IN_SAME_POD, refuseIfCannotReturn } from "../cluster/obstacles";
import { readViewOfObjects } from "../cluster/view";
import { refuseArguments, refuseOtherChanges, refuseOtherDeletions, refuseOtherSize } from "../stack/refusals";
import type { Stack } from "../stack/stack";
import { afterFirstChange, EXIT, Refusal } from "../terminal/errors";
import { print, log } from "../terminal/output";
import { carryOut, type Plan, type Result, type SafetyOptions } from "../terminal/plan";
import { readAppliedSettings, readResumedSettings } from "./applied";
import { diffSettings, planSteps, type Procedure, type Settings, type Step } from "./procedure";

export const PROGRESS_KEY = "stack:procedure";

/** The record of a procedure in the stack's config. It is written before the step's settings are. */
interface Progress {
    subject: string;
    command: string;
    goal?: string;
    from: Settings;
    step: Step;
    isApplied: boolean;
    /** A digest of the config that the step's update applies. It is added once the settings are written. */
    config?: string;
}

interface Run {
    cluster: Cluster;
    stack: Stack;
    procedure: Procedure;
}

export async function runProcedure(run: Run, options: SafetyOptions): Promise<number> {
    const { cluster, stack, procedure } = run;
    const progress = await readProgress(stack);
    if (progress && progress.subject !== procedure.subject) {
        throw new Refusal(
            `another procedure is unfinished. Finish it first: ${cluster.command(progress.command)}\nIf you have finished it with config keys, run: pulumi config rm ${PROGRESS_KEY}`,
        );
    }
    const start = progress?.isApplied
        ? await readResumedSettings(cluster, progress.step.settings)
        : (progress?.step.settings ?? (await readAppliedSettings(cluster)));
    const steps = remainingSteps(run, start, progress);
    if (steps.length === 0) {
        print(options, { finished: true }, "The cluster has these settings already.");
        return EXIT.ok;
    }
    const paths = steps.flatMap(({ settings }) => diffSettings(start, settings).map(([path]) => path));
    refuseArguments(stack, [...paths, ...(procedure.secretKeys ?? [])], cluster.command(procedure.command));
    // An unfinished update may itself be the repair.
    if (!progress || progress.isApplied) {
        await refuseIfMembersCannotReturn(run, start);
    }
    return carryOut(cluster, options, buildPlan(procedure, steps), () => takeAll(run, start, steps, progress));
}

/** Refuses before the config changes, and in a dry run. Each update checks its own pods again. */
async function refuseIfMembersCannotReturn({ cluster, procedure }: Run, { tlsMigration }: Settings): Promise<void> {
    const view = await fetchObstacles(await readViewOfObjects(cluster));
    const kinds = procedure.keepsPods ? IN_SAME_POD : IN_NEW_POD;
    // The next step of a TLS migration may be the way back from a defective or missing Secret.
    refuseIfCannotReturn(view, view.members, tlsMigration ? kinds.filter((kind) => kind === "admission") : kinds);
}

async function takeAll(run: Run, start: Settings, steps: Step[], progress?: Progress): Promise<Result> {
    const { cluster, stack, procedure } = run;
    await prepare(run, progress);
    for (const [index, step] of steps.entries()) {
        if (step.first && index > 0) {
            const next = cluster.command(procedure.command);
            const text = `Paused. ${step.first}\nThen run: ${next}`;
            return { value: { finished: false, first: step.first, next }, text, code: EXIT.unhealthy };
        }
        log(`- ${step.effect}`);
        const from = steps[index - 1]?.settings ?? start;
        progress = step === progress?.step ? await repeat(run, progress) : await take(run, from, step, progress);
    }
    await record(stack, undefined);
    return { value: { finished: true }, text: `${procedure.command}: finished` };
}

function remainingSteps({ cluster, procedure }: Run, start: Settings, progress?: Progress): Step[] {
    if (!progress || progress.goal !== procedure.goal?.(start)) {
        const steps = planSteps(procedure, start, cluster);
        return steps.length === 0 && progress ? [progress.step] : steps;
    }
    const { step, isApplied } = progress;
    return [...(isApplied ? [] : [step]), ...(step.isLast ? [] : planSteps(procedure, start, cluster))];
}

function buildPlan({ warning }: Procedure, steps: Step[]): Plan {
    const lines = steps.flatMap(({ effect, first }, index) => [
        ...(first ? [`     ${index === 0 ? "Continue only if you have done this" : "Pause"}: ${first}`] : []),
        `  ${index + 1}. ${effect}`,
    ]);
    return {
        text: [
            "This changes the stack's config, and runs pulumi up for each step:",
            ...lines,
            ...(warning ? [warning] : []),
        ],
        steps: steps.map(() => ({ action: "update" })),
        risks: [],
    };
}

/** Makes sure that an update applies only this procedure's change, and that an interrupted one has left nothing in the way. */
async function prepare({ cluster, stack }: Run, progress?: Progress): Promise<void> {
    if (JSON.stringify(await readProgress(stack)) !== JSON.stringify(progress)) {
        throw new Refusal("another command has just changed the stack's config. Run this one again.");
    }
    if (progress && !progress.isApplied) {
        await refuseOtherSize(stack, cluster);
        log("- cleaning up after the unfinished update");
        await stack.refresh();
    }
    // An unfinished step is a change itself, so a preview alone cannot show whether there are others.
    if (!progress || progress.isApplied || (progress.config && progress.config !== (await readConfigDigest(stack)))) {
        await refuseOtherChanges(stack);
    }
}

/** Writes, previews and applies a step. If the preview fails, the config is reverted. */
async function take(run: Run, from: Settings, step: Step, before?: Progress): Promise<Progress> {
    const { stack, procedure } = run;
    const { subject, command } = procedure;
    if (before && !before.isApplied) {
        await write(run, before.from, from);
    }
    const progress: Progress = { subject, command, goal: procedure.goal?.(from), from, step, isApplied: false };
    await record(stack, progress);
    const flags = await write(run, from, step.settings);
    progress.config = await readConfigDigest(stack);
    await record(stack, progress);
    const { status, stdout, stderr } = await stack.preview(flags);
    if (status !== 0) {
        await write(run, step.settings, from);
        await record(stack, before);
        const text = `${stdout}${stderr}\nThe preview refuses this step, so its settings were reverted.`;
        throw before ? new Error(`${text} Fix the cause, and run: ${run.cluster.command(command)}`) : new Refusal(text);
    }
    if (before && !before.isApplied) {
        await refuseOtherDeletions(stack).catch(afterFirstChange());
    }
    return apply(run, progress, flags);
}

async function repeat(run: Run, progress: Progress): Promise<Progress> {
    const flags = await write(run, progress.from, progress.step.settings);
    await refuseOtherDeletions(run.stack).catch(afterFirstChange());
    return apply(run, progress, flags);
}

async function apply({ cluster, stack }: Run, progress: Progress, flags: string[]): Promise<Progress> {
    if (!(await stack.up(flags))) {
        throw new Error(`pulumi up failed. Fix the cause, and run: ${cluster.command(progress.command)}`);
    }
    // The last step counts as unfinished until the record is gone.
    const applied = { ...progress, isApplied: !progress.step.isLast };
    await record(stack, applied);
    return applied;
}

async function write({ cluster, stack, procedure }: Run, from: Settings, to: Settings): Promise<string[]> {
    await stack.change(diffSettings(from, to));
    return (await procedure.writeSecrets?.(stack, to, cluster)) ?? [];
}

/** A digest of the config. It omits the values of secrets, because it is stored as plain text. */
async function readConfigDigest(stack: Stack): Promise<string> {
    const entries = Object.entries(await stack.readConfig()).filter(([key, value]) => key !== PROGRESS_KEY && value);
    return createHash("sha256").update(JSON.stringify(entries.sort())).digest("hex").slice(0, 16);
}

async function readProgress(stack: Stack): Promise<Progress | undefined> {
    const text = (await stack.readConfig())[PROGRESS_KEY];
    return text === undefined ? undefined : (JSON.parse(text) as Progress);
}

async function record(stack: Stack, progress?: Progress): Promise<void> {
    if (progress) {
        await stack.set(PROGRESS_KEY, JSON.stringify(progress), "plaintext");
    } else {
        await stack.change([[PROGRESS_KEY, undefined]]);
    }
}
