/** Serves operations.ts on the socket. Requests run concurrently, so that a long download delays no upload. */
import * as fs from "fs";
import * as net from "net";

import { errorMessage, workPath } from "../support";
import { OPERATIONS } from "./operations";
import type { Context } from "./rclone";
import { receiveItems, receiveMessages, send, socketPath, StoreError, type Message } from "./wire";

type Operation = (request: unknown, context: Context) => AsyncIterable<unknown> | Promise<void>;

export function serveStore(): net.Server {
    // The work directory may hold files from before a container restart.
    fs.rmSync(workPath("courier"), { recursive: true, force: true, maxRetries: 3 });
    fs.mkdirSync(workPath("courier"), { recursive: true });
    return net.createServer((socket) => void serve(socket.on("error", () => {}))).listen(socketPath());
}

async function serve(socket: net.Socket): Promise<void> {
    const messages = receiveMessages(socket);
    const gone = new AbortController();
    socket.once("close", () => gone.abort());
    let directory: string | undefined;
    let last: Message | undefined;
    try {
        const { operation, request } = (await messages.next()).value as Message & { kind: "request" };
        directory = fs.mkdtempSync(workPath("courier", "request-"));
        const context = { directory, input: receiveItems<Buffer>(messages), signal: gone.signal };
        const results = (OPERATIONS[operation as keyof typeof OPERATIONS] as Operation)(request, context);
        for await (const item of results instanceof Promise ? await results.then(() => []) : results) {
            await send(socket, { kind: "item", item });
        }
    } catch (error) {
        const code = error instanceof StoreError ? error.code : "internal";
        last = { kind: "error", code, message: errorMessage(error) };
    }
    await send(socket, last ?? { kind: "end" }).catch(() => {});
    socket.destroy();
    if (directory) {
        await fs.promises.rm(directory, { recursive: true, force: true, maxRetries: 3 }).catch(() => {});
    }
}
