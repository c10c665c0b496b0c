/**
 * An etcd client that behaves like an application: one endpoint, three operations and a short timeout. Like etcd's own
 * client, it logs in again and retries when a member rejects its token. The caller handles all other errors.
 */
import { base64, call, decode, Refusal, type KeyValue } from "../../support/shell/client";
import type { Answer } from "./history";
import type { Login } from "./logins";

/** Shorter than the seven seconds after which etcd itself times a write out. */
const PATIENCE_MS = 5000;

export class Session {
    private token: Promise<string> | undefined;
    private isReplacing = false;

    /**
     * Omit `login` if auth is off. `patience` is the request timeout in milliseconds. `renews` is called once for each
     * operation whose token was rejected.
     */
    constructor(
        private readonly endpoint: () => string | undefined,
        private readonly login?: Login,
        private readonly patience = PATIENCE_MS,
        private readonly renews: () => void = () => undefined,
    ) {}

    /**
     * Logs in if there is no token. This is a separate step so that an operation's recorded time excludes the login.
     */
    async ready(): Promise<void> {
        if (this.login) {
            const token = (this.token ??= this.enter(this.login));
            await token.catch((error: unknown) => {
                this.forget(token);
                throw error;
            });
        }
    }

    private async enter(login: Login): Promise<string> {
        return login(this.url(), this.patience);
    }

    async put(key: string, value: string): Promise<void> {
        await this.ask("kv/put", { key: base64(key), value: base64(value) });
    }

    /** A linearizable read. */
    async get(key: string): Promise<string | null> {
        return valueOf(await this.ask("kv/range", { key: base64(key) }));
    }

    /** Replaces `expect` with `value`. If `expect` is null, the key must be absent. */
    async swap(key: string, expect: string | null, value: string): Promise<Answer> {
        const name = base64(key);
        const condition =
            expect === null
                ? { key: name, target: "CREATE", create_revision: "0" }
                : { key: name, target: "VALUE", value: base64(expect) };
        const answer = await this.ask("kv/txn", {
            compare: [{ ...condition, result: "EQUAL" }],
            success: [{ request_put: { key: name, value: base64(value) } }],
            failure: [{ request_range: { key: name } }],
        });
        if (answer.succeeded) {
            return { swapped: true };
        }
        const [{ response_range: range }] = answer.responses as [{ response_range: Record<string, unknown> }];
        return { swapped: false, found: valueOf(range) };
    }

    private async ask(method: string, body: object): Promise<Record<string, unknown>> {
        const end = performance.now() + this.patience;
        for (let tries = 1; ; tries++) {
            const used = this.token;
            try {
                return await call(this.url(), method, body, await used, this.patience);
            } catch (error) {
                // Any client error may mean that the token has expired or predates an auth change. The exception is
                // 429, a full database: a login after each of those would leave no time for operations.
                if (error instanceof Refusal && error.status < 500 && error.status !== 429) {
                    this.forget(used);
                } else if (error instanceof Error && error.message.startsWith("timed out")) {
                    void this.replaceToken();
                }
                // A member that is starting may hold a request for the whole timeout before it rejects the token.
                if (!this.login || !isRefusedToken(error) || (tries > 1 && performance.now() >= end)) {
                    throw error;
                }
                if (tries === 1) {
                    this.renews();
                }
                await this.ready();
            }
        }
    }

    /**
     * After a recovery, a request with an older token can hang instead of being rejected. The old token stays in use
     * until the login succeeds, so that a member without a quorum still gets operations.
     */
    private async replaceToken(): Promise<void> {
        if (!this.login || this.isReplacing) {
            return;
        }
        this.isReplacing = true;
        const token = await this.enter(this.login).catch(() => undefined);
        this.isReplacing = false;
        if (token !== undefined) {
            this.token = Promise.resolve(token);
        }
    }

    /** Discards the token, unless a concurrent request has already replaced it. */
    private forget(token: Promise<string> | undefined): void {
        if (this.token === token) {
            this.token = undefined;
        }
    }

    private url(): string {
        const url = this.endpoint();
        if (!url) {
            throw new NoEndpoint("there is no endpoint");
        }
        return url;
    }
}

class NoEndpoint extends Error {}

function valueOf(range: Record<string, unknown>): string | null {
    const [pair] = (range.kvs ?? []) as KeyValue[];
    return pair ? decode(pair.value) : null;
}

/**
 * The token has expired, is unknown to a restarted or new member, was signed with a different key, or predates a change
 * to users or passwords. In each case etcd rejects the request before applying it.
 */
const TOKEN = /invalid auth token|revision of auth store is old/;
const isRefusedToken = (error: unknown) => error instanceof Refusal && TOKEN.test(error.reason);

/** Errors that guarantee that etcd did not apply the write and never will. */
const REFUSED = new RegExp(`${TOKEN.source}|user name is empty|rpc not supported for learner`);

/**
 * Whether an error proves that a write did not and will not happen, because it was never sent or was refused. After any
 * other error the outcome is unknown, even after a timeout, a connection reset or "leader changed".
 */
export function provesNothingHappened(error: unknown): boolean {
    if (error instanceof Refusal) {
        return REFUSED.test(error.reason);
    }
    const { code, syscall } = ((error as Error).cause ?? {}) as NodeJS.ErrnoException;
    return error instanceof NoEndpoint || code === "ECONNREFUSED" || syscall === "connect" || syscall === "getaddrinfo";
}
