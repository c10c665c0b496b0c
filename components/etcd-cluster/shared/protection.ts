/** Limits which children inherit the component's `protect` and `retainOnDelete` options. */
import type * as pulumi from "@pulumi/pulumi";

const STATEFUL_SET = "kubernetes:apps/v1:StatefulSet";
const JOB = "kubernetes:batch/v1:Job";

/** The resources that last as long as the cluster: its identity, root password, token type and the size of its PVC template, and the last one of children.ts. */
const PERMANENT = /-(formation|cluster-token|root-password|storage-size|token-type|first-state|complete)$/;

/**
 * Protects only the permanent resources, because ordinary changes replace Jobs, scripts and certificates. A Job is
 * never retained, because its replacement has the same name. A child's own options take precedence.
 */
export function protection({ type, name, props, opts }: pulumi.ResourceTransformationArgs) {
    const isPermanent = type === STATEFUL_SET || PERMANENT.test(name);
    return {
        props,
        opts: {
            ...(!isPermanent && { protect: false }),
            ...(type === JOB && { retainOnDelete: false }),
            ...opts,
        },
    };
}

/** Adds the transformation above to the component's options. */
export function withProtection(type: string, opts: pulumi.ComponentResourceOptions): pulumi.ComponentResourceOptions {
    const forChildren: pulumi.ResourceTransformation = (args) => (args.type === type ? undefined : protection(args));
    return { ...opts, transformations: [...(opts.transformations ?? []), forChildren] };
}
