/** Limits which children inherit the component's `protect` and `retainOnDelete` options. */
import type * as pulumi from "@pulumi/pulumi";

import type { Extension } from "../../update/engine/extension";

/** Resource options for what lasts as long as the cluster. Such a resource inherits `protect`. */
export const PERMANENT: pulumi.ResourceOptions = { protect: undefined };

/**
 * No other resource does, because ordinary changes replace Jobs, scripts and certificates. A Job is never retained, and is deleted
 * before it is replaced, because its replacement has the same name.
 */
export const PROTECTION: Extension = {
    forChild: ({ type, opts }) => ({
        protect: false,
        ...(type === "kubernetes:batch/v1:Job" && { retainOnDelete: false, deleteBeforeReplace: true }),
        ...opts,
    }),
};
