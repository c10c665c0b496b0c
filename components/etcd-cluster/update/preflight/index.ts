/**
 * Attaches the checks that ask the API server directly. They are resource hooks, so they run only for resources that change, and
 * never in a program's unit tests.
 */
import type { KubernetesObject, V1ConfigMap, V1Job, V1StatefulSet } from "@kubernetes/client-node";
import * as pulumi from "@pulumi/pulumi";
import { isDeepStrictEqual } from "util";

import { input, inputsOf, type Options, type OptionsIn } from "../../settings/options";
import { namesOf, OWNER, type Names } from "../../names";
import type { Context } from "../../resources/shared/context";
import { withHooks, type Extension, type Hooks } from "../engine/extension";
import { errorHooks, resourceHook } from "../../util/hooks";
import { redacted, withRedactedError } from "../../util/redact";
import { derive, isUnresolved, known } from "../../util/unresolved";
import { checkAdmission } from "./admission";
import { tryRequest, type Connect } from "../api/api-server";
import { connectFor, connectTo, hasEngine } from "../api/connect";
import { explainFailure } from "./failed-job";
import { HAS_EXCLUSIVE_FIELDS, moveFields, type Created } from "../patches/field-manager";
import { findKeptVolumes, KEPT_KEYS } from "./kept-volumes";
import { reportIgnoredRestart, stampRevision } from "./kubectl-rollout";
import { checkNamespace, warnIfOtherNamespace } from "./namespace";
import { refuseWhileOldMembersRemain } from "./old-members";
import { refuseSecondOwner } from "./owner";
import { refuseWithoutPvcDeletion } from "./permission";
import { providerValuesOf } from "../api/provider-settings";
import { raisedRequestsWarning } from "./raised-requests";
import { watchJob } from "./refused-job";
import { isMigratedTo, refuseDeletedJob, refuseSecondClusterState, refuseSecondStatefulSet } from "./replacement";
import { refuseSameName } from "./same-name";
import { warnOfUnknownFields } from "./unknown-fields";

/** Whether the live StatefulSet already has the volumes that `confirmStorageMigration` names. No hook runs early enough to ask that. */
export async function hasMigrated(options: Options, component: pulumi.Resource): Promise<boolean> {
    const namespace = await known<string>(input(options, "namespace"));
    if (namespace === undefined || !hasEngine()) {
        return false;
    }
    const set = { name: namesOf(options.name).statefulSet, namespace };
    return isMigratedTo(() => connectFor(options, component), set, options.confirmStorageMigration);
}

/** `context` is available once the component has been constructed, which is before any hook runs. */
export function preflight(name: string, context: () => Context): Extension {
    const connect: Connect = () => connectFor(context().options, context().parent);
    const names = (): Names => namesOf(context().options.name);
    // For a new component, the hook `owner` has checked the existing objects.
    const isNew = async (): Promise<boolean> => (await context().history).isNew;
    const hook = (role: string, onDryRun: boolean, run: pulumi.ResourceHookFunction) =>
        resourceHook(`${name}-${role}`, run, onDryRun);
    /** A hook that gets the known inputs of the component's own objects. The program may make others its children. */
    const onOwn = <T extends V1ConfigMap | V1Job | V1StatefulSet>(
        role: string,
        onDryRun: boolean,
        run: (next: T, args: pulumi.ResourceHookArgs) => Promise<unknown>,
    ) =>
        hook(role, onDryRun, async (args) => {
            const next = await known<T>(withoutOwner(args.newInputs));
            if (next && Object.values(names()).some((own) => own === next.metadata?.name)) {
                await run(next, args);
            }
        });
    const reportRestart = async ({ metadata }: V1Job | V1StatefulSet) => {
        const api = await connect();
        await (api && reportIgnoredRestart(api, metadata!.namespace!, names().statefulSet, context().parent));
    };

    const namespace = hook("namespace", true, async () => {
        const given = input(context().options, "namespace");
        // An Output probably comes from a Namespace in the same program, which a preview does not create.
        if (pulumi.runtime.isDryRun() && isUnresolved(given)) {
            return;
        }
        const found = (await known<string>(given))!;
        warnIfOtherNamespace(
            found,
            (await providerValuesOf(context().parent))?.namespace || (await connect())?.namespace,
        );
        await checkNamespace(connect, found, redacted(found, await context().secrets));
    });
    const owner = hook("owner", true, async ({ urn }) => {
        const found = await known<string>(input(context().options, "namespace"));
        if (found === undefined) {
            return;
        }
        await refuseSameName(context(), found, urn);
        const api = await connect();
        if (api) {
            await refuseSecondOwner(api, names(), found, urn, await context().secrets);
        }
    });
    const keptVolumes = hook("kept-volumes", true, async () => {
        const { options, secrets } = context();
        const values = await known<OptionsIn<typeof KEPT_KEYS>>(inputsOf(options, KEPT_KEYS));
        const api = values && (await connect());
        const refusal = api && (await findKeptVolumes(api, { ...options, ...values }));
        if (refusal !== undefined) {
            throw new Error(redacted(refusal, await secrets));
        }
    });
    const oldMembers = hook("old-members", true, async ({ oldInputs, newInputs }) => {
        const next = await known<{ isJoining?: boolean }>({ isJoining: newInputs?.isJoining as unknown });
        const endsJoin = (await known(oldInputs?.isJoining)) === true && next !== undefined && next.isJoining !== true;
        const found = endsJoin ? await known<string>(input(context().options, "namespace")) : undefined;
        const api = found === undefined ? undefined : await connect();
        await (api && refuseWhileOldMembersRemain(api, names().clusterState, found!));
    });
    const permission = hook("permission", true, async () => {
        const found = await known<string>(input(context().options, "namespace"));
        const api = found === undefined ? undefined : await connect();
        await (api && refuseWithoutPvcDeletion(api, names().statefulSet, found!));
    });
    const fields = hook("fields", false, async ({ newOutputs }) => {
        // It is no check, so preflightChecks does not turn it off.
        const [api, created] = [await connectTo(context().parent), await known<Created>(newOutputs)];
        await (api && created && tryRequest(moveFields(api, created)));
    });
    const clusterState = onOwn<V1ConfigMap>(
        "cluster-state",
        true,
        async (next) =>
            (await isNew()) || withRedactedError(refuseSecondClusterState(connect, next, names()), context().secrets),
    );
    const admission = onOwn<V1StatefulSet>("admission", true, async (next, { oldInputs }) => {
        const previous = await known<V1StatefulSet>(oldInputs);
        if (!isDeepStrictEqual(next.spec?.template, previous?.spec?.template)) {
            await checkAdmission(connect, next, previous?.spec && previous, await context().secrets);
        }
    });
    const replacement = onOwn<V1StatefulSet>(
        "replacement",
        true,
        async (next) => (await isNew()) || withRedactedError(refuseSecondStatefulSet(connect, next), context().secrets),
    );
    const restart = onOwn<V1StatefulSet>("restart", false, async (next, { oldInputs }) => {
        // A new template restarts the members anyway.
        if (await hasTemplateOf(oldInputs, next)) {
            await reportRestart(next);
        }
    });
    const stamp = onOwn<V1StatefulSet>("stamp", false, async (next, { oldInputs }) => {
        const api = (await hasTemplateOf(oldInputs, next)) ? undefined : await connect();
        await (api && tryRequest(stampRevision(api, next.metadata!.namespace!, names().statefulSet)));
    });
    const job = onOwn<V1Job>("job", false, async ({ metadata, spec }) => {
        if (!spec?.suspend) {
            void watchJob(connect, metadata!.namespace!, metadata!.name!, await context().secrets);
        }
    });
    const deletedJob = onOwn<V1Job>("deleted-job", true, (next) => refuseDeletedJob(connect, next));
    const afterwards = onOwn<V1Job | V1StatefulSet>("afterwards", false, async (next, { newOutputs }) => {
        const warning = raisedRequestsWarning(next, (await known<V1Job>(newOutputs)) ?? next);
        await (warning && pulumi.log.warn(warning));
        if (next.metadata!.name === names().rollout) {
            await reportRestart(next);
        }
    });
    // A changed pod setting changes the StatefulSet or a Job. The first of them runs the check.
    let spellingChecked: Promise<void> | undefined;
    const spelling = hook("spelling", true, () => (spellingChecked ??= warnOfUnknownFields(connect, context())));
    const onError = errorHooks(`${name}-failed-job`, async ({ newInputs }) => {
        const { parent, secrets } = context();
        const metadata = await known<{ name: string; namespace: string }>(newInputs?.metadata);
        const api = metadata && (await connectTo(parent));
        const cause = api && (await tryRequest(explainFailure(api, metadata.namespace, metadata.name)));
        // Without a resource, the error is among the stack's, apart from the provider's lines about the Job.
        await (cause && pulumi.log.error(redacted(cause, await secrets)));
    });
    const byType: Record<string, Hooks> = {
        "kubernetes:apps/v1:StatefulSet": {
            beforeCreate: [replacement, spelling, admission],
            beforeUpdate: [restart, spelling, admission],
            afterCreate: [afterwards],
            afterUpdate: [stamp, afterwards],
        },
        "kubernetes:batch/v1:Job": {
            beforeCreate: [spelling, job],
            beforeUpdate: [deletedJob],
            afterCreate: [afterwards],
            onError,
        },
    };
    const byName = (child: string, type: string): Hooks | undefined =>
        child === namesOf(name).clusterState
            ? { beforeCreate: [clusterState] }
            : child === namesOf(name).replacement && type.endsWith(":Role")
              ? { beforeCreate: [permission] }
              : undefined;
    return {
        hooks: { beforeCreate: [owner, keptVolumes, namespace], beforeUpdate: [oldMembers] },
        forChild: ({ name: child, type, opts }) =>
            withHooks(
                withHooks(opts, HAS_EXCLUSIVE_FIELDS.test(type) ? { afterCreate: [fields] } : {}),
                byName(child, type) ?? byType[type],
            ),
    };
}

const hasTemplateOf = async (inputs: unknown, { spec }: V1StatefulSet): Promise<boolean> =>
    isDeepStrictEqual((await known<V1StatefulSet>(inputs))?.spec?.template, spec?.template);

/** The owner is unknown in some previews, in which the checks must still run. None of them reads it. */
function withoutOwner(inputs: KubernetesObject = {}): object {
    const metadata = derive(inputs.metadata, (plain) => {
        const { [OWNER]: owner, ...annotations } = plain?.annotations ?? {};
        return owner === undefined ? plain : { ...plain, annotations };
    });
    return { ...inputs, metadata };
}
