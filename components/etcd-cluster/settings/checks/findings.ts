/** A feature's checks of settings that are each valid alone: conflicts are errors, and warnings are about the probably unintended. */
import type { Resources } from "../formats/resources";
import type { EtcdOptions, OptionKey, Options } from "../options";
import type { EtcdClusterArgs } from "../types";
import type { Problem } from "../values/problem";
import { parseQuantity } from "../values/quantity";
import type { Key, PlainArgs } from "../values/setting";

type Found<T> = T | undefined | false | (T | undefined | false)[];

/** A finding that is a string says what is wrong with the first of the check's keys, and what to do. */
export type Findings = Found<Problem | string>;

/** `args` shows whether the user set an argument, and how it was written. */
type Find<K extends Key, Result> = (options: Options<K & OptionKey>, args: Pick<PlainArgs, K>) => Result;

export interface FeatureCheck {
    kind: "conflict" | "presence" | "warning";
    keys: readonly Key[];
    find: (options: EtcdOptions, args: PlainArgs) => Findings;
}

/** A check for an error. It runs once all of its keys are valid and resolved. */
export const conflict = <K extends Key>(keys: readonly K[], find: Find<NoInfer<K>, Findings>): FeatureCheck => ({
    kind: "conflict",
    keys,
    find,
});

/** A conflict that depends only on which keys are set, so that it is found even if their values are unknown. */
export const presenceConflict = <K extends Key>(
    keys: readonly K[],
    find: (options: Options, args: Pick<EtcdClusterArgs, NoInfer<K>>) => Findings,
): FeatureCheck => ({ kind: "presence", keys, find });

/** A check for a warning. The default settings must cause no warning. */
export const warning = <K extends OptionKey>(
    keys: readonly K[],
    find: Find<NoInfer<K>, Found<string>>,
): FeatureCheck => ({ kind: "warning", keys, find });

export const findingsOf = ({ find }: FeatureCheck, options: EtcdOptions, args: PlainArgs): (Problem | string)[] =>
    [find(options, args)].flat().filter((found) => found !== undefined && found !== false);

/** Refuses the labels that selectors depend on. */
export function reservedLabels(key: string, labels: Record<string, string>): Findings {
    const fix = "Remove it: the program or Kubernetes uses this label in selectors.";
    return Object.entries(labels)
        .filter(([name]) =>
            /^(app|k8s-app|pod-template-hash|controller-revision-hash|controller-uid|job-name)$|^(apps|batch|statefulset)\.kubernetes\.io\//.test(
                name,
            ),
        )
        .map(([name, value]) => ({ key: `${key}.${name}`, value, fix }));
}

/** Kubernetes would refuse a request above its limit only when it creates the first pod. */
export function requestsAboveLimits(key: Key, { requests = {}, limits = {} }: Resources): Findings {
    return Object.entries(requests).map(([name, request]) => {
        const limit = limits[name];
        const isAbove = limit !== undefined && parseQuantity(request)! > parseQuantity(limit)!;
        return isAbove && { key: `${key}.requests.${name}`, value: request, allowed: `at most the limit, ${limit}` };
    });
}
