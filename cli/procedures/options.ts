/** The command line that all procedures share. */
import type { Command } from "commander";

import { confirmed, described } from "../command-line";

const HOW = `
In a project that uses etcdStack, as those of init do, this changes the stack's config and runs
pulumi up. After a pause or an interruption, run it again. Elsewhere it prints the next change.`;

export const addProcedure = (parent: Command, name: string, description: string, examples: string[]): Command =>
    confirmed(described(parent, name, description, examples))
        .option("--print", "only print the next change for your own program")
        .addHelpText("after", HOW);
