/** A request to a fake etcd HTTP gateway on loopback. Client tests use the gateway to script etcd's responses. */
import * as http from "http";
import type { AddressInfo } from "net";

export interface Asked {
    /** Whether this is a login request, which has no token yet. */
    login: boolean;
    body: Record<string, unknown>;
    token?: string;
}

export type Reply = (response: http.ServerResponse) => void;

/** An error response in the gateway's format. */
export const says =
    (status: number, message: string): Reply =>
    (response) =>
        response.writeHead(status).end(JSON.stringify({ code: 0, message, error: message }));

export const gives =
    (value: object): Reply =>
    (response) =>
        response.end(JSON.stringify(value));

/** Runs `work` with the server's URL, then stops the server and closes any open connections. */
export async function answering<T>(answer: (asked: Asked) => Reply, work: (url: string) => Promise<T>): Promise<T> {
    const server = http.createServer((request, response) => {
        let text = "";
        request
            .on("data", (part: Buffer) => (text += part.toString()))
            .on("end", () => {
                const body = JSON.parse(text) as Record<string, unknown>;
                const login = request.url === "/v3/auth/authenticate";
                answer({ login, body, token: request.headers.authorization })(response);
            });
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    try {
        return await work(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
    } finally {
        await new Promise((resolve) => server.close(resolve).closeAllConnections());
    }
}
