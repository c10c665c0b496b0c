// Writes to the cluster. An object is created with a plain create, and updated with a server-side apply under its own
// field manager.
import { isPlainObject, omit, type Plain, type PlainObject } from "../shared/values";
import { nameOf } from "./annotations";
import { CREATOR, isOwnedByCreator, ownership, takeOverPatch } from "./managed-fields";
import { isPlainKey, parsePath, type Path } from "./paths";
import { ApiError, isNotFound, type Rest } from "./rest";
import { withoutStringData } from "./shape";
import { nested } from "./state";
import { objectPath, type ResourceType } from "./types";

const HELP =
    "https://www.pulumi.com/registry/packages/kubernetes/how-to-guides/managing-resources-with-server-side-apply/" +
    "#handle-field-conflicts-on-existing-resources";

export interface Target {
    readonly rest: Rest;
    readonly type: ResourceType;
    readonly namespace: string;
    readonly name: string;
}

export interface Write {
    readonly manager: string;
    readonly dryRun: boolean;
    readonly force: boolean;
}

export function getLive(target: Target): Promise<PlainObject> {
    return target.rest({ method: "GET", path: objectPath(target.type, target.namespace, target.name) });
}

export async function findLive(target: Target): Promise<PlainObject | undefined> {
    try {
        return await getLive(target);
    } catch (error) {
        if (isNotFound(error)) {
            return undefined;
        }
        throw error;
    }
}

/** Builds the request body: adds the type, name and namespace, and converts write-only fields. */
function bodyOf(target: Target, inputs: PlainObject): PlainObject {
    const metadata = isPlainObject(inputs["metadata"]) ? inputs["metadata"] : {};
    const place: PlainObject = target.type.namespaced ? { namespace: target.namespace } : {};
    return withoutStringData({
        ...inputs,
        apiVersion: target.type.apiVersion,
        kind: target.type.kind,
        metadata: { ...metadata, ...place, name: target.name },
    });
}

export async function apply(target: Target, inputs: PlainObject, write: Write): Promise<PlainObject> {
    try {
        return await target.rest({
            method: "PATCH",
            path: objectPath(target.type, target.namespace, target.name),
            query: {
                fieldManager: write.manager,
                force: String(write.force),
                ...(write.dryRun ? { dryRun: "All" } : {}),
            },
            contentType: "application/apply-patch+yaml",
            body: bodyOf(target, inputs),
        });
    } catch (error) {
        throw explainConflict(error, write.manager);
    }
}

function explainConflict(error: unknown, manager: string): unknown {
    if (!(error instanceof ApiError) || error.status !== 409) {
        return error;
    }
    const message =
        `server-side apply field conflict detected. See ${HELP} for troubleshooting help.\n` +
        `The resource managed by field manager "${manager}" had an apply conflict: ${error.message}`;
    return new ApiError(error.status, error.reason, message);
}

/** With `upsert`, an existing object is adopted. Its preview is forced, because it may be about to be replaced. */
export function createObject(target: Target, inputs: PlainObject, write: Write, upsert: boolean): Promise<PlainObject> {
    if (upsert) {
        return apply(target, inputs, { ...write, force: write.force || write.dryRun });
    }
    return target.rest({
        method: "POST",
        path: objectPath(target.type, target.namespace),
        query: { fieldManager: CREATOR, ...(write.dryRun ? { dryRun: "All" } : {}) },
        body: bodyOf(target, inputs),
    });
}

/**
 * Returns the inputs that an update sends and the state records, and how to send them. An ignored field is omitted if
 * only other managers own it, and takes its live value if Pulumi owns it. Owning one key of an ignored map counts as
 * owning the whole map.
 */
export async function prepareUpdate(
    target: Target,
    inputs: PlainObject,
    write: Write,
    ignoreChanges: readonly string[],
): Promise<[PlainObject, Write]> {
    const live = await takeOver(target, await getLive(target), write);
    const sent = ignoreChanges
        .map(parsePath)
        .reduce((all, path) => resolvePath(all, live, path, write.manager), inputs);
    // A preview takes over nothing, so it would conflict with the creator of the object.
    return [sent, { ...write, force: write.force || (write.dryRun && isOwnedByCreator(live)) }];
}

async function takeOver(target: Target, live: PlainObject, write: Write): Promise<PlainObject> {
    const patch = write.dryRun ? undefined : takeOverPatch(live, write.manager);
    if (!patch) {
        return live;
    }
    return target.rest({
        method: "PATCH",
        path: objectPath(target.type, target.namespace, nameOf(live)),
        contentType: "application/json-patch+json",
        body: patch,
    });
}

function resolvePath(inputs: PlainObject, live: PlainObject, path: Path, manager: string): PlainObject {
    if (!path.every(isPlainKey)) {
        // The official provider cannot resolve a list index, `*` or a quoted key in the live object. The engine has
        // already restored the old input at such a path.
        return inputs;
    }
    const keys = path.map(String);
    const { ours, theirs } = ownership(live, path, manager);
    if (theirs && !ours) {
        return setNested(inputs, keys, undefined);
    }
    const value = nested(live, ...keys);
    return value === undefined ? inputs : setNested(inputs, keys, value);
}

function setNested(object: PlainObject, [key, ...rest]: readonly string[], value: Plain | undefined): PlainObject {
    if (key === undefined) {
        return object;
    }
    const inner = object[key];
    if (rest.length > 0) {
        if (value === undefined && !isPlainObject(inner)) {
            return object;
        }
        return { ...object, [key]: setNested(isPlainObject(inner) ? inner : {}, rest, value) };
    }
    const without = omit(object, key);
    return value === undefined ? without : { ...without, [key]: value };
}

export async function deleteObject(target: Target, propagationPolicy: string): Promise<void> {
    await target.rest({
        method: "DELETE",
        path: objectPath(target.type, target.namespace, target.name),
        body: { apiVersion: "v1", kind: "DeleteOptions", propagationPolicy },
    });
}
