// Helpers shared by all object operations: the target, the field manager, the resulting state and the readiness wait.
import type { EngineLog } from "../shared/engine";
import type { Request } from "../shared/provider";
import type { PlainObject, Properties } from "../shared/values";
import { fieldManagerOf, forcesPatch, timeoutSeconds } from "./annotations";
import { getLive, type Target, type Write } from "./apply";
import { type Cluster, reachable } from "./cluster";
import { readiness } from "./ready";
import { buildState } from "./state";
import { findType } from "./types";
import { waitFor, WaitError } from "./wait";
import { ownReadiness } from "./wait-for";
import { requireWatchAccess } from "./watch-access";

const READY_SECONDS = 600;

/**
 * The official provider restarts a Job's timeout at every event of its informer. The informer repeats each Job every minute
 * or two, so a longer timeout never expires.
 */
const LONGEST_JOB_TIMEOUT_SECONDS = 120;

export interface Context {
    readonly cluster: Cluster;
    readonly log: EngineLog;
    readonly cancelled: AbortSignal;
}

export function targetOf(context: Context, request: Request, namespace: string, name: string): Target {
    const place = namespace || context.cluster.defaultNamespace;
    return { rest: reachable(context.cluster), type: findType(request.type), namespace: place, name };
}

export function idOf(target: Target): string {
    return target.type.namespaced ? `${target.namespace}/${target.name}` : target.name;
}

export function splitId(id: string): { namespace: string; name: string } {
    const [first = "", second] = id.split("/");
    return second === undefined ? { namespace: "", name: first } : { namespace: first, name: second };
}

export function writeOf(context: Context, request: Request, inputs: PlainObject): Write {
    const force = forcesPatch(inputs) || context.cluster.settings.patchForce;
    return { manager: fieldManagerOf(inputs, request.olds), dryRun: request.preview, force };
}

export function stateOf(request: Request, inputs: PlainObject, live: PlainObject, manager: string): Properties {
    const before = request.olds["__initialApiVersion"];
    const version = typeof before === "string" ? before : String(inputs["apiVersion"] ?? live["apiVersion"] ?? "");
    const marked = Object.keys(request.news).length > 0 ? request.news : request.oldInputs;
    return buildState(inputs, live, marked, version, manager);
}

export function notInitialized(target: Target): string {
    return `Resource '${target.name}' was created but failed to initialize`;
}

export async function awaitReady(
    context: Context,
    request: Request,
    target: Target,
    inputs: PlainObject,
): Promise<void> {
    const judge = readiness(target, inputs);
    if (!judge) {
        return;
    }
    await requireWatchAccess(target);
    const timeout = timeoutSeconds(request.timeout, inputs, READY_SECONDS);
    const isEndless = target.type.kind === "Job" && !ownReadiness(inputs) && timeout > LONGEST_JOB_TIMEOUT_SECONDS;
    const seconds = isEndless ? Infinity : timeout;
    const waiting = { urn: request.urn, log: context.log, seconds, cancelled: context.cancelled };
    const subject = {
        timedOut: `'${target.name}' timed out waiting to be Ready`,
        failed: notInitialized(target),
        cancelled: `Resource operation was cancelled for '${target.name}'`,
    };
    await waitFor(waiting, subject, async () => judge(await getLive(target)));
}

export function problemsOf(error: unknown): readonly string[] {
    return error instanceof WaitError ? error.problems : [];
}

export function messageOf(error: unknown): string {
    return error instanceof Error ? error.message : String(error);
}
