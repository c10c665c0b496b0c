import type * as pulumi from "@pulumi/pulumi";

import { labelsOf } from "../../names";
import { input, resolved, type Options } from "../../settings/options";

export type Annotations = Record<string, pulumi.Input<string>>;

export interface Metadata {
    name: pulumi.Input<string>;
    namespace: pulumi.Input<string>;
    labels: pulumi.Input<Record<string, string>>;
    annotations?: pulumi.Input<Annotations>;
}

/**
 * The object's name, namespace and labels, including the immutable selector labels, and its annotations, including FORCED. A caller
 * that sets other annotations must use `annotationsOf`, and repeat FORCED if the object is updated in place.
 */
export function metadata(
    options: Options,
    name: pulumi.Input<string>,
    selector = labelsOf(options.name),
    component = "etcd",
): Metadata {
    const labels = resolved(options, ["commonLabels"], (plain) => labelled(plain, selector, component));
    return { name, namespace: input(options, "namespace"), labels, annotations: annotationsOf(options, FORCED) };
}

/** Adds `commonAnnotations` to an object's own. Undefined if there are none, because an empty map would update an existing object. */
export function annotationsOf(options: Options, own: Annotations = {}): pulumi.Input<Annotations> | undefined {
    return resolved(options, ["commonAnnotations"], ({ commonAnnotations }) => {
        const all = { ...commonAnnotations, ...own };
        return Object.keys(all).length === 0 ? undefined : all;
    }) as pulumi.Input<Annotations> | undefined;
}

/**
 * For an object to which others add fields: pods to their ConfigMaps, and people to ServiceAccounts and Secrets, such as a cloud
 * identity. The update that added FORCED would delete what kubectl has added.
 */
export function unforcedMetadata(options: Options, name: pulumi.Input<string>): Metadata {
    const { namespace, labels } = metadata(options, name);
    return { name, namespace, labels, annotations: annotationsOf(options) };
}

export const objectLabels = (options: Options<"commonLabels">): Record<string, string> =>
    labelled(options, labelsOf(options.name), "etcd");

/** Adds the recommended Kubernetes labels and `commonLabels` to `labels`. No selector uses the added labels. */
export function labelled(
    { name, commonLabels }: Options<"commonLabels">,
    labels: Record<string, string>,
    component: string,
): Record<string, string> {
    return {
        "app.kubernetes.io/name": "etcd",
        "app.kubernetes.io/instance": name,
        "app.kubernetes.io/component": component,
        "app.kubernetes.io/managed-by": "pulumi",
        ...commonLabels,
        ...labels,
    };
}

/** Resource options for a ConfigMap that Pulumi creates empty and only pods write to. */
export const WRITTEN_BY_PODS = { ignoreChanges: ["data", "metadata"], deleteBeforeReplace: false };

/**
 * Annotations of a workload that Pulumi does not wait for. With `waitFor` instead of `skipAwait`, `pulumi refresh` would
 * report it as unhealthy. `skipAwait` also skips the wait for a deletion, and a replacement has the same name, so the object
 * must disappear at once instead of after its pods.
 */
export const NOT_AWAITED = { "pulumi.com/skipAwait": "true", "pulumi.com/deletionPropagationPolicy": "background" };

/**
 * Lets an update take back a field that `kubectl scale` or `kubectl edit` has changed. Otherwise the preview of the next
 * `up --refresh` conflicts with kubectl's field manager.
 */
export const FORCED = { "pulumi.com/patchForce": "true" };
