import * as pulumi from "@pulumi/pulumi";

import { PERMANENT, type Context } from "./context";

/** Keeps the first value of `input` in the stack's state. */
export const remember = <T>({ name, parent }: Context, role: string, input: pulumi.Input<T>): pulumi.Output<T> =>
    new pulumi.Stash(`${name}-${role}`, { input }, { parent, ignoreChanges: ["input"], ...PERMANENT })
        .output as pulumi.Output<T>;
