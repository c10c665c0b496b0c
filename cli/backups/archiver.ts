/** Reads the store through the archiver's program, in the archiver's pod or a temporary one. Both run while etcd is down. */
import { createInterface } from "readline";
import { Readable } from "stream";

import type { V1Pod } from "@kubernetes/client-node";

import {
    ARCHIVER_SCRIPT,
    CONTINUOUS,
    END,
    EXIT_NOT_RESTORABLE,
    LISTING_CONTAINER,
    type ListedPoint,
    type ListedWindow,
    type Queries,
    type Query,
} from "../../backup-restore/contract";
import { SHELL, ARCHIVER_CONTAINER, millisecondsAgo, pointSelector } from "../../components/etcd-cluster/for-cli";
import { hasOwnVersion } from "../cluster/contract-version";
import { extractError, waitForExit } from "../cluster/kubectl";
import { createdAt } from "../cluster/pods";
import { findObject, type Objects, type View } from "../cluster/view";
import { readLines } from "../support/lines";
import { Refusal, UsageError } from "../terminal/errors";
import { log, printable } from "../terminal/output";
import { startReader } from "./reader";

export function isContinuous(view: Objects): boolean {
    const template = findObject(view, "Job", view.cluster.names.replayTemplate);
    return template?.metadata?.annotations?.[CONTINUOUS] !== undefined || findArchiver(view) !== undefined;
}

/** The newest pod in which the archiver runs. An older one may be Ready, but have another store than a restore would read. */
export function findArchiver({ objects }: Objects): string | undefined {
    const archiverContainer = ({ status }: V1Pod) =>
        status?.containerStatuses?.find(({ name }) => name === ARCHIVER_CONTAINER);
    const running = (objects as V1Pod[]).filter(
        (pod) => pod.kind === "Pod" && archiverContainer(pod)?.state?.running && !pod.metadata?.deletionTimestamp,
    );
    running.sort((a, b) => createdAt(b) - createdAt(a));
    return running[0]?.metadata?.name;
}

export function inArchiver(
    pod: string,
    args: string[],
    flags: string[] = [],
    container = ARCHIVER_CONTAINER,
): string[] {
    return ["exec", ...flags, pod, `--container=${container}`, "--", SHELL, `/scripts/${ARCHIVER_SCRIPT}`, ...args];
}

/** Where queries run. */
interface Host {
    pod: string;
    container: string;
    stop?: () => Promise<void>;
}

async function openHost(view: Objects & { host?: Host }): Promise<Host> {
    if (view.host) {
        return { ...view.host, stop: undefined };
    }
    const pod = findArchiver(view);
    return pod && hasOwnVersion(findObject(view, "Pod", pod)!)
        ? { pod, container: ARCHIVER_CONTAINER }
        : { ...(await startReader(view.cluster)), container: LISTING_CONTAINER };
}

/** Lets the queries on the view that `work` gets share one temporary pod. That pod ends after two minutes without a query. */
export async function withStore<V extends Objects, T>(view: V, work: (view: V) => Promise<T>): Promise<T> {
    const host = await openHost(view);
    return work({ ...view, host }).finally(host.stop);
}

/** Runs a query of the archiver's program, shows its progress, and yields its results. */
export async function* query<Q extends Query>(
    view: Objects,
    name: Q,
    args: Queries[Q]["args"],
): AsyncGenerator<Queries[Q]["result"]> {
    const host = await openHost(view);
    try {
        yield* runQuery(view, host, name, args);
    } finally {
        await host.stop?.();
    }
}

async function* runQuery<Q extends Query>(
    { cluster }: Objects,
    { pod, container }: Host,
    name: Q,
    args: Queries[Q]["args"],
): AsyncGenerator<Queries[Q]["result"]> {
    const child = cluster.kubectl.start(inArchiver(pod, ["--attached", name, ...args], ["--stdin"], container), "pipe");
    const status = waitForExit(child);
    let failure = "";
    createInterface({ input: child.stderr! }).on("line", (line) => {
        const progress = /^\d{4}\S+Z (.*)/.exec(line)?.[1];
        if (progress === undefined) {
            failure += `${line.replace(/^error: /, "")}\n`;
        } else {
            log(`  ${printable(progress)}`);
        }
    });
    let isComplete = false;
    let hasReadAll = false;
    try {
        for await (const line of readLines(child.stdout!)) {
            isComplete = line === END;
            if (!isComplete) {
                yield JSON.parse(line) as Queries[Q]["result"];
            }
        }
        hasReadAll = true;
    } finally {
        // If the caller has failed, kubectl would wait for a reader forever, and keep this process alive.
        if (!hasReadAll) {
            child.kill();
        }
    }
    const code = await status;
    if (code !== 0 || !isComplete) {
        const message = printable(extractError(failure)) || `the connection to pod ${pod} ended early`;
        throw code === EXIT_NOT_RESTORABLE ? new Refusal(`${message}.`) : new Error(message);
    }
}

export const all = <T>(results: AsyncIterable<T>): Promise<T[]> => Readable.from(results).toArray();

export const listWindows = (view: Objects): Promise<ListedWindow[]> => all(query(view, "windows", []));

export const recordedClusterId = ({ state }: Pick<View, "state">): string =>
    /^[0-9a-f]+$/.test(state?.formed ?? "") ? state!.formed! : "none";

/** The IDs that the cluster had before its recoveries from a member's data, newest first. */
export const previousClusterIds = ({ state }: Pick<View, "state">): string[] =>
    state?.["previous-cluster-ids"]?.match(/[0-9a-f]+/g) ?? [];

/** Converts a duration before now into a selector that the archiver resolves on its own clock. */
export function relativeSelector(text: string): string | undefined {
    const ago = millisecondsAgo(text);
    return ago > 0 ? `-${ago}` : /^now$/i.test(text) ? "latest" : undefined;
}

/** Resolves a source to a backup or a point of the archive. Without `backup:`, it means `archive:`. */
export async function resolvePoint(view: View, target: string): Promise<ListedPoint> {
    const kind = target.trim().startsWith("backup:") ? "backup" : "archive";
    const text = target.trim().replace(/^(backup|archive):\s*/, "");
    const selector = pointSelector(text) ?? relativeSelector(text);
    if (selector === undefined) {
        throw new UsageError(
            `${text} is neither latest, nor a revision, nor a time with its zone such as 2026-11-27T03:00:00Z, nor a duration such as 10m, nor the name of a backup or a point. For the possible ones, run: ${view.cluster.command("backup list")}`,
        );
    }
    const [point] = await all(
        query(view, "resolve", [`${kind}:${selector}`, recordedClusterId(view), ...previousClusterIds(view)]),
    );
    return point!;
}
