/** The store's client, for the container without credentials. Every failure of the store is a Failure. */
import { AsyncLocalStorage } from "async_hooks";
import { once } from "events";
import * as fs from "fs";
import * as net from "net";
import { setTimeout as sleep } from "timers/promises";

import type { StoredFile } from "../catalogue/names";
import type { BackupStep } from "../contract";
import { Failure, HOUR, MINUTE, SECOND, Timer, variable } from "../support";
import type { Listing, OPERATIONS, Upload } from "./operations";
import { receiveItems, receiveMessages, send, courierPath, type StoreName } from "./wire";

/** Asks for a step of a backup that needs the store. `directory` is from `inDirectory`. */
export interface StepRequest {
    step: BackupStep;
    directory: string;
}

type Operations = typeof OPERATIONS & { step: (request: StepRequest) => Promise<void> };
type Name = keyof Operations;
type ResultOf<N extends Name> =
    ReturnType<Operations[N]> extends AsyncIterable<infer T> | Iterable<infer T> ? T : never;
type RequestOf<N extends Name> = Parameters<Operations[N]>[0];

const selected = new AsyncLocalStorage<StoreName>();

/** Sends the requests of `work` to that store's courier. All other requests go to the stack's own store. */
export const inStore = <T>(store: StoreName, work: () => Promise<T>): Promise<T> => selected.run(store, work);

export const currentStore = (): StoreName => selected.getStore() ?? "own";

/** The stores that this pod has a courier for, the stack's own first. */
export const availableStores = (): StoreName[] => (process.env.STORES ?? "own").split(" ") as StoreName[];

/** The cluster's name in the current store. */
export const clusterName = (): string => variable(currentStore() === "own" ? "SET_NAME" : "SOURCE_NAME");

const START_LIMIT = 10 * MINUTE;
const PATIENCE = 10 * SECOND;
let reportWait: ((text: string) => void) | undefined;

/** From now on, `report` is called every ten seconds while a listing or a download has not ended. */
export function reportWaits(report: (text: string) => void): void {
    reportWait = report;
}

export function reporting<T>(describe: (seconds: number) => string, answer: Promise<T>): Promise<T> {
    let waited = 0;
    const timer = setInterval(() => reportWait?.(describe((waited += PATIENCE) / SECOND)), PATIENCE);
    return answer.finally(() => clearInterval(timer));
}

const reportingWait = <T>(request: string, answer: Promise<T>): Promise<T> =>
    reporting((seconds) => `waiting for the store to ${request} (${seconds} s)`, answer);

/**
 * rclone would retry a silent store for ten minutes. A command that a person waits for begins with a listing, and gives up after two of
 * rclone's attempts. The other limit is longer than any operation's own timeout.
 */
const silenceLimit = (operation: Name): number =>
    reportWait && operation === "list" ? 2 * Number(process.env.STORE_PAUSE ?? 60) * SECOND : HOUR + MINUTE;

/** Runs a function of operations.ts in the courier, and returns its results. */
export async function call<N extends Name>(
    operation: N,
    request: RequestOf<N>,
    input?: () => AsyncIterable<Buffer>,
): Promise<ResultOf<N>[]> {
    const socket = await connect(operation === "stop" ? 0 : START_LIMIT);
    const limit = silenceLimit(operation);
    let failure: unknown;
    socket
        .on("error", () => {})
        .setTimeout(limit, () => {
            failure = new Failure(
                "timeout",
                `the store has not answered for ${limit / SECOND} s. Check its endpoint, and the network path to it`,
            );
            socket.destroy();
        });
    const sending = async () => {
        await send(socket, { kind: "request", operation, request });
        for await (const item of input?.() ?? []) {
            await send(socket, { kind: "item", item });
        }
        if (input) {
            await send(socket, { kind: "end" });
        }
    };
    sending().catch((error: unknown) => {
        failure ??= socket.writable ? error : undefined;
        socket.destroy();
    });
    try {
        const results: ResultOf<N>[] = [];
        for await (const result of receiveItems<ResultOf<N>>(receiveMessages(socket))) {
            results.push(result);
        }
        return results;
    } catch (error) {
        throw failure ?? error;
    } finally {
        socket.destroy();
    }
}

/** Makes the pod's couriers end with this process, even if that is killed. A Job's pod ends only with its last container. */
export async function holdCouriers(): Promise<void> {
    for (const store of (process.env.COURIERS?.split(" ") ?? []) as StoreName[]) {
        const socket = await inStore(store, () => connect(START_LIMIT));
        socket.on("error", () => {}).unref();
        await send(socket, { kind: "request", operation: "hold", request: undefined });
    }
}

/** Retries for that long, because the courier may still be starting. */
async function connect(milliseconds: number): Promise<net.Socket> {
    for (const timeout = new Timer(milliseconds); ; await sleep(100)) {
        const socket = net.connect(courierPath(currentStore(), "socket"));
        if (await once(socket, "connect").catch(() => undefined)) {
            return socket;
        } else if (timeout.isDue) {
            throw new Failure("unavailable", "the store's container is not running");
        }
    }
}

export const list = async (listing: Listing): Promise<StoredFile[]> =>
    (await reportingWait("list its files", call("list", listing))).flat();

/** Lists the snapshots and manifests of all clusters, with paths from the store's root. */
export const listNeighbors = async (): Promise<StoredFile[]> =>
    (await reportingWait("list its files", call("listNeighbors", undefined))).flat();

export const upload = (file: string, target: string, options?: Omit<Upload, "target">): Promise<unknown> =>
    call("put", { target, ...options }, () => fs.createReadStream(file));

/** Returns each file's content: empty if the file is unreadable, and undefined if it does not exist. */
export const download = async (files: { path: string }[], isFromRoot = false): Promise<(Buffer | undefined)[]> =>
    files.length === 0
        ? []
        : reportingWait("send files", call("get", { paths: files.map(({ path }) => path), isFromRoot }));

export const read = async (file: StoredFile): Promise<Buffer> => requireContent(file, (await download([file]))[0]);

export function requireContent({ path }: StoredFile, content?: Buffer): Buffer {
    if (!content) {
        throw new Failure("missing", `${path} is no longer in the store`);
    }
    return content;
}

export async function remove(paths: string[]): Promise<void> {
    if (paths.length > 0) {
        await call("delete", { paths });
    }
}
