/**
 * A preview returns the result of a dry run, whose UID, resource version and node ports the real object will not get. A value
 * computed from them would hide a change in the preview, and violate an update plan.
 */
import * as pulumi from "@pulumi/pulumi";

import type { Applied } from "../../resources/shared/context";
import { resourceHook } from "../../util/hooks";
import { unknownOutput } from "../../util/sdk-internals";
import { withHooks, type Extension } from "./extension";

export function watchDryRuns(name: string): Extension & { applied: Applied } {
    const changing = new Set<string>();
    const note = resourceHook(`${name}-dry-run`, ({ urn }) => {
        if (pulumi.runtime.isDryRun()) {
            changing.add(urn);
        }
    });
    return {
        forChild: ({ type, opts }) =>
            /:(ConfigMap|Service)$/.test(type) ? withHooks(opts, { beforeCreate: [note], beforeUpdate: [note] }) : opts,
        applied: <T extends pulumi.CustomResource>(resource: T) =>
            resource.urn.apply((urn) => (changing.has(urn) ? unknownOutput<T>() : resource)) as pulumi.Output<T>,
    };
}
