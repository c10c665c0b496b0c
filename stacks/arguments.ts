/** Combines the stack's config with the arguments of the user's program. */
import * as pulumi from "@pulumi/pulumi";

import type { EtcdClusterArgs } from "../components";
import {
    HIDDEN,
    KEYS,
    normalized,
    omitUndefined,
    problemsOf,
    throwIfAny,
    type Key,
    type Problem,
} from "../components/etcd-cluster/for-stacks";
import { Project } from "./project";

const isSetting = (key: string): key is Key => KEYS.includes(key as Key);

/** An argument that is undefined leaves its key to the config. */
export const givenArguments = (args: EtcdClusterArgs = {}): EtcdClusterArgs => omitUndefined(normalized(args));

/** Throws one error with every problem, including those that the component would report. */
export function mergeArguments(
    namespace: string,
    configured: EtcdClusterArgs,
    given: EtcdClusterArgs,
    ownKeys: string[],
): EtcdClusterArgs {
    const merged = { ...configured, ...given };
    const withOwnKeysAdvice = (problem: Problem): Problem =>
        problem.fix !== undefined && problem.key in configured && !isSetting(problem.key)
            ? { ...problem, fix: `${problem.fix} If your program reads it, list it in ownKeys.` }
            : problem;
    const problems = [
        ...(namespace === pulumi.getProject() ? ownKeys.filter(isSetting).map(takenKey) : []),
        ...KEYS.filter((key) => key in given && key in configured && !isProjectDefault(namespace, key)).map((key) =>
            setBothWays(namespace, key),
        ),
        ...problemsOf(merged).map(withOwnKeysAdvice),
    ];
    throwIfAny(problems);
    return merged;
}

function isProjectDefault(namespace: string, key: string): boolean {
    const fullKey = `${namespace}:${key}`;
    return Project.find()?.isDefault(pulumi.getStack(), fullKey, pulumi.runtime.getConfig(fullKey)) ?? false;
}

const takenKey = (key: string): Problem => ({
    key: "ownKeys",
    value: key,
    fix: 'That is a setting of the cluster, which your program may read without listing it. If it means something else there, give the settings a prefix with configNamespace: "etcd".',
});

const setBothWays = (namespace: string, key: Key): Problem => ({
    key,
    value: HIDDEN,
    fix: `The config sets it, and the program passes it as an argument too. Remove the argument, or run: pulumi config rm ${namespace}:${key}`,
});
