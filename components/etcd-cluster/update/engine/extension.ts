/** Adds the program's own hooks and transformations to the component's options, after those of the caller. */
import type * as pulumi from "@pulumi/pulumi";

export type Hooks = Partial<
    Record<"beforeCreate" | "beforeUpdate" | "afterCreate" | "afterUpdate", pulumi.ResourceHook[]> & {
        onError: pulumi.ErrorHook[];
    }
>;

export interface Extension {
    /** The hooks of the component itself. */
    hooks?: Hooks;
    /** Returns a child's new options. */
    forChild?(child: pulumi.ResourceTransformationArgs): pulumi.ResourceOptions;
    /** With `forChild`, returns the child's new inputs. */
    inputsForChild?(child: pulumi.ResourceTransformationArgs): pulumi.Inputs;
}

export function withHooks<T extends pulumi.ResourceOptions>(opts: T, added: Hooks = {}): T {
    const lists = Object.entries(added).map(([when, hooks]) => [
        when,
        [...(opts.hooks?.[when as keyof Hooks] ?? []), ...hooks],
    ]);
    return lists.length === 0 ? opts : { ...opts, hooks: { ...opts.hooks, ...Object.fromEntries(lists) } };
}

/** `type` is the component's type. */
export function extended(
    type: string,
    opts: pulumi.ComponentResourceOptions,
    extensions: Extension[],
): pulumi.ComponentResourceOptions {
    const own = extensions.map(
        ({ forChild, inputsForChild }): pulumi.ResourceTransformation =>
            (child) =>
                child.type === type || !forChild
                    ? undefined
                    : { props: inputsForChild?.(child) ?? child.props, opts: forChild(child) },
    );
    const transformations = [...(opts.transformations ?? []), ...own];
    return extensions.reduce((all, { hooks }) => withHooks(all, hooks), { ...opts, transformations });
}
