// Creates an object, or previews the result with a server-side dry run.
import { setTimeout as sleep } from "node:timers/promises";
import { InitializationError, type Request } from "../shared/provider";
import { containsUnknown, omit, type PlainObject, type Properties, reveal } from "../shared/values";
import { nameOf, namespaceOf } from "./annotations";
import { createObject, findLive, type Target, type Write } from "./apply";
import { awaitReady, type Context, idOf, messageOf, problemsOf, stateOf, targetOf, writeOf } from "./context";
import { ApiError, isNotFound } from "./rest";
import { redact } from "./state";

const CREATE_RETRIES_MS = [1000, 2000, 4000, 8000, 16_000];

/** Whether the API server does not know the resource type, as when a CRD is missing. */
function isUnknownType(error: unknown): boolean {
    return (
        isNotFound(error) &&
        /^(404 page not found|the server could not find the requested resource)$/.test(messageOf(error))
    );
}

/**
 * Errors that a dry run can cause by itself, because earlier steps have not yet changed the object or its namespace.
 * The official provider tolerates no other missing object, such as the Role of a RoleBinding.
 */
function dryRunCannotTell(error: unknown): boolean {
    return (
        error instanceof ApiError &&
        ([403, 409].includes(error.status) ||
            isUnknownType(error) ||
            /field is immutable|^namespaces ".*" not found$/.test(error.message))
    );
}

export async function create(context: Context, request: Request): Promise<{ id: string; state: Properties }> {
    if (request.preview && (containsUnknown(request.news) || !context.cluster.rest)) {
        return { id: "", state: request.news };
    }
    const inputs = reveal(request.news) as PlainObject;
    const target = targetOf(context, request, namespaceOf(inputs), nameOf(inputs));
    const write = writeOf(context, request, inputs);
    let live: PlainObject;
    try {
        live = await createWithRetries(context, request, target, inputs, write);
    } catch (error) {
        if (request.preview && dryRunCannotTell(error)) {
            return { id: "", state: request.news };
        }
        if (isUnknownType(error)) {
            const { apiVersion, kind } = target.type;
            throw new Error(
                `creation of resource "${request.urn}" with kind ${apiVersion}/${kind} failed because the Kubernetes API server ` +
                    "reported that the apiVersion for this resource does not exist. Verify that any required CRDs have been created: " +
                    `no matches for kind "${kind}" in version "${apiVersion}"`,
            );
        }
        const reason = redact(messageOf(error), request.news);
        throw new Error(
            `resource ${idOf(target)} was not successfully created by the Kubernetes API server: ${reason}`,
        );
    }
    if (request.preview) {
        // The UID, addresses and ports of a dry run are known values, although the real object will get others.
        return { id: "", state: stateOf(request, inputs, omit(live, "status"), write.manager) };
    }
    try {
        await awaitReady(context, request, target, inputs);
    } catch (error) {
        const known = (await findLive(target).catch(() => undefined)) ?? live;
        throw new InitializationError(
            `resource ${idOf(target)} was successfully created, but the Kubernetes API server reported that it ` +
                `failed to fully initialize or become live: ${redact(messageOf(error), request.news)}`,
            idOf(target),
            stateOf(request, inputs, known, write.manager),
            request.news,
            problemsOf(error),
        );
    }
    live = (await findLive(target).catch(() => undefined)) ?? live;
    return { id: idOf(target), state: stateOf(request, inputs, live, write.manager) };
}

/** Retries on 404, because a namespace created in the same deployment may appear slightly after it is needed. */
async function createWithRetries(
    context: Context,
    request: Request,
    target: Target,
    inputs: PlainObject,
    write: Write,
): Promise<PlainObject> {
    const attempt = (): Promise<PlainObject> =>
        createObject(target, inputs, write, context.cluster.settings.upsert).catch(async (error: unknown) => {
            // The official provider looks the type up first, so a missing CRD is reported before a missing permission.
            if (error instanceof ApiError && error.status === 403 && target.type.apiVersion.includes("/")) {
                await target.rest({ method: "GET", path: `/apis/${target.type.apiVersion}` });
            }
            throw error;
        });
    for (const pause of request.preview ? [] : CREATE_RETRIES_MS) {
        try {
            return await attempt();
        } catch (error) {
            if (!isNotFound(error) || context.cancelled.aborted) {
                throw error;
            }
            await context.log.status("info", request.urn, `creation failed, trying again: ${messageOf(error)}`);
            await sleep(pause, undefined, { signal: context.cancelled }).catch(() => undefined);
        }
    }
    return attempt();
}
