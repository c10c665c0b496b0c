/**
 * Attaches the checks that ask the API server directly. They are resource hooks, so they run only for resources that change, and
 * never in a program's unit tests.
 */
import { isDeepStrictEqual } from "util";

import type { V1ConfigMap, V1Job, V1StatefulSet } from "@kubernetes/client-node";
import * as pulumi from "@pulumi/pulumi";

import type { EtcdOptions } from "../config/options";
import { awaitedArguments } from "../config/outputs";
import { namesOf } from "../names";
import { hookName } from "../util/hook-name";
import { inProgram } from "../util/in-program";
import { redacted } from "../util/redact";
import { awaitValue, isUnresolved } from "../util/unresolved";
import { checkAdmission } from "./admission";
import { apiServerOf, tryRequest, type Connect } from "./api-server";
import { reportIgnoredRestart, stampRevision } from "./kubectl-rollout";
import { checkNamespace, warnIfOtherNamespace } from "./namespace";
import { providerSettingsOf, providerValuesOf } from "./provider-settings";
import { raisedRequestsWarning } from "./raised-requests";
import { watchJob } from "./refused-job";
import { isMigratedTo, refuseDeletedJob, refuseSecondClusterState, refuseSecondStatefulSet } from "./replacement";

/** Returns the component's options with the checks added after the existing hooks. */
export function withPreflight(
    type: string,
    name: string,
    options: EtcdOptions,
    opts: pulumi.ComponentResourceOptions,
): pulumi.ComponentResourceOptions {
    let component: pulumi.Resource;
    const hooks = preflightHooks(name, options, () => component);
    const attach: pulumi.ResourceTransformation = (args) => {
        if (args.type === type) {
            component = args.resource;
        }
        const added =
            hooks[args.type === type ? "component" : args.name === `${name}-formation` ? "clusterState" : args.type];
        return added && { props: args.props, opts: { ...args.opts, hooks: appended(args.opts.hooks, added) } };
    };
    return { ...opts, transformations: [...(opts.transformations ?? []), attach] };
}

/** Whether the live StatefulSet already has the volumes that `confirmStorageMigration` names. No hook runs early enough to ask that. */
export async function hasMigrated(options: EtcdOptions, component: pulumi.Resource): Promise<boolean> {
    const namespace = await known<string>(options.namespace);
    // A program's unit tests have no engine, and must not reach a cluster.
    if (namespace === undefined || pulumi.runtime.getEngine() === undefined) {
        return false;
    }
    const set = { name: namesOf(options.name).statefulSet, namespace };
    return isMigratedTo(() => connectFor(options, component), set, options.confirmStorageMigration);
}

async function connectFor(options: EtcdOptions, component: pulumi.Resource): ReturnType<Connect> {
    const settings = (await known(options.preflightChecks)) ? await providerSettingsOf(component) : undefined;
    return settings && tryRequest(apiServerOf(settings));
}

type Hooks = Partial<Record<"beforeCreate" | "beforeUpdate" | "afterCreate" | "afterUpdate", pulumi.ResourceHook[]>>;

const appended = (existing: pulumi.ResourceHookBinding = {}, added: Hooks): pulumi.ResourceHookBinding => ({
    ...existing,
    ...Object.fromEntries(
        Object.entries(added).map(([when, hooks]) => [when, [...(existing[when as keyof Hooks] ?? []), ...hooks]]),
    ),
});

/** The hooks by resource type. */
function preflightHooks(name: string, options: EtcdOptions, component: () => pulumi.Resource): Record<string, Hooks> {
    const connect: Connect = () => connectFor(options, component());
    const secrets = async () => (await awaitedArguments(options))?.secrets ?? [];
    const names = namesOf(options.name);
    const hook = (role: string, onDryRun: boolean, run: pulumi.ResourceHookFunction) =>
        new pulumi.ResourceHook(hookName(`${name}-${role}`), inProgram(run), { onDryRun });
    /** A hook that gets the known inputs of the component's own objects. The program may make others its children. */
    const onOwn = <T extends V1ConfigMap | V1Job | V1StatefulSet>(
        role: string,
        onDryRun: boolean,
        run: (next: T, args: pulumi.ResourceHookArgs) => Promise<unknown>,
    ) =>
        hook(role, onDryRun, async (args) => {
            const next = await known<T>(args.newInputs);
            if (next && Object.values(names).includes(next.metadata?.name)) {
                await run(next, args);
            }
        });
    const reportRestart = async ({ metadata }: V1Job | V1StatefulSet) => {
        const api = await connect();
        await (api && reportIgnoredRestart(api, metadata!.namespace!, names.statefulSet, component()));
    };

    // A new stack may adopt existing objects.
    let isNew = false;
    const namespace = hook("namespace", true, async () => {
        isNew = true;
        // An Output probably comes from a Namespace in the same program, which a preview does not create.
        if (pulumi.runtime.isDryRun() && isUnresolved(options.namespace)) {
            return;
        }
        const found = (await known<string>(options.namespace))!;
        warnIfOtherNamespace(found, (await providerValuesOf(component()))?.namespace || (await connect())?.namespace);
        await checkNamespace(connect, found, redacted(found, await secrets()));
    });
    const clusterState = onOwn<V1ConfigMap>(
        "cluster-state",
        true,
        async (next) => isNew || refuseSecondClusterState(connect, next),
    );
    const admission = onOwn<V1StatefulSet>("admission", true, async (next, { oldInputs }) => {
        const previous = await known<V1StatefulSet>(oldInputs);
        if (!isDeepStrictEqual(next.spec?.template, previous?.spec?.template)) {
            await checkAdmission(connect, next, previous?.spec && previous, await secrets());
        }
    });
    const replacement = onOwn<V1StatefulSet>(
        "replacement",
        true,
        async (next) => isNew || refuseSecondStatefulSet(connect, next),
    );
    const restart = onOwn<V1StatefulSet>("restart", false, async (next, { oldInputs }) => {
        // A new template restarts the members anyway.
        if (await hasTemplateOf(oldInputs, next)) {
            await reportRestart(next);
        }
    });
    const stamp = onOwn<V1StatefulSet>("stamp", false, async (next, { oldInputs }) => {
        const api = (await hasTemplateOf(oldInputs, next)) ? undefined : await connect();
        await (api && tryRequest(stampRevision(api, next.metadata!.namespace!, names.statefulSet)));
    });
    const job = onOwn<V1Job>("job", false, async ({ metadata, spec }) => {
        if (!spec?.suspend) {
            void watchJob(connect, metadata!.namespace!, metadata!.name!, await secrets());
        }
    });
    const deletedJob = onOwn<V1Job>("deleted-job", true, (next) => refuseDeletedJob(connect, next));
    const afterwards = onOwn<V1Job | V1StatefulSet>("afterwards", false, async (next, { newOutputs }) => {
        const warning = raisedRequestsWarning(next, (await known<V1Job>(newOutputs)) ?? next);
        await (warning && pulumi.log.warn(warning));
        if (next.metadata!.name === names.rollout) {
            await reportRestart(next);
        }
    });
    return {
        component: { beforeCreate: [namespace] },
        clusterState: { beforeCreate: [clusterState] },
        "kubernetes:apps/v1:StatefulSet": {
            beforeCreate: [replacement, admission],
            beforeUpdate: [restart, admission],
            afterCreate: [afterwards],
            afterUpdate: [stamp, afterwards],
        },
        "kubernetes:batch/v1:Job": { beforeCreate: [job], beforeUpdate: [deletedJob], afterCreate: [afterwards] },
    };
}

const hasTemplateOf = async (inputs: unknown, { spec }: V1StatefulSet): Promise<boolean> =>
    isDeepStrictEqual((await known<V1StatefulSet>(inputs))?.spec?.template, spec?.template);

/** The value without Outputs, or undefined if any part of it is unknown. */
async function known<T>(input: unknown): Promise<T | undefined> {
    const { value } = await awaitValue(input);
    return isUnresolved(value) ? undefined : (value as T);
}
