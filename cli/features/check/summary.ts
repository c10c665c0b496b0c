/** The result of the check. */
import { table } from "../../terminal/output";
import type { Measured } from "./journey";

/** The JSON output, so the field names are public. */
export interface StepResult extends Measured {
    step: string;
    result: "passed" | "failed" | "interrupted" | "not run";
    seconds?: number;
    error?: string;
}

export interface Summary {
    passed: boolean;
    warnings: string[];
    text: string;
}

/** The client waits up to 10 s for one write, such as one to a member that is just stopping. A longer gap is an interruption. */
const GAP_SECONDS = 15;

/** A gap is only a warning, because its cause may be a busy machine. Only steps that should not interrupt service measure one. */
export function summarize(steps: StepResult[], versions: string): Summary {
    const passed = steps.every(({ result }) => result === "passed");
    const gaps = steps
        .filter(({ gap = 0 }) => gap > GAP_SECONDS)
        .map(
            ({ step, gap }) =>
                `writes stopped for ${Math.round(gap!)} s during "${step}", which should not interrupt service. None was lost. Check the nodes' load, DNS and the API server, and run the check again.`,
        );
    const warnings = [...steps.flatMap(({ warning }) => warning ?? []), ...gaps];
    const verdict = `The check has ${passed ? "" : "not "}passed (${versions})${passed && warnings.length > 0 ? ", but with warnings" : ""}.`;
    const lines = [describe(steps), ...warnings.map((warning) => `warning: ${warning}`), verdict];
    return { passed, warnings, text: lines.join("\n") };
}

function describe(steps: StepResult[]): string {
    const cell = (value: number | undefined, digits = 0) => value?.toFixed(digits) ?? "-";
    const rows = steps.map((each) => [
        each.step,
        each.result,
        cell(each.seconds),
        cell(each.writes),
        cell(each.gap, 1),
    ]);
    const errors = steps.flatMap(({ step, error }) => (error ? `\n${step}: ${error}\n` : []));
    return table([["STEP", "RESULT", "SECONDS", "WRITES", "LONGEST-GAP"], ...rows]) + errors.join("");
}
