/**
 * A command that changes something reads a view, computes a plan from it, has the plan confirmed, and applies it. The
 * functions that compute a plan are pure, and throw a Refusal if there is no safe one.
 */
import { createInterface } from "readline/promises";
import { isDeepStrictEqual } from "util";

import { EXIT, Refusal } from "./errors";
import { describePlace, print, log, type OutputOptions, type Place } from "./output";

export interface SafetyOptions extends OutputOptions {
    yes?: boolean;
    dryRun?: boolean;
}

/** Part of the JSON output, so the field names are public. */
export interface Step {
    action:
        | "restart"
        | "delete-volume"
        | "compact"
        | "defragment"
        | "recover"
        | "restore"
        | "roll-back"
        | "continue"
        | "cancel"
        | "update"
        | "join"
        | "copy"
        | "remove-member"
        | "destroy";
    member?: string;
    /** The UIDs that the step is for. */
    pod?: string;
    claim?: string;
    /** The backup, point, revision or request that the step uses. */
    source?: string;
    /** The ID of the cluster whose data the step replaces. */
    clusterId?: string;
}

export interface Plan {
    text: string[];
    steps: Step[];
    /** What the user accepts by confirming the plan, in addition to the steps. */
    risks: ("outage" | "data-loss")[];
    /** A harmless plan needs no confirmation. */
    isHarmless?: boolean;
}

export interface Result {
    /** The fields of the JSON output. */
    value: object;
    text: string;
    code?: number;
}

/** Shows the plan, asks for the cluster's name, applies the plan, and prints the result. Returns the exit code. */
export async function carryOut(
    { context, namespace, name }: Place,
    options: SafetyOptions,
    plan: Plan,
    apply: () => Promise<Result>,
    dryRun: object = {},
): Promise<number> {
    const place = describePlace({ name, namespace, context });
    const shown = { context, namespace, cluster: name, text: plan.text, steps: plan.steps, risks: plan.risks };
    log([`The plan for ${place}:`, ...plan.text].join("\n"));
    if (options.dryRun) {
        log("This was a dry run. Nothing was changed.");
        if (options.output === "json") {
            print(options, { ...dryRun, dryRun: true, plan: shown }, "");
        }
        return EXIT.ok;
    }
    if (!options.yes && !plan.isHarmless && (await ask(`To change ${place}, type the cluster's name: `)) !== name) {
        throw new Refusal(`not confirmed. Type ${name} at the prompt, or add --yes.`);
    }
    const { value, text, code = EXIT.ok } = await apply();
    print(options, { ...value, plan: shown }, text);
    return code;
}

/** Refuses if `current`, computed just before the change, has other steps or more risks than the confirmed plan. */
export function refuseIfChanged(confirmed: Plan, current: Plan): void {
    const isRiskier = current.risks.some((risk) => !confirmed.risks.includes(risk));
    if (isRiskier || !isDeepStrictEqual(confirmed.steps, current.steps)) {
        throw new Refusal("the cluster has changed since the plan was shown. Run the command again.");
    }
}

/** Prompts the user. The answer is empty if standard input ends first. */
export async function ask(question: string): Promise<string> {
    const terminal = createInterface({ input: process.stdin, output: process.stderr });
    const closed = new Promise<string>((resolve) => terminal.once("close", () => setImmediate(resolve, "")));
    try {
        return (await Promise.race([terminal.question(question), closed])).trim();
    } finally {
        terminal.close();
        // Only a terminal echoes the line feed of the answer.
        if (!process.stdin.isTTY) {
            log("");
        }
    }
}
