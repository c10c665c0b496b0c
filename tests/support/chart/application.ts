// An application that writes and holds a lease, and that can be pointed at another endpoint.
import assert from "node:assert/strict";

import { base64, call, login, readPrefix, Writer } from "../shell/client";
import { sleep, waitFor } from "../shell/wait";

export const USER = "orders";
export const PASSWORD = "password-of-orders";
const LOCK = "/orders/lock";

export class Application {
    readonly writer: Writer;
    private isRunning = true;
    private renewals?: Promise<void>;

    constructor(
        public endpoint: string,
        private readonly hasAuth: boolean,
    ) {
        this.writer = new Writer(
            () => [this.endpoint],
            hasAuth ? PASSWORD : undefined,
            `/orders/${Date.now()}/`,
            USER,
            100,
        );
    }

    async logIn(): Promise<string | undefined> {
        return this.hasAuth ? login(this.endpoint, PASSWORD, undefined, USER) : undefined;
    }

    async holdLease(seconds: number): Promise<void> {
        let token = await this.logIn();
        const { ID } = await call(this.endpoint, "lease/grant", { TTL: seconds }, token);
        await call(this.endpoint, "kv/put", { key: base64(LOCK), value: base64("held"), lease: ID }, token);
        const renew = async () => {
            const answer = await call(this.endpoint, "lease/keepalive", { ID }, token).catch(() => undefined);
            token = answer?.result ? token : await this.logIn();
        };
        this.renewals = (async () => {
            for (; this.isRunning; await sleep(2000)) {
                await renew().catch(() => {});
            }
        })();
    }

    /** Waits until writes succeed there, and asserts that the lease and every acknowledged write are there too. */
    async worksAt(endpoint: string): Promise<void> {
        this.endpoint = endpoint;
        const before = new Map(this.writer.acknowledged);
        await waitFor(`writes at ${endpoint}`, async () => this.writer.acknowledged.size > before.size + 5);
        const found = await readPrefix(endpoint, "/orders/", await this.logIn());
        assert.deepEqual(
            [...before].filter(([key, value]) => found.get(key) !== value),
            [],
        );
        assert.equal(found.get(LOCK), "held");
    }

    async stop(): Promise<void> {
        this.isRunning = false;
        await Promise.all([this.writer.stop(), this.renewals]);
    }
}
