/**
 * Attaches the checks that ask the API server directly. They are resource hooks, so they run only for resources that change, and
 * never in a program's unit tests.
 */
import { isDeepStrictEqual } from "util";

import type { V1Job, V1StatefulSet } from "@kubernetes/client-node";
import * as pulumi from "@pulumi/pulumi";

import type { EtcdOptions } from "../config/options";
import { awaitedArguments } from "../config/outputs";
import { namesOf } from "../names";
import { hookName } from "../util/hook-name";
import { inProgram } from "../util/in-program";
import { redacted } from "../util/redact";
import { awaitValue, isUnresolved } from "../util/unresolved";
import { checkAdmission } from "./admission";
import { apiServerOf, type Connect } from "./api-server";
import { checkNamespace } from "./namespace";
import { providerSettingsOf } from "./provider-settings";
import { watchJob } from "./refused-job";

/** Returns the component's options with the checks added after the existing hooks. */
export function withPreflight(
    type: string,
    name: string,
    options: EtcdOptions,
    opts: pulumi.ComponentResourceOptions,
): pulumi.ComponentResourceOptions {
    let component: pulumi.Resource;
    const connect: Connect = async () => {
        const settings = (await known(options.preflightChecks)) ? await providerSettingsOf(component) : undefined;
        return settings && apiServerOf(settings).catch(() => undefined);
    };
    const hooks = preflightHooks(name, options, connect);
    const attach: pulumi.ResourceTransformation = (args) => {
        if (args.type === type) {
            component = args.resource;
        }
        const added = hooks[args.type === type ? "component" : args.type];
        return added && { props: args.props, opts: { ...args.opts, hooks: appended(args.opts.hooks, added) } };
    };
    return { ...opts, transformations: [...(opts.transformations ?? []), attach] };
}

type Hooks = Pick<pulumi.ResourceHookBinding, "beforeCreate" | "beforeUpdate">;

const appended = (existing: pulumi.ResourceHookBinding = {}, added: Hooks): pulumi.ResourceHookBinding => ({
    ...existing,
    beforeCreate: [...(existing.beforeCreate ?? []), ...(added.beforeCreate ?? [])],
    beforeUpdate: [...(existing.beforeUpdate ?? []), ...(added.beforeUpdate ?? [])],
});

/** The hooks by resource type. */
function preflightHooks(name: string, options: EtcdOptions, connect: Connect): Record<string, Hooks> {
    const secrets = async () => (await awaitedArguments(options))?.secrets ?? [];
    // The program may make its own workloads children of the component.
    const isOwn = (object = "") => Object.values(namesOf(options.name)).includes(object);
    const hook = (role: string, onDryRun: boolean, run: pulumi.ResourceHookFunction) =>
        new pulumi.ResourceHook(hookName(`${name}-${role}`), inProgram(run), { onDryRun });
    const namespace = hook("namespace", true, async () => {
        // An Output probably comes from a Namespace in the same program, which a preview does not create.
        if (pulumi.runtime.isDryRun() && isUnresolved(options.namespace)) {
            return;
        }
        const found = (await known<string>(options.namespace))!;
        await checkNamespace(connect, found, redacted(found, await secrets()));
    });
    const admission = hook("admission", true, async ({ newInputs, oldInputs }) => {
        const [next, previous] = await Promise.all([newInputs, oldInputs].map(known<V1StatefulSet>));
        if (next && isOwn(next.metadata?.name) && !isDeepStrictEqual(next.spec?.template, previous?.spec?.template)) {
            await checkAdmission(connect, next, previous?.spec && previous, await secrets());
        }
    });
    const job = hook("job", false, async ({ newInputs }) => {
        const { metadata, spec } = (await known<V1Job>(newInputs)) ?? {};
        if (metadata && isOwn(metadata.name) && !spec?.suspend) {
            void watchJob(connect, metadata.namespace!, metadata.name!, await secrets());
        }
    });
    return {
        component: { beforeCreate: [namespace] },
        "kubernetes:apps/v1:StatefulSet": { beforeCreate: [admission], beforeUpdate: [admission] },
        "kubernetes:batch/v1:Job": { beforeCreate: [job] },
    };
}

/** The value without Outputs, or undefined if any part of it is unknown. */
async function known<T>(input: unknown): Promise<T | undefined> {
    const { value } = await awaitValue(input);
    return isUnresolved(value) ? undefined : (value as T);
}
