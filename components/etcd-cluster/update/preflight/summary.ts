/** Adds to a preview what the update will do to the members. It follows the steps that the engine has planned, and the live cluster. */
import type { V1StatefulSet, V1StatefulSetSpec } from "@kubernetes/client-node";
import * as pulumi from "@pulumi/pulumi";

import { namesOf } from "../../names";
import { needsBackup } from "../../resources/backup/gate";
import type { Context } from "../../resources/shared/context";
import { input } from "../../settings/options";
import { known } from "../../util/awaiting";
import { resourceHook } from "../../util/hooks";
import { redacted } from "../../util/redact";
import { tryRequest, type ApiServer } from "../api/api-server";
import { connectTo } from "../api/connect";
import { withHooks, type Extension } from "../engine/extension";
import { etcdImageOf, findOutdated, readRevisions, type TemplateChange } from "./outdated";
import { statementOf, type Effect } from "./statement";

/** The steps of this preview that concern the members. */
interface Steps {
    statefulSet?: TemplateChange & { recordedSize: number };
    hasRollout: boolean;
    hasBackupGate: boolean;
}

interface Requests {
    /** The access that is taken away. It resolves after the rollout's step. */
    losses: Promise<string[]>;
    recovery?: pulumi.Output<string>;
}

/** `context` is available once the component has been constructed. */
export function summary(
    name: string,
    context: () => Context,
): Extension & { announce(requests: Requests): Promise<void> } {
    const steps: Steps = { hasRollout: false, hasBackupGate: false };
    const note = resourceHook(`${name}-summary`, async ({ type, name: child, oldInputs, newInputs, newOutputs }) => {
        if (type.endsWith(":Job")) {
            steps[child === `${name}-rollout` ? "hasRollout" : "hasBackupGate"] = true;
            return;
        }
        const recorded = await known<V1StatefulSetSpec>(oldInputs?.spec);
        const result = await known<V1StatefulSet>(newOutputs);
        steps.statefulSet = {
            recordedSize: recorded?.replicas ?? 0,
            recorded: recorded?.template,
            desired: (await known<V1StatefulSetSpec>(newInputs?.spec))?.template,
            dryRun: result?.metadata?.generation === undefined ? undefined : result.spec?.template,
        };
    });
    return {
        forChild: ({ type, name: child, opts }) => {
            if (type.endsWith(":StatefulSet") && child === name) {
                return withHooks(opts, { afterCreate: [note], afterUpdate: [note] });
            }
            const isNoted = type.endsWith(":Job") && [`${name}-rollout`, `${name}-backup-gate`].includes(child);
            return isNoted ? withHooks(opts, { afterCreate: [note] }) : opts;
        },
        announce: async ({ losses, recovery }) => {
            const lost = await losses;
            if (pulumi.runtime.isDryRun() && (steps.statefulSet !== undefined || steps.hasRollout)) {
                const effect = await predict(context(), steps, lost, recovery);
                await pulumi.log.info(redacted(statementOf(effect), await context().secrets), context().parent);
            }
        },
    };
}

async function predict(
    context: Context,
    { statefulSet: change, hasRollout, hasBackupGate }: Steps,
    losses: string[],
    request?: pulumi.Output<string>,
): Promise<Effect> {
    const { options, parent } = context;
    const { replicas: to, confirmStorageMigration: volumes } = options;
    const name = namesOf(options.name).statefulSet;
    const namespace = await known<string>(input(options, "namespace"));
    const api = namespace === undefined ? undefined : await connectTo(parent);
    const live = api && (await tryRequest(api.apps.readNamespacedStatefulSet({ name, namespace: namespace! })));
    const from = change ? (live?.spec?.replicas ?? change.recordedSize) : to;
    const remaining = Math.min(from, to);
    const revisions = live && (await readRevisions(api, live, remaining));
    const before = { replicas: from, image: etcdImageOf(live?.spec?.template ?? change?.recorded) };
    const after = { replicas: to, image: await known<string>(options.images.etcd), volumes };
    return {
        name,
        from,
        to,
        losses,
        version: await known<string>(options.images.version),
        backup: hasBackupGate && needsBackup(before, after) ? options.layout.backup?.beforeChange : undefined,
        recovery: request && (await describeRecovery(context, request, api, namespace)),
        // With `--target`, the StatefulSet may change without a rollout.
        ...(hasRollout ? { ...findOutdated(remaining, change, revisions), volumes } : { outdated: 0 }),
    };
}

/** Undefined if the request is finished. A new request is unknown in a preview. */
async function describeRecovery(
    { options }: Context,
    request: pulumi.Output<string>,
    api?: ApiServer,
    namespace?: string,
): Promise<Effect["recovery"]> {
    const { clusterState: name, statefulSet } = namesOf(options.name);
    const text = await known<string>(request);
    const state = api && (await tryRequest(api.core.readNamespacedConfigMap({ name, namespace: namespace! })));
    const isFinished = text !== undefined && [state?.data?.recovered, state?.data?.["recovery-refused"]].includes(text);
    const source = options.recoverSnapshot ?? `the data of ${statefulSet}-${options.recoverFrom}`;
    return isFinished ? undefined : { source, isNew: text === undefined };
}
