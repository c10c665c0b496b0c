/**
 * Sends many small requests to the temporary etcd in one write. Node's HTTP/2 client needs twice as much CPU for a request as etcd
 * needs to apply it, so this writes the few frames itself (RFC 9113). It does not decode headers, and so learns no error's text.
 */
import * as net from "net";

import { PREFIX_BYTES, type Connection } from "../../etcd-client/connection";
import { decode, encode, messageType, type Method, type Responses } from "../../etcd-client/messages";
import { ignoring, MINUTE } from "../support";

const PREFACE = Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
const DATA = 0;
const HEADERS = 1;
const RESET = 3;
const SETTINGS = 4;
const PING = 6;
const WINDOW_UPDATE = 8;
const END_STREAM = 1;
const ACK = 1;
const END_HEADERS = 4;
const FRAME_HEADER = 9;

/** A request must fit into one frame. */
export const MAX_REQUEST_BYTES = 16_384 - PREFIX_BYTES;

const IN_FLIGHT = 256;
/** The setting INITIAL_WINDOW_SIZE at its maximum. The list of a lease's keys can be long. */
const ANY_RESPONSE_SIZE = Buffer.from("00047fffffff", "hex");

export class Pipeline {
    private readonly socket: net.Socket;
    private readonly waiting = new Map<number, { chunks: Buffer[]; resolve: (response?: Buffer) => void }>();
    private nextStream = 1;
    /** The connection's flow-control window: how many bytes etcd accepts now. */
    private window = 65_535;
    private unread: Buffer = Buffer.alloc(0);

    constructor(private readonly etcd: Connection) {
        const { hostname, port } = new URL(etcd.url);
        this.socket = net.connect({ host: hostname, port: Number(port), noDelay: true });
        this.socket.on("data", (chunk: Buffer) => this.receive(chunk));
        this.socket.on("error", () => {}).on("close", () => this.waiting.forEach(({ resolve }) => resolve()));
        this.socket.setTimeout(MINUTE, () => {
            if (this.waiting.size > 0) {
                this.close();
            }
        });
        this.socket.write(Buffer.concat([PREFACE, ...frame(SETTINGS, 0, 0, ANY_RESPONSE_SIZE)]));
    }

    close(): void {
        this.socket.destroy();
    }

    /**
     * Sends requests whose order does not matter. A failed request is repeated over the ordinary connection, which reveals the
     * error. The first attempt may have been applied, so an error that matches `harmless` gives an undefined response.
     */
    async callAll<M extends Method>(
        method: M,
        requests: object[],
        harmless?: RegExp,
    ): Promise<(Responses[M] | undefined)[]> {
        const responses: (Responses[M] | undefined)[] = [];
        const callNext = () => this.etcd.call(method, requests[responses.length], MINUTE).catch(ignoring(harmless));
        while (responses.length < requests.length) {
            const next = requests.slice(responses.length, responses.length + IN_FLIGHT);
            const encoded = next.map((request) => encode(messageType(method, "Request"), request));
            const sent = await this.send(method, encoded);
            for (const response of sent.length > 0 ? sent : [undefined]) {
                responses.push(response ?? (await callNext()));
            }
        }
        return responses;
    }

    /** Sends as many encoded requests as the flow-control window allows, possibly none. A failed request's response is undefined. */
    async send<M extends Method>(method: M, requests: Buffer[]): Promise<(Responses[M] | undefined)[]> {
        const headers = encodeHeaders(this.etcd, method);
        const frames: Buffer[] = [];
        const responses: Promise<Buffer | undefined>[] = [];
        for (const request of requests) {
            if (this.socket.destroyed || PREFIX_BYTES + request.length > this.window) {
                break;
            }
            const stream = this.nextStream;
            this.nextStream += 2;
            this.window -= PREFIX_BYTES + request.length;
            frames.push(...frame(HEADERS, END_HEADERS, stream, headers));
            frames.push(...frame(DATA, END_STREAM, stream, Buffer.of(0), uint32(request.length), request));
            responses.push(new Promise((resolve) => this.waiting.set(stream, { chunks: [], resolve })));
        }
        this.socket.write(Buffer.concat(frames));
        const type = messageType(method, "Response");
        return (await Promise.all(responses)).map((bytes) => bytes && decode<Responses[M]>(type, bytes));
    }

    private receive(chunk: Buffer): void {
        let rest = Buffer.concat([this.unread, chunk]);
        let received = 0;
        while (rest.length >= FRAME_HEADER && rest.length >= FRAME_HEADER + rest.readUIntBE(0, 3)) {
            const type = rest[3]!;
            const flags = rest[4]!;
            const stream = rest.readUInt32BE(5);
            const payload = rest.subarray(FRAME_HEADER, FRAME_HEADER + rest.readUIntBE(0, 3));
            rest = rest.subarray(FRAME_HEADER + payload.length);
            const call = this.waiting.get(stream);
            if (type === DATA) {
                received += payload.length;
                call?.chunks.push(payload);
            } else if (type === RESET || (type === HEADERS && flags & END_STREAM)) {
                // etcd answers an error with headers alone.
                const isAnswered = type === HEADERS && call !== undefined && call.chunks.length > 0;
                call?.resolve(isAnswered ? Buffer.concat(call.chunks).subarray(PREFIX_BYTES) : undefined);
                this.waiting.delete(stream);
            } else if ((type === SETTINGS || type === PING) && !(flags & ACK)) {
                this.socket.write(Buffer.concat(frame(type, ACK, 0, ...(type === PING ? [payload] : []))));
            } else if (type === WINDOW_UPDATE && stream === 0) {
                this.window += payload.readUInt32BE();
            }
        }
        this.unread = rest;
        if (received > 0) {
            this.socket.write(Buffer.concat(frame(WINDOW_UPDATE, 0, 0, uint32(received))));
        }
    }
}

function encodeHeaders({ url, token }: Connection, method: Method): Buffer {
    const headers = Object.entries({
        ":method": "POST",
        ":scheme": "http",
        ":authority": new URL(url).host,
        ":path": `/etcdserverpb.${method}`,
        "content-type": "application/grpc",
        te: "trailers",
        token,
    });
    return Buffer.concat(headers.flatMap(([name, value]) => [Buffer.of(0), literal(name), literal(value)]));
}

function frame(type: number, flags: number, stream: number, ...payload: Buffer[]): Buffer[] {
    const header = Buffer.allocUnsafe(FRAME_HEADER);
    const payloadBytes = payload.reduce((sum, { length }) => sum + length, 0);
    header.writeUIntBE(payloadBytes, 0, 3);
    header[3] = type;
    header[4] = flags;
    header.writeUInt32BE(stream, 5);
    return [header, ...payload];
}

function uint32(value: number): Buffer {
    const bytes = Buffer.allocUnsafe(4);
    bytes.writeUInt32BE(value);
    return bytes;
}

/** Encodes a string of up to 16,510 bytes in HPACK (RFC 7541), without compression. */
function literal(text: string): Buffer {
    const rest = text.length - 127;
    const length = rest < 0 ? [text.length] : rest < 128 ? [127, rest] : [127, 128 | (rest % 128), rest >> 7];
    return Buffer.concat([Buffer.from(length), Buffer.from(text)]);
}
