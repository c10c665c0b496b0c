/** What `protect` and `retainOnDelete` of the component mean for its children, which inherit both where they say nothing themselves. */
import type * as pulumi from "@pulumi/pulumi";

const SET = "kubernetes:apps/v1:StatefulSet";
const JOB = "kubernetes:batch/v1:Job";

/** Resources that nothing but the end of the cluster takes away: who it is, and what opens it. */
const FOR_GOOD = /-(formation|cluster-token|root-password|storage-size)$/;

/**
 * Protects what is there for good, and nothing that a change replaces by design, such as Jobs, scripts and certificates. A Job is never retained, because
 * the next one has its name. What the child itself says stands.
 */
export function protection({ type, name, props, opts }: pulumi.ResourceTransformationArgs) {
    const isForGood = type === SET || FOR_GOOD.test(name);
    return {
        props,
        opts: {
            ...(!isForGood && { protect: false }),
            ...(type === JOB && { retainOnDelete: false }),
            ...opts,
        },
    };
}

/** The options of the component, with that for its children. */
export function withProtection(type: string, opts: pulumi.ComponentResourceOptions): pulumi.ComponentResourceOptions {
    const ofChildren: pulumi.ResourceTransformation = (args) => (args.type === type ? undefined : protection(args));
    return { ...opts, transformations: [...(opts.transformations ?? []), ofChildren] };
}
