import * as pulumi from "@pulumi/pulumi";
import { AsyncResource } from "async_hooks";

/**
 * Hook names are global to a program, but two clusters can share a name if their parents have different types. Repeated
 * names therefore get a numeric suffix.
 */
const counts = new Map<string, number>();

function hookName(name: string): string {
    const count = (counts.get(name) ?? 0) + 1;
    counts.set(name, count);
    return count === 1 ? name : `${name}-${count}`;
}

/**
 * A hook that runs in the async context of the program that created it. The Automation API keeps a program's state there, and the SDK
 * calls hooks outside it. They would take a preview for an update, see no configuration, and lose their messages.
 */
export const resourceHook = (name: string, run: pulumi.ResourceHookFunction, onDryRun = true): pulumi.ResourceHook =>
    new pulumi.ResourceHook(hookName(name), AsyncResource.bind(run), { onDryRun });

/** The value of `onError` for a hook that only reports, and never asks for a retry. The SDK's mocks cannot register one. */
export function errorHooks(name: string, report: (args: pulumi.ErrorHookArgs) => Promise<void>): pulumi.ErrorHook[] {
    const run: pulumi.ErrorHookFunction = (args) => report(args).then(() => false);
    return pulumi.runtime.getEngine() ? [new pulumi.ErrorHook(hookName(name), AsyncResource.bind(run))] : [];
}
