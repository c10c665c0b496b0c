/** Refuses pod overrides that would break the scripts or that belong in another setting. */
import type { Options } from "../options";
import { isBoolean, isInteger, isRecord } from "../values/checks";
import { HIDDEN, type Problem } from "../values/problem";
import {
    ALLOWED_CONTAINER_FIELDS,
    ALLOWED_VARIABLE,
    RESERVED_CONTAINER_FIELDS,
    RESERVED_POD_FIELDS,
} from "./pod-reserved-fields";
import {
    GRACE_SECONDS,
    PRIVATE_VOLUMES,
    RESERVED_CONTAINERS,
    RESERVED_INIT_CONTAINERS,
    RESERVED_PATHS,
    RESERVED_PORTS,
    RESERVED_VOLUMES,
} from "./pod-reserved-names";

type Plain = Record<string, unknown>;

/** Every refused override. `pod` must already have a valid shape. */
export function podRefusals({ pod }: Options<"pod">): Problem[] {
    const parts = pod as Plain;
    return [
        ...Object.entries(RESERVED_POD_FIELDS).flatMap(([field, reason]) =>
            refused(`pod.${field}`, parts[field], reason),
        ),
        ...gracePeriod(parts.terminationGracePeriodSeconds),
        ...automount(parts.automountServiceAccountToken),
        ...listOf(parts.volumes).flatMap(({ name }) =>
            RESERVED_VOLUMES.includes(name)
                ? refused(`pod.volumes.${name}`, name, "the program has a volume of this name, so choose another")
                : [],
        ),
        ...listOf(parts.containers).flatMap((each) =>
            container("containers", each, RESERVED_CONTAINERS, RESERVED_INIT_CONTAINERS),
        ),
        ...listOf(parts.initContainers).flatMap((each) =>
            container("initContainers", each, RESERVED_INIT_CONTAINERS, RESERVED_CONTAINERS),
        ),
    ];
}

const listOf = (list: unknown) => (list ?? []) as (Plain & { name: string })[];

function refused(key: string, value: unknown, reason: string): Problem[] {
    return value === undefined ? [] : [{ key, value, fix: `Remove it: ${reason}.` }];
}

function gracePeriod(value: unknown): Problem[] {
    const isValid = value === undefined || isInteger(GRACE_SECONDS, 86_400)(value);
    const allowed = `an integer from ${GRACE_SECONDS} to 86400, because a member can take ${GRACE_SECONDS} s to leave the cluster`;
    return isValid ? [] : [{ key: "pod.terminationGracePeriodSeconds", value, allowed }];
}

function automount(value: unknown): Problem[] {
    const isValid = value === undefined || isBoolean(value);
    return isValid ? [] : [{ key: "pod.automountServiceAccountToken", value, allowed: "true or false" }];
}

function container(list: string, each: Plain & { name: string }, sameKind: string[], otherKind: string[]): Problem[] {
    const key = `pod.${list}.${each.name}`;
    if (otherKind.includes(each.name)) {
        const otherList = list === "containers" ? "initContainers" : "containers";
        const fix = `The program has this name in ${otherList}. Move it to pod.${otherList} to change that container, or choose another name.`;
        return [{ key, value: each.name, fix }];
    }
    return sameKind.includes(each.name) ? builtInContainer(key, each) : userContainer(key, each);
}

function builtInContainer(key: string, each: Plain): Problem[] {
    const fields = Object.keys(each).filter((field) => !ALLOWED_CONTAINER_FIELDS.includes(field));
    return [
        ...fields.flatMap((field) =>
            refused(
                `${key}.${field}`,
                each[field],
                RESERVED_CONTAINER_FIELDS[field] ?? "the scripts depend on this field",
            ),
        ),
        ...variableNames(each.env).flatMap((name) =>
            refused(
                `${key}.env.${name}`,
                ALLOWED_VARIABLE.test(name) ? undefined : HIDDEN,
                "only GO..., OTEL_... and TZ may be set, because other variables configure the scripts and etcd. Use etcdFlags for etcd",
            ),
        ),
        ...mountsOf(each).flatMap(({ name, mountPath }) =>
            RESERVED_PATHS.some((path) => overlaps(path, mountPath)) || RESERVED_VOLUMES.includes(name)
                ? refused(
                      `${key}.volumeMounts`,
                      `${name} at ${mountPath}`,
                      "the program uses this volume or path, so mount another volume at another path",
                  )
                : [],
        ),
    ];
}

function userContainer(key: string, each: Plain): Problem[] {
    const ports = Array.isArray(each.ports) ? each.ports.filter(isRecord) : [];
    return [
        ...ports.flatMap(({ containerPort }) =>
            RESERVED_PORTS.includes(containerPort as number)
                ? refused(`${key}.ports`, containerPort, "members listen on 2379 to 2381")
                : [],
        ),
        ...mountsOf(each).flatMap(({ name }) =>
            PRIVATE_VOLUMES.includes(name)
                ? refused(`${key}.volumeMounts`, name, "this volume is private to etcd and the scripts")
                : [],
        ),
    ];
}

const variableNames = (env: unknown) =>
    (Array.isArray(env) ? env.filter(isRecord) : []).map(({ name }) => String(name));

const mountsOf = ({ volumeMounts }: Plain) =>
    (Array.isArray(volumeMounts) ? volumeMounts.filter(isRecord) : []).map(({ name = "", mountPath = "" }) => ({
        name: String(name),
        mountPath: String(mountPath),
    }));

/** Whether the paths are equal or one contains the other. */
function overlaps(one: string, other: string): boolean {
    const [a, b] = [one, other].map((path) => `${path.replace(/\/+/g, "/").replace(/\/$/, "")}/`) as [string, string];
    return a.startsWith(b) || b.startsWith(a);
}
