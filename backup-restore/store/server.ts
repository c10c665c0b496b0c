/** Serves operations.ts on the socket. Requests run concurrently, so that a long download delays no upload. */
import * as fs from "fs";
import * as net from "net";

import { Failure, errorMessage } from "../support";
import { OPERATIONS, type Context } from "./operations";
import { receiveItems, receiveMessages, send, courierPath, type Message, type StoreName } from "./wire";

type Operation = (request: never, context: Context) => AsyncIterable<unknown> | Iterable<unknown> | Promise<void>;

/** All that the courier of a source does, whatever its credentials would allow. */
const READ_ONLY = ["list", "listNeighbors", "get", "fetch", "keys", "hold"];

/** `more` has the operations that a higher layer adds. */
export function serveStore(store: StoreName = "own", more: Record<string, Operation> = {}): net.Server {
    // The work directory may hold files from before a container restart.
    fs.rmSync(courierPath(store), { recursive: true, force: true, maxRetries: 3 });
    fs.mkdirSync(courierPath(store), { recursive: true });
    const server = net.createServer(
        (socket) =>
            void serve(
                socket.on("error", () => {}),
                store,
                { ...OPERATIONS, ...more },
            ),
    );
    return server.listen(courierPath(store, "socket"));
}

async function serve(socket: net.Socket, store: StoreName, operations: Record<string, Operation>): Promise<void> {
    const messages = receiveMessages(socket);
    const gone = new AbortController();
    socket.once("close", () => gone.abort());
    let directory: string | undefined;
    let last: Message | undefined;
    try {
        const { operation, request } = (await messages.next()).value as Message & { kind: "request" };
        if (store === "source" && !READ_ONLY.includes(operation)) {
            throw new Failure("refused", `the store of recoverStore is only read, so ${operation} is refused`);
        }
        directory = fs.mkdtempSync(courierPath(store, "request-"));
        const context = { directory, input: receiveItems<Buffer>(messages), signal: gone.signal };
        const results = operations[operation]!(request as never, context);
        for await (const item of results instanceof Promise ? await results.then(() => []) : results) {
            await send(socket, { kind: "item", item });
        }
    } catch (error) {
        const code = error instanceof Failure ? error.code : "internal";
        last = { kind: "error", code, message: errorMessage(error) };
    }
    await send(socket, last ?? { kind: "end" }).catch(() => {});
    socket.destroy();
    if (directory) {
        await fs.promises.rm(directory, { recursive: true, force: true, maxRetries: 3 }).catch(() => {});
    }
}
