/** The options that `recover` and `restore` share. */
import type { Command } from "commander";

import { confirmed, ordinal } from "../command-line";

const ordinals = (text: string, earlier: number[] = []): number[] => [...earlier, ...text.split(",").map(ordinal)];

export const replacing = (command: Command): Command =>
    confirmed(command).option(
        "--replace <ordinals>",
        "members whose pods cannot start because their disks or nodes are gone, such as 0,1; their PVCs are deleted once the cluster serves",
        ordinals,
    );
