import { AsyncResource } from "async_hooks";

import type * as pulumi from "@pulumi/pulumi";

/**
 * Runs a hook in the async context of the program that created it. The Automation API keeps a program's state there, and the SDK
 * calls hooks outside it. They would take a preview for an update, see no configuration, and lose their messages.
 */
export const inProgram = (hook: pulumi.ResourceHookFunction): pulumi.ResourceHookFunction => AsyncResource.bind(hook);
