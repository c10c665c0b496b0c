/** The messages on the Unix socket between the two containers. Each request has a connection of its own. */
import type { Socket } from "net";
import * as v8 from "v8";

import { addPrefix, FrameReader } from "../../etcd-client/frames";
import { Failure, workPath } from "../support";

/** The stack's own store, or the one of `recoverStore`. Each has a courier. */
export type StoreName = "own" | "source";

export const courierPath = (store: StoreName, name = ""): string =>
    workPath(store === "own" ? "courier" : "courier-source", name);

/** The client sends a request, its input as items, and the end. The server answers with items, and then the end or an error. */
export type Message =
    | { kind: "request"; operation: string; request: unknown }
    | { kind: "item"; item: unknown }
    | { kind: "error"; code: string; message: string }
    | { kind: "end" };

const LENGTH_BYTES = 4;

/** Resolves once the socket has taken the message, so a slow reader slows the writer. */
export function send(socket: Socket, message: Message): Promise<void> {
    const frame = addPrefix(LENGTH_BYTES, v8.serialize(message));
    return new Promise((resolve, reject) => socket.write(frame, (error) => (error ? reject(error) : resolve())));
}

export async function* receiveMessages(socket: Socket): AsyncGenerator<Message> {
    const frames = new FrameReader(LENGTH_BYTES);
    for await (const chunk of socket as AsyncIterable<Buffer>) {
        for (const bytes of frames.add(chunk)) {
            yield v8.deserialize(bytes) as Message;
        }
    }
}

/** Yields the items up to the `end` message, and throws if that never comes. The socket stays open. */
export async function* receiveItems<T>(messages: AsyncIterator<Message>): AsyncGenerator<T> {
    for (;;) {
        const message = (await messages.next().catch(() => undefined))?.value as Message | undefined;
        if (message?.kind === "item") {
            yield message.item as T;
        } else if (message?.kind === "end") {
            return;
        } else {
            throw message?.kind === "error"
                ? new Failure(message.code, message.message)
                : new Failure("unavailable", "the connection to the store's container ended early");
        }
    }
}
