/**
 * The provider previews a replacement by creating the object in a dry run, while the old one still exists, and reports "Retry #0;
 * creation failed: already exists". It skips the dry run of an object with an unknown input. So a preview makes one input unknown, but
 * only of an object that is replaced anyway: any other would show as a change.
 */
import type { KubernetesObject, V1ConfigMap, V1Job, V1JobSpec } from "@kubernetes/client-node";
import * as pulumi from "@pulumi/pulumi";
import { createHash } from "crypto";
import { isDeepStrictEqual } from "util";

import type { Context } from "../../resources/shared/context";
import { known } from "../../util/awaiting";
import { unknownOutput } from "../../util/sdk-internals";
import { isOutputOrPromise } from "../../util/unresolved";
import { rejectionOf, tryRequest, type ApiServer, type ObjectReference } from "../api/api-server";
import { connectTo, hasEngine } from "../api/connect";
import type { Extension } from "../engine/extension";

/** The API server adds defaults to a Job's pod template, so only a hash shows whether the program's has changed. */
const TEMPLATE_HASH = "etcd-cluster/template-hash";

/** `context` is available once the component has been constructed. */
export function falseConflicts(name: string, context: () => Context): Extension {
    let connection: Promise<ApiServer | undefined> | undefined;
    const conflicts = async <T extends KubernetesObject>(
        props: pulumi.Inputs,
        isReplaced: (live: T, desired: T) => boolean,
    ): Promise<boolean> => {
        const desired = pulumi.runtime.isDryRun() ? await known<T & ObjectReference>(props) : undefined;
        const api = desired && (await (connection ??= connectTo(context().parent)));
        const live = api && (await tryRequest(api.objects.read<T>(desired)));
        if (!live || !isReplaced(live, desired)) {
            return false;
        }
        // The provider must still report any other reason for which the API server rejects the object.
        return (await rejectionOf(api.objects.create(desired, undefined, "All")))?.reason === "AlreadyExists";
    };
    const forJob = (props: pulumi.Inputs): pulumi.Inputs => {
        const { metadata, spec } = props;
        const hash = known<V1JobSpec>(spec).then((plain) => (plain ? hashOf(plain) : unknownOutput()));
        const isReplaced = conflicts<V1Job>(props, (live, job) => isJobReplaced(live, hashOf(job.spec!)));
        // The provider reads no annotation if one is unknown, and would miss `replaceUnready`.
        const backoffLimit = isReplaced.then((yes) => (yes ? unknownOutput() : spec.backoffLimit));
        const annotations = withField(metadata.annotations, TEMPLATE_HASH, hash);
        return {
            ...props,
            metadata: { ...metadata, annotations },
            spec: withField(spec, "backoffLimit", backoffLimit),
        };
    };
    const forData = (props: pulumi.Inputs): pulumi.Inputs => {
        const isUnknown = pulumi.output(conflicts(props, isDataReplaced));
        return { ...props, data: isUnknown.apply((yes) => (yes ? unknownOutput() : props.data)) };
    };
    return {
        forChild: ({ opts }) => opts,
        inputsForChild: ({ type, name: child, props, opts }) => {
            if (!hasEngine() || !child.startsWith(`${name}-`) || props.metadata?.name === undefined) {
                return props;
            }
            if (type.endsWith(":Job")) {
                return forJob(props);
            }
            const hasData =
                /:(ConfigMap|Secret)$/.test(type) && props.data !== undefined && !opts.ignoreChanges?.includes("data");
            return hasData && pulumi.runtime.isDryRun() ? forData(props) : props;
        },
    };
}

const hashOf = ({ template }: V1JobSpec): string =>
    createHash("sha256").update(JSON.stringify(template)).digest("hex").slice(0, 8);

/** An unknown value must not make the other fields of a plain object unknown. */
const withField = (object: object | undefined, key: string, value: unknown): object =>
    isOutputOrPromise(object)
        ? pulumi.output(object).apply((plain) => ({ ...plain, [key]: value }))
        : { ...object, [key]: value };

export function isJobReplaced({ metadata, status }: V1Job, hash: string): boolean {
    const annotations = metadata?.annotations ?? {};
    return annotations[TEMPLATE_HASH] !== hash || ("pulumi.com/replaceUnready" in annotations && !status?.succeeded);
}

/** Pulumi compares with its state, so data that someone else has written is no sign of a replacement. */
export function isDataReplaced({ metadata, data }: V1ConfigMap, desired: V1ConfigMap): boolean {
    const writers = (metadata?.managedFields ?? []).filter(({ fieldsV1 }) => fieldsV1?.["f:data"] !== undefined);
    return (
        writers.every(({ manager }) => manager?.startsWith("pulumi-kubernetes")) &&
        !isDeepStrictEqual({ ...data }, { ...desired.data })
    );
}
