/** Which changes to the pod template restart a member. scripts/job/pods.sh has the same rule, and decides. */
import type { V1Container, V1PodTemplateSpec } from "@kubernetes/client-node";
import { isDeepStrictEqual } from "util";

import { IGNORED_ANNOTATIONS, RESTART_VARIABLE_PREFIX } from "./shared-constants";

/** The names of the variables, annotations and fields that differ. None if a template is missing. */
export function differingFields(old?: V1PodTemplateSpec, desired?: V1PodTemplateSpec): string[] {
    if (!old || !desired) {
        return [];
    }
    const before = fieldsOf(old);
    const after = fieldsOf(desired);
    const valuesOf = (fields: Field[], name: string): Field[] => fields.filter(([each]) => each === name);
    return [...new Set([...after, ...before].map(([name]) => name))].filter(
        (name) => !isDeepStrictEqual(valuesOf(before, name), valuesOf(after, name)),
    );
}

/** Several containers may have a field of the same name. */
type Field = [name: string, value: unknown];

function fieldsOf({ metadata, spec }: V1PodTemplateSpec): Field[] {
    const { containers = [], initContainers = [], ...pod } = spec ?? {};
    const fieldsOfContainer = ({ env = [], ...container }: V1Container): Field[] => [
        ...env
            .filter(({ name }) => !name.startsWith(RESTART_VARIABLE_PREFIX))
            .map((variable): Field => [variable.name, variable]),
        ...Object.entries(container),
    ];
    return [
        ...[...containers, ...initContainers].flatMap(fieldsOfContainer),
        ...Object.entries(pod),
        ...Object.entries(metadata?.annotations ?? {}).filter(([name]) => !IGNORED_ANNOTATIONS.includes(name)),
        ["labels", metadata?.labels],
    ];
}
