/** Reads the continuous backups through the archiver's pod, which can reach the store and runs while etcd is down. */
import { createInterface } from "readline";
import { Readable } from "stream";

import type { V1Pod } from "@kubernetes/client-node";

import {
    ARCHIVER_SCRIPT,
    END,
    EXIT_NOT_RESTORABLE,
    type ListedPoint,
    type ListedWindow,
    type Queries,
    type Query,
} from "../../archiver/contract";
import { SHELL, ARCHIVER_CONTAINER, millisecondsAgo, pointSelector } from "../../components/etcd-cluster/for-cli";
import { refuseOtherVersion } from "../cluster/contract-version";
import { extractError, waitForExit } from "../cluster/kubectl";
import { createdAt } from "../cluster/pods";
import { findObject, type Objects, type View } from "../cluster/view";
import { Refusal, UsageError } from "../terminal/errors";
import { log, printable } from "../terminal/output";

export const isContinuous = (view: Objects): boolean =>
    findObject(view, "Job", view.cluster.names.replayTemplate) !== undefined || findArchiver(view) !== undefined;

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

export function inArchiver(pod: string, args: string[], flags: string[] = []): string[] {
    return [
        "exec",
        ...flags,
        pod,
        `--container=${ARCHIVER_CONTAINER}`,
        "--",
        SHELL,
        `/scripts/${ARCHIVER_SCRIPT}`,
        ...args,
    ];
}

/** Runs a query of the archiver's program, shows its progress, and yields its results. */
export async function* query<Q extends Query>(
    view: Objects,
    name: Q,
    args: Queries[Q]["args"],
    input?: Readable,
): AsyncGenerator<Queries[Q]["result"]> {
    const { cluster } = view;
    if (!isContinuous(view)) {
        throw new Refusal(
            "continuous backups are not enabled. See docs/continuous-backups.md, 'Enable continuous backups'.",
        );
    }
    const pod = findArchiver(view);
    if (!pod) {
        throw new Error(`the archiver is not running. Next: ${cluster.command("doctor")}`);
    }
    refuseOtherVersion([findObject(view, "Pod", pod)!]);
    const command = [...(input ? [] : ["--attached"]), name, ...args];
    const child = cluster.kubectl.start(inArchiver(pod, command, ["--stdin"]), "pipe");
    const status = waitForExit(child);
    // The exit status reports why kubectl did not read its input.
    input?.pipe(child.stdin!.on("error", () => {}));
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
        for await (const line of createInterface({ input: child.stdout! })) {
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
        const message = printable(extractError(failure)) || "the connection to the archiver ended early";
        throw code === EXIT_NOT_RESTORABLE ? new Refusal(`${message}.`) : new Error(message);
    }
}

export const all = <T>(results: AsyncIterable<T>): Promise<T[]> => Readable.from(results).toArray();

export const listWindows = (view: Objects): Promise<ListedWindow[]> => all(query(view, "windows", []));

export const recordedClusterId = ({ state }: View): string =>
    /^[0-9a-f]+$/.test(state?.formed ?? "") ? state!.formed! : "none";

/** The IDs that the cluster had before its recoveries from a member's data, newest first. */
export const previousClusterIds = ({ state }: View): string[] =>
    state?.["previous-cluster-ids"]?.match(/[0-9a-f]+/g) ?? [];

/** Converts a duration before now into a selector that the archiver resolves on its own clock. */
export function relativeSelector(text: string): string | undefined {
    const ago = millisecondsAgo(text);
    return ago > 0 ? `-${ago}` : /^now$/i.test(text) ? "latest" : undefined;
}

/** Resolves a time before now, or a value of `recoverSnapshot` with or without `archive:`, to a point in the archive. */
export async function resolvePoint(view: View, target: string): Promise<ListedPoint> {
    const text = target.trim().replace(/^archive:/, "");
    const selector = pointSelector(text) ?? relativeSelector(text);
    if (selector === undefined) {
        throw new UsageError(
            `${text} is neither latest, nor a revision, nor a time with its zone such as 2026-11-27T03:00:00Z, nor a duration such as 10m, nor the name of a point. For the possible ones, run: ${view.cluster.command("backup list")}`,
        );
    }
    const [point] = await all(query(view, "resolve", [selector, recordedClusterId(view), ...previousClusterIds(view)]));
    return point!;
}

export const describePoint = ({ revision, time, warning }: ListedPoint): string =>
    `revision ${revision}, as of ${new Date(time).toISOString()}${warning ? ` (WARNING: ${warning})` : ""}`;
