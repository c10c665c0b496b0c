/** The question before a step that can lose data. */
import { createInterface } from "readline/promises";

import { Refusal } from "./errors";
import { say, type OutputOptions } from "./output";

export interface SafetyOptions extends OutputOptions {
    yes?: boolean;
    dryRun?: boolean;
}

/** Shows the plan. Returns false for a dry run, and throws unless the user confirms with the cluster's name. */
export async function confirm(name: string, { yes, dryRun }: SafetyOptions, plan: string[]): Promise<boolean> {
    say(plan.join("\n"));
    if (dryRun) {
        say("This was a dry run. Nothing was changed.");
        return false;
    }
    if (!yes && (await ask(`To continue, type the cluster's name (${name}): `)) !== name) {
        throw new Refusal(`not confirmed. Type ${name} at the prompt, or add --yes.`);
    }
    return true;
}

/** The answer is empty if standard input ends first. */
export async function ask(question: string): Promise<string> {
    const terminal = createInterface({ input: process.stdin, output: process.stderr });
    const closed = new Promise<string>((resolve) => terminal.once("close", () => setImmediate(resolve, "")));
    try {
        return (await Promise.race([terminal.question(question), closed])).trim();
    } finally {
        terminal.close();
    }
}
