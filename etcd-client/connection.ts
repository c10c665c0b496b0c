/**
 * A gRPC connection to one etcd. The JSON gateway would cost the members more CPU, and it refuses client certificates that have a
 * common name. Node's own HTTP/2 is enough, because the callers choose members and retry themselves.
 */
import { once } from "events";
import * as http2 from "http2";

import { addPrefix, FrameReader } from "./frames";
import { decode, encode, NUL, messageType, type Method, type Responses } from "./messages";

const CONNECT_TIMEOUT_MS = 2000;
const CALL_TIMEOUT_MS = 10_000;
/** The prefix of a gRPC message: a compression flag, and the message's length. */
export const PREFIX_BYTES = 5;
const WINDOW_BYTES = 1 << 20;
const NEEDS_LOGIN = /invalid auth token|user name is empty|revision of auth store is old/;

export class TooLarge extends Error {}

export interface Stream<M extends Method> extends AsyncIterable<Responses[M]> {
    send(request: object): void;
    /** Half-closes the stream: no more requests follow. */
    end(): void;
    abort(error?: Error): void;
}

export class Connection {
    token = "";

    private constructor(
        readonly url: string,
        private readonly session: http2.ClientHttp2Session,
        private readonly logIn: (connection: Connection) => Promise<string>,
    ) {}

    /** `logIn` returns a token. It is called again whenever etcd rejects the last one. */
    static async open(
        url: string,
        logIn: (connection: Connection) => Promise<string>,
        tls: http2.SecureClientSessionOptions = {},
    ): Promise<Connection> {
        const session = http2.connect(url, { ...tls, settings: { initialWindowSize: WINDOW_BYTES } });
        // A session error needs no handling here, because every open stream reports it too.
        session.on("error", () => {});
        // Close on GOAWAY, or a member that shuts down would wait for the watch to end.
        session.on("goaway", () => session.destroy());
        const connection = new Connection(url, session, logIn);
        try {
            await once(session, "connect", { signal: AbortSignal.timeout(CONNECT_TIMEOUT_MS) });
            session.setLocalWindowSize(2 * WINDOW_BYTES);
            connection.token = await logIn(connection);
        } catch (error) {
            connection.close();
            throw (error as Error).name === "AbortError" ? new Error("the connection timed out") : error;
        }
        return connection;
    }

    get isClosed(): boolean {
        return this.session.destroyed;
    }

    close(): void {
        this.session.destroy();
    }

    [Symbol.dispose](): void {
        this.close();
    }

    async call<M extends Method>(method: M, request: object = {}, timeout = CALL_TIMEOUT_MS): Promise<Responses[M]> {
        try {
            return await this.callOnce(method, request, timeout);
        } catch (error) {
            if (method === "Auth/Authenticate" || !NEEDS_LOGIN.test((error as Error).message)) {
                throw error;
            }
            this.token = await this.logIn(this);
            return this.callOnce(method, request, timeout);
        }
    }

    /** The cluster's ID in hex and its revision, from a read that needs a quorum. */
    async position(timeout?: number): Promise<{ clusterId: string; revision: number }> {
        const { header } = await this.call("KV/Range", { key: NUL, keysOnly: true }, timeout);
        return { clusterId: BigInt(header.clusterId).toString(16), revision: Number(header.revision) };
    }

    async hasCompacted(revision: number): Promise<boolean> {
        return this.call("KV/Range", { key: NUL, revision }).then(
            () => false,
            (error: Error) => /has been compacted/.test(error.message) || Promise.reject(error),
        );
    }

    /** etcd has all events only of the revisions after this one. */
    async fetchCompactRevision(): Promise<number> {
        if (!(await this.hasCompacted(1))) {
            return 0;
        }
        // etcd cancels this watch with the answer, and reads no history for it.
        const watch = this.stream("Watch/Watch");
        const timer = setTimeout(() => watch.abort(new Error(`${this.url} did not answer in time`)), CALL_TIMEOUT_MS);
        try {
            watch.send({ create: { key: NUL, startRevision: 1 } });
            for await (const { compactRevision } of watch) {
                if (compactRevision !== "0") {
                    return Number(compactRevision);
                }
            }
            throw new Error(`${this.url} has ended the watch`);
        } finally {
            clearTimeout(timer);
            watch.abort();
        }
    }

    /** Opens a stream. It ends if the member loses its leader, or announces a message larger than `maxBytes`. */
    stream<M extends Method>(method: M, maxBytes = Infinity): Stream<M> {
        const stream = this.request(method, { hasleader: "true" });
        const reader = new Reader(method, stream);
        // The iterator below throws the stream's error.
        stream.on("error", () => {});
        return {
            send: (request) => void stream.write(encodeFrame(method, request)),
            end: () => void stream.end(),
            abort: (error) => void stream.destroy(error),
            async *[Symbol.asyncIterator]() {
                for await (const chunk of stream) {
                    yield* reader.add(chunk as Buffer);
                    if (reader.frames.needed > maxBytes) {
                        throw new TooLarge();
                    }
                }
                if (reader.failure) {
                    throw reader.failure;
                }
            },
        };
    }

    private callOnce<M extends Method>(method: M, request: object, timeout: number): Promise<Responses[M]> {
        return new Promise((resolve, reject) => {
            const stream = this.request(method);
            const reader = new Reader(method, stream);
            const timer = setTimeout(() => stream.destroy(new Error(`${this.url} did not answer in time`)), timeout);
            stream.on("data", (chunk: Buffer) => reader.add(chunk).forEach(resolve));
            stream.on("error", reject);
            stream.on("close", () => {
                clearTimeout(timer);
                if (reader.failure) {
                    reject(reader.failure);
                }
            });
            stream.end(encodeFrame(method, request));
        });
    }

    private request(method: Method, headers: http2.OutgoingHttpHeaders = {}): http2.ClientHttp2Stream {
        return this.session.request({
            ":method": "POST",
            ":path": `/etcdserverpb.${method}`,
            "content-type": "application/grpc",
            te: "trailers",
            ...(this.token !== "" && method !== "Auth/Authenticate" && { token: this.token }),
            ...headers,
        });
    }
}

const encodeFrame = (method: Method, request: object): Buffer =>
    addPrefix(PREFIX_BYTES, encode(messageType(method, "Request"), request));

/** Splits a response into messages, and records its gRPC status. */
class Reader<M extends Method> {
    readonly frames = new FrameReader(PREFIX_BYTES);
    private status: http2.IncomingHttpHeaders = {};

    constructor(
        private readonly method: M,
        stream: http2.ClientHttp2Stream,
    ) {
        // A response without messages has its status in the headers, not in the trailers.
        stream.on("response", (headers) => (this.status = headers));
        stream.on("trailers", (trailers) => (this.status = trailers));
    }

    get failure(): Error | undefined {
        const { "grpc-status": code, "grpc-message": message = "the connection was closed" } = this.status;
        return code === "0" ? undefined : new Error(decodeURIComponent(String(message)));
    }

    add(chunk: Buffer): Responses[M][] {
        return this.frames.add(chunk).map((bytes) => decode(messageType(this.method, "Response"), bytes));
    }
}
