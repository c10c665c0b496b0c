/**
 * Attaches the checks that ask the API server directly, and change nothing. They are resource hooks, so they run only for resources that change, and
 * never in a program's unit tests.
 */
import type { V1ConfigMap, V1Job, V1StatefulSet } from "@kubernetes/client-node";
import * as pulumi from "@pulumi/pulumi";
import { isDeepStrictEqual } from "util";

import { namesOf, type Names } from "../../names";
import type { Context } from "../../resources/shared/context";
import { input, inputsOf, type OptionsIn } from "../../settings/options";
import { known } from "../../util/awaiting";
import { errorHooks, resourceHook } from "../../util/hooks";
import { redacted, withRedactedError } from "../../util/redact";
import { tryRequest, type Connect } from "../api/api-server";
import { connectFor, connectTo } from "../api/connect";
import { withHooks, type Extension, type Hooks } from "../engine/extension";
import { hasTemplateOf, ownManifest } from "../engine/own-objects";
import { checkBeforeJob, checkTemplate } from "./admission";
import { warnOfDrift } from "./drift";
import { explainFailure } from "./failed-job";
import { findKeptVolumes, KEPT_KEYS } from "./kept-volumes";
import { reportIgnoredRestart } from "./kubectl-rollout";
import { refuseWhileOldMembersRemain } from "./old-members";
import { refuseSecondOwner } from "./owner";
import { refuseWithoutPvcDeletion } from "./permission";
import { raisedRequestsWarning } from "./raised-requests";
import { watchJob } from "./refused-job";
import { refuseDeletedJob, refuseSecondClusterState, refuseSecondStatefulSet } from "./replacement";
import { refuseSameName } from "./same-name";
import { checkScaling } from "./scaling";
import { warnOfUnknownFields } from "./unknown-fields";

/** Pulumi replaces a Job or a Secret whose content changes, and the preview shows that. */
const UPDATED_IN_PLACE = /^kubernetes:(?!.*:(Job|Secret)$)/;

/** `context` is available once the component has been constructed, which is before any hook runs. */
export function preflight(name: string, context: () => Context): Extension {
    const connect: Connect = () => connectFor(context().options, context().parent);
    const names = (): Names => namesOf(context().options.name);
    // For a new component, the hook `owner` has checked the existing objects.
    const isNew = async (): Promise<boolean> => (await context().history).isNew;
    const hook = (role: string, onDryRun: boolean, run: pulumi.ResourceHookFunction) =>
        resourceHook(`${name}-${role}`, run, onDryRun);
    const onOwn = <T extends V1ConfigMap | V1Job | V1StatefulSet>(
        role: string,
        onDryRun: boolean,
        run: (next: T, args: pulumi.ResourceHookArgs) => Promise<unknown>,
    ) =>
        hook(role, onDryRun, async (args) => {
            const next = await ownManifest<T>(context(), args);
            if (next) {
                await run(next, args);
            }
        });
    const reportRestart = async ({ metadata }: V1Job | V1StatefulSet) => {
        const api = await connect();
        if (api) {
            await reportIgnoredRestart(api, metadata!.namespace!, names().statefulSet, context().parent);
        }
    };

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
        if (api) {
            await refuseWhileOldMembersRemain(api, names().clusterState, found!);
        }
    });
    const permission = hook("permission", true, async () => {
        const found = await known<string>(input(context().options, "namespace"));
        const api = found === undefined ? undefined : await connect();
        if (api) {
            await refuseWithoutPvcDeletion(api, names().statefulSet, found!);
        }
    });
    const clusterState = onOwn<V1ConfigMap>("cluster-state", true, async (next, { urn }) => {
        if (!(await isNew())) {
            await withRedactedError(refuseSecondClusterState(connect, next, names(), urn), context().secrets);
        }
    });
    const admission = onOwn<V1StatefulSet>("admission", true, async (next, { oldInputs }) => {
        const previous = await known<V1StatefulSet>(oldInputs);
        const api = isDeepStrictEqual(next.spec?.template, previous?.spec?.template) ? undefined : await connect();
        if (api) {
            await checkTemplate(api, context(), next, previous?.spec && previous);
        }
    });
    const restarts = onOwn<V1Job>("restarts", false, async ({ metadata }) => {
        const { rollout, restore, statefulSet } = names();
        const api = [rollout, restore].includes(metadata!.name!) ? await connect() : undefined;
        if (api) {
            const set = { name: statefulSet, namespace: metadata!.namespace! };
            await checkBeforeJob(api, context(), set, metadata!.name === rollout);
        }
    });
    const replacement = onOwn<V1StatefulSet>("replacement", true, async (next) => {
        if (!(await isNew())) {
            await withRedactedError(refuseSecondStatefulSet(connect, next), context().secrets);
        }
    });
    // The new inputs may be unknown in a preview, but the size never is.
    const scaling = hook("scaling", true, async ({ oldInputs }) => {
        const { options, secrets } = context();
        const { metadata, spec } = (await known<V1StatefulSet>(oldInputs)) ?? {};
        const api = metadata?.name === names().statefulSet ? await connect() : undefined;
        if (api) {
            const place = { name: metadata!.name!, namespace: metadata!.namespace! };
            const resize = { ...place, recorded: spec!.replicas!, desired: options.replicas };
            await withRedactedError(checkScaling(api, resize), secrets);
        }
    });
    const drift = hook("drift", true, async (args) => {
        const api = await connect();
        if (api) {
            await warnOfDrift(api, args, await context().secrets);
        }
    });
    const restart = onOwn<V1StatefulSet>("restart", false, async (next, { oldInputs }) => {
        // A new template restarts the members anyway.
        if (await hasTemplateOf(oldInputs, next)) {
            await reportRestart(next);
        }
    });
    const job = onOwn<V1Job>("job", false, async ({ metadata, spec }) => {
        if (!spec?.suspend) {
            void watchJob(connect, metadata!.namespace!, metadata!.name!, await context().secrets);
        }
    });
    const deletedJob = onOwn<V1Job>("deleted-job", true, (next) => refuseDeletedJob(connect, next));
    const afterwards = onOwn<V1Job | V1StatefulSet>("afterwards", false, async (next, { newOutputs }) => {
        const warning = raisedRequestsWarning(next, (await known<V1Job>(newOutputs)) ?? next);
        if (warning) {
            await pulumi.log.warn(warning);
        }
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
        if (cause) {
            await pulumi.log.error(redacted(cause, await secrets));
        }
    });
    const byType: Record<string, Hooks> = {
        "kubernetes:apps/v1:StatefulSet": {
            beforeCreate: [replacement, spelling, admission],
            beforeUpdate: [scaling, restart, spelling, admission],
            afterCreate: [afterwards],
            afterUpdate: [afterwards],
        },
        "kubernetes:batch/v1:Job": {
            beforeCreate: [spelling, restarts, job],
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
        hooks: { beforeCreate: [owner, keptVolumes], beforeUpdate: [oldMembers] },
        forChild: ({ name: child, type, opts }) =>
            withHooks(
                UPDATED_IN_PLACE.test(type) ? withHooks(opts, { beforeUpdate: [drift] }) : opts,
                byName(child, type) ?? byType[type],
            ),
    };
}
