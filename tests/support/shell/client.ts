// An etcd client that uses the JSON gateway. It can log in, read and write, and write continuously while the cluster
// changes, recording which writes were acknowledged.
import { request } from "undici";

import { sleep } from "./wait";

export const base64 = (text: string) => Buffer.from(text).toString("base64");
export const decode = (text: string) => Buffer.from(text, "base64").toString();

export interface KeyValue {
    key: string;
    value: string;
}

/** etcd answered with an error. */
export class Refusal extends Error {
    constructor(
        method: string,
        readonly status: number,
        readonly reason: string,
    ) {
        super(`${method}: ${status} ${reason}`);
    }
}

export async function call(
    url: string,
    method: string,
    body: object,
    token?: string,
    limit = 8000,
): Promise<Record<string, unknown>> {
    const send = () => post(`${url}/v3/${method}`, token ? { authorization: token } : {}, body, limit);
    const first = await send();
    // A member that lags knows a simple token a moment later than the member that issued it.
    const { status, text } = first.status === 401 ? await sleep(200).then(send) : first;
    const answer = JSON.parse(text) as Record<string, unknown>;
    if (status !== 200) {
        throw new Refusal(method, status, String(answer.message ?? answer.error));
    }
    return answer;
}

/**
 * Avoids `fetch`, which uses more CPU per request than etcd does. Rejects with a timeout, or with the connection error
 * as the cause.
 */
function post(url: string, headers: Record<string, string>, body: object, limit: number) {
    return new Promise<{ status: number; text: string }>((resolve, reject) => {
        const abort = new AbortController();
        // A request that is still connecting ignores the abort signal.
        const timer = setTimeout(() => {
            reject(new Error(`timed out after ${limit} ms`));
            abort.abort();
        }, limit);
        request(url, { method: "POST", headers, body: JSON.stringify(body), signal: abort.signal })
            .then(async (answer) => resolve({ status: answer.statusCode, text: await answer.body.text() }))
            .catch((cause: Error) => reject(new Error(`no answer: ${cause.message}`, { cause })))
            .finally(() => clearTimeout(timer));
    });
}

export async function login(url: string, password: string, limit?: number, name = "root"): Promise<string> {
    const answer = await call(url, "auth/authenticate", { name, password }, undefined, limit);
    return String(answer.token);
}

/** Stops or resumes client writes, as a rollback does. */
export async function setRollbackAlarm(
    url: string,
    password: string,
    action: "ACTIVATE" | "DEACTIVATE",
): Promise<void> {
    await call(url, "maintenance/alarm", { action, memberID: 1, alarm: "NOSPACE" }, await login(url, password));
}

export async function put(url: string, key: string, value: string, token?: string): Promise<void> {
    await call(url, "kv/put", { key: base64(key), value: base64(value) }, token);
}

/** Every key with that prefix, read linearizably. */
export async function readPrefix(url: string, prefix: string, token?: string): Promise<Map<string, string>> {
    const end = prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1);
    // A load test may have written many keys.
    const answer = await call(url, "kv/range", { key: base64(prefix), range_end: base64(end) }, token, 60_000);
    const pairs = (answer.kvs ?? []) as KeyValue[];
    return new Map(pairs.map((pair) => [decode(pair.key), decode(pair.value)]));
}

/** The longest time in milliseconds without an acknowledged write. */
export class Gap {
    longest = 0;
    private last = performance.now();

    /** Call after each acknowledged write, and when the measurement ends. */
    mark(): void {
        const now = performance.now();
        this.longest = Math.max(this.longest, now - this.last);
        this.last = now;
    }
}

/** Writes unique keys in sequence to any endpoint that accepts them, until stopped. */
export class Writer {
    readonly acknowledged = new Map<string, string>();
    private readonly gap = new Gap();
    private running = true;
    private readonly loop: Promise<void>;
    private token: string | undefined;

    constructor(
        private readonly endpoints: () => string[],
        /** Undefined when auth is disabled. */
        private readonly password: string | undefined,
        private readonly prefix = "writer/",
        private readonly user = "root",
        /** Milliseconds after each write. */
        private readonly pause = 5,
    ) {
        this.loop = this.run();
    }

    get longestGap(): number {
        return this.gap.longest;
    }

    async stop(): Promise<void> {
        this.running = false;
        await this.loop;
        this.gap.mark();
    }

    /** The acknowledged writes that the cluster does not hold. Pass `password` if it was rotated. */
    async lost(url: string, password = this.password): Promise<string[]> {
        const found = await readPrefix(url, this.prefix, await this.login(url, password));
        return [...this.acknowledged].filter(([key, value]) => found.get(key) !== value).map(([key]) => key);
    }

    private async login(url: string, password = this.password): Promise<string | undefined> {
        return password === undefined ? undefined : login(url, password, undefined, this.user);
    }

    private async run(): Promise<void> {
        for (let i = 0; this.running; i++) {
            const endpoints = this.endpoints();
            const url = endpoints[i % Math.max(1, endpoints.length)];
            const key = `${this.prefix}${i}`;
            try {
                if (!url) {
                    throw new Error("no endpoint");
                }
                this.token ??= await this.login(url);
                await put(url, key, `value ${i}`, this.token);
                this.acknowledged.set(key, `value ${i}`);
                this.gap.mark();
                await sleep(this.pause);
            } catch {
                // The outcome is unknown, so the write does not count as acknowledged. An auth change may have
                // invalidated the token.
                this.token = undefined;
                await sleep(4 * this.pause);
            }
        }
    }
}
