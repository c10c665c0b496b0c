/** `npm run status`: runs `etcd-cluster status` on a stack. */
import * as path from "path";

import { Stack } from "../../cli/stack/stack";
import { CHECKOUT } from "../support/paths";
import { show } from "../support/run";
import { chooseStack, type StackChoice } from "./choose-stack";
import type { Session } from "./session";
import { STACK } from "./stack";

/** The directory of the command `etcd-cluster`. */
export const CLI_BIN = path.join(CHECKOUT, "cli/bin");

const STATUS = [process.execPath, path.join(CLI_BIN, "etcd-cluster"), "status"];

export async function status(choice: StackChoice & { json?: boolean }): Promise<number> {
    const chosen = await chooseStack(choice);
    const output = choice.json ? ["--output=json"] : [];
    if (chosen instanceof Stack) {
        const context = choice.context === undefined ? [] : ["--context", choice.context];
        return show([...STATUS, "--stack", chosen.name!, ...context, ...output], { cwd: CHECKOUT });
    }
    if (!chosen.stack.exists()) {
        throw new Error(
            "this target has no etcd cluster. Run `npm run up` to create one. For a stack that `pulumi up` created, add `-- --stack NAME`.",
        );
    }
    return showTrialStatus(chosen, output);
}

export function showTrialStatus({ enter, stack }: Session, flags: string[] = []): Promise<number> {
    return show([...enter, ...STATUS, "--stack", STACK, ...flags], { cwd: stack.directory, env: stack.env });
}
