/** The store's client, for the container without credentials. Every failure of the store is a StoreError. */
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

/** Runs a function of operations.ts in the courier, and returns its results. */
export async function call<N extends Name>(
    operation: N,
    request: RequestOf<N>,
    input?: () => AsyncIterable<Buffer>,
): Promise<ResultOf<N>[]> {
    const socket = await connect(operation === "stop" ? 0 : 10 * MINUTE);
    // The idle timeout is longer than any operation's own timeout.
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
        const results: ResultOf<N>[] = [];
        for await (const result of receiveItems<ResultOf<N>>(receiveMessages(socket))) {
            results.push(result);
        }
        return results;
    } catch (error) {
        throw inputError ?? error;
    } finally {
        socket.destroy();
    }
}

/** Retries for that long, because the courier may still be starting. */
async function connect(milliseconds: number): Promise<net.Socket> {
    for (const timeout = new Timer(milliseconds); ; await sleep(100)) {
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

/** Returns each file's content: empty if the file is unreadable, and undefined if it does not exist. */
export const download = async (files: { path: string }[]): Promise<(Buffer | undefined)[]> =>
    files.length === 0 ? [] : call("get", { paths: files.map(({ path }) => path) });

export const read = async (file: StoredFile): Promise<Buffer> => requireContent(file, (await download([file]))[0]);

export function requireContent({ path }: StoredFile, content?: Buffer): Buffer {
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
