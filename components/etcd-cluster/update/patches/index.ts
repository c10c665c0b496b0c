/** Attaches the patches that follow the provider's own change to an object. A patch that fails does not stop the update. */
import type { V1StatefulSet } from "@kubernetes/client-node";

import type { Context } from "../../resources/shared/context";
import { known } from "../../util/awaiting";
import { resourceHook } from "../../util/hooks";
import { tryRequest } from "../api/api-server";
import { connectFor, connectTo } from "../api/connect";
import { withHooks, type Extension } from "../engine/extension";
import { hasTemplateOf, ownManifest } from "../engine/own-objects";
import { HAS_EXCLUSIVE_FIELDS, moveFields, type Created } from "./field-manager";
import { stampRevision } from "./revision-stamp";

/** `context` is available once the component has been constructed, which is before any hook runs. */
export function patches(name: string, context: () => Context): Extension {
    const fields = resourceHook(
        `${name}-fields`,
        async ({ newOutputs }) => {
            // Moving the fields is no check, so preflightChecks does not turn it off.
            const api = await connectTo(context().parent);
            const created = await known<Created>(newOutputs);
            if (api && created) {
                await tryRequest(moveFields(api, created));
            }
        },
        false,
    );
    const stamp = resourceHook(
        `${name}-stamp`,
        async (args) => {
            const next = await ownManifest<V1StatefulSet>(context(), args);
            if (!next || (await hasTemplateOf(args.oldInputs, next))) {
                return;
            }
            const api = await connectFor(context().options, context().parent);
            if (api) {
                await tryRequest(stampRevision(api, next.metadata!.namespace!, context().options.name));
            }
        },
        false,
    );
    return {
        forChild: ({ type, opts }) =>
            withHooks(opts, {
                ...(HAS_EXCLUSIVE_FIELDS.test(type) && { afterCreate: [fields] }),
                ...(type === "kubernetes:apps/v1:StatefulSet" && { afterUpdate: [stamp] }),
            }),
    };
}
