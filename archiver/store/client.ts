/** The store, for the container that does not have its credentials. Every failure of the store is a StoreError. */
import { once } from "events";
import * as fs from "fs";
import * as net from "net";
import { setTimeout as sleep } from "timers/promises";

import type { StoredFile } from "../catalogue/names";
import { HOUR, MINUTE, Timer } from "../support";
import type { Listing, OPERATIONS, Upload } from "./operations";
import { receiveItems, receiveMessages, send, socketPath, StoreError } from "./wire";

type Name = keyof typeof OPERATIONS;
type ResultOf<N extends Name> = ReturnType<(typeof OPERATIONS)[N]> extends AsyncIterable<infer T> ? T : never;
type RequestOf<N extends Name> = Parameters<(typeof OPERATIONS)[N]>[0];

/** Calls a function of operations.ts, and yields its results as they arrive. */
export async function* stream<N extends Name>(
    operation: N,
    request: RequestOf<N>,
    input?: () => AsyncIterable<Buffer>,
): AsyncGenerator<ResultOf<N>> {
    const socket = await connect(operation === "stop" ? 0 : 10 * MINUTE);
    // Longer than any operation's own timeout.
    socket.on("error", () => {}).setTimeout(HOUR + MINUTE, () => socket.destroy());
    const sending = async () => {
        await send(socket, { kind: "request", operation, request });
        for await (const item of input?.() ?? []) {
            await send(socket, { kind: "item", item });
        }
        if (input) {
            await send(socket, { kind: "end" });
        }
    };
    let inputError: unknown;
    sending().catch((error: unknown) => {
        inputError = socket.writable ? error : undefined;
        socket.destroy();
    });
    try {
        yield* receiveItems<ResultOf<N>>(receiveMessages(socket));
    } catch (error) {
        throw inputError ?? error;
    } finally {
        socket.destroy();
    }
}

/** Like `stream`, but returns all results at once. */
export async function call<N extends Name>(...args: Parameters<typeof stream<N>>): Promise<ResultOf<N>[]> {
    const results: ResultOf<N>[] = [];
    for await (const result of stream(...args)) {
        results.push(result);
    }
    return results;
}

/** The other container may still be starting. */
async function connect(patience: number): Promise<net.Socket> {
    const timeout = new Timer();
    for (timeout.set(patience); ; await sleep(100)) {
        const socket = net.connect(socketPath());
        if (await once(socket, "connect").catch(() => undefined)) {
            return socket;
        } else if (timeout.isDue) {
            throw new StoreError("unavailable", "the store's container is not running");
        }
    }
}

export const list = async (listing: Listing): Promise<StoredFile[]> => (await call("list", listing)).flat();

export const upload = (file: string, target: string, options?: Omit<Upload, "target">): Promise<unknown> =>
    call("put", { target, ...options }, () => fs.createReadStream(file));

/** The content of each file. It is empty if the file is unreadable, and undefined if it does not exist. */
export const download = async (files: { path: string }[]): Promise<(Buffer | undefined)[]> =>
    files.length === 0 ? [] : call("get", { paths: files.map(({ path }) => path) });

export async function read(file: StoredFile): Promise<Buffer> {
    return existing(file, (await download([file]))[0]);
}

export function existing({ path }: StoredFile, content?: Buffer): Buffer {
    if (!content) {
        throw new StoreError("missing", `${path} is no longer in the store`);
    }
    return content;
}

export async function remove(paths: string[]): Promise<void> {
    if (paths.length > 0) {
        await call("delete", { paths });
    }
}
