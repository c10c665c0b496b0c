// An API server on loopback that gives the answers a test chooses, and records the requests.
import * as http from "http";
import type { AddressInfo } from "net";
import { text } from "stream/consumers";

import { mockEngine } from "./mocks";

export interface Request {
    /** Method and URL, such as "GET /api/v1/namespaces/apps". */
    line: string;
    body: unknown;
    accept?: string;
}

/** An object with a `code` is sent as a failure Status. */
export type Answer = (request: Request) => object;

export const failure = (code: number, reason: string, message = ""): object => ({
    kind: "Status",
    code,
    reason,
    message,
});

export class ApiServerStub {
    requests: Request[] = [];
    answer: Answer = () => ({});

    private readonly server = http.createServer((request, response) => {
        void text(request).then((body) => {
            const line = `${request.method} ${decodeURIComponent(request.url!)}`;
            const { accept } = request.headers;
            this.requests.push({ line, body: body === "" ? undefined : JSON.parse(body), accept });
            const answer: { code?: number } = this.answer(this.requests.at(-1)!);
            response.writeHead(answer.code ?? 200, { "Content-Type": "application/json" });
            response.end(JSON.stringify(answer));
        });
    });

    start(): Promise<void> {
        // Printed commands name the stack.
        mockEngine();
        return new Promise((resolve) => this.server.listen(0, "127.0.0.1", resolve));
    }

    stop(): void {
        this.server.closeAllConnections();
        this.server.close();
    }

    /** Has the context `stub`, and no current one. The client library accepts HTTP only without TLS verification. */
    get kubeconfig(): string {
        const server = `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
        return JSON.stringify({
            clusters: [{ name: "stub", cluster: { server, "insecure-skip-tls-verify": true } }],
            users: [{ name: "stub", user: {} }],
            contexts: [{ name: "stub", context: { cluster: "stub", user: "stub" } }],
        });
    }
}
