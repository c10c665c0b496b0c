// The fault matrix's client: which failed writes are known not to have happened, and when it logs in again.
import assert from "node:assert/strict";

import { asApplication, asRoot } from "../../chaos/faults/logins";
import { provesNothingHappened, Session } from "../../chaos/faults/session";
import { answering, gives, says, type Asked, type Reply } from "../../support/shell/etcd-answers";

async function write(url: string | undefined, patience?: number): Promise<unknown> {
    return new Session(() => url, undefined, patience).put("key", "value").then(
        () => assert.fail("the write succeeded"),
        (error: unknown) => error,
    );
}

/** The error of a write to an etcd that sends this reply. */
const failure = (reply: Reply, patience?: number) =>
    answering(
        () => reply,
        (url) => write(url, patience),
    );

/** The error of a write to an etcd that has stopped. */
const gone = async () =>
    write(
        await answering(
            () => gives({}),
            async (url) => url,
        ),
    );

describe("a failed write", () => {
    it("did not happen when no server was reachable", async () => {
        assert.ok(provesNothingHappened(await gone()), "connection refused");
        assert.ok(provesNothingHappened(await write(undefined)), "no endpoint");
        const noAddress = { code: "ENOTFOUND", syscall: "getaddrinfo" };
        assert.ok(provesNothingHappened(new TypeError("fetch failed", { cause: noAddress })), "no address");
    });

    it("did not happen when etcd rejected it before proposing it", async () => {
        for (const message of ["invalid auth token", "user name is empty", "rpc not supported for learner"]) {
            assert.ok(provesNothingHappened(await failure(says(401, `etcdserver: ${message}`))), message);
        }
    });

    it("may have happened when the database was full: the write that raises the alarm is applied", async () => {
        assert.ok(!provesNothingHappened(await failure(says(429, "etcdserver: mvcc: database space exceeded"))));
    });

    it("may have happened after any other error", async () => {
        const texts = ["request timed out", "leader changed", "no leader", "server stopped", "too many requests"];
        for (const message of texts) {
            assert.ok(!provesNothingHappened(await failure(says(503, `etcdserver: ${message}`))), message);
        }
        // This error is about the gateway's connection to etcd, not the client's connection to the gateway.
        const inside = 'transport: Error while dialing: dial tcp 127.0.0.1:2379: connect: connection refused"';
        assert.ok(!provesNothingHappened(await failure(says(503, inside))));
        assert.ok(!provesNothingHappened(await failure((response) => response.destroy())), "reset");
        assert.ok(!provesNothingHappened(await failure((response) => response.end("{"))), "truncated");
    });

    it("may have happened when no answer came in time", async () => {
        assert.ok(!provesNothingHappened(await failure(() => undefined, 100)));
    });
});

describe("a client", () => {
    /** Counts the logins for three writes that are refused with this status. */
    async function logins(status: number): Promise<number> {
        let count = 0;
        const answer = ({ login }: Asked) => {
            count += login ? 1 : 0;
            return login ? gives({ token: "t" }) : says(status, "no");
        };
        await answering(answer, async (url) => {
            const session = new Session(() => url, asRoot(["password"]));
            for (let n = 0; n < 3; n++) {
                await session.ready();
                await assert.rejects(session.put("key", "value"), new RegExp(`${status} no`));
            }
        });
        return count;
    }

    it("logs in again when its token may have caused a refusal, but not when the database is full", async () => {
        assert.equal(await logins(401), 3);
        assert.equal(await logins(429), 1);
        assert.equal(await logins(503), 1);
    });
});

describe("a client whose token is refused", () => {
    /** An etcd that accepts only tokens for which `good` is true. Logins return token1, token2 and so on. */
    function against<T>(good: (token: string) => boolean, work: (url: string) => Promise<T>): Promise<T> {
        let logins = 0;
        return answering(({ login, token }) => {
            if (login) {
                return gives({ token: `token${++logins}` });
            }
            return good(token!) ? gives({}) : says(401, "etcdserver: invalid auth token");
        }, work);
    }

    const client = (url: string, patience?: number) => {
        const refusals = { times: 0 };
        const session = new Session(
            () => url,
            asRoot(["password"]),
            patience,
            () => void refusals.times++,
        );
        return { session, refusals };
    };

    it("logs in and retries until it succeeds, and counts one refusal per operation", async () => {
        await against(
            (token) => token === "token3",
            async (url) => {
                const { session, refusals } = client(url);
                await session.ready();
                await session.put("key", "value");
                assert.equal(refusals.times, 1);
                await session.put("key", "value");
                assert.equal(refusals.times, 1, "a valid token was discarded");
            },
        );
    });

    it("keeps a token that a concurrent operation has just obtained", async () => {
        const tried = new Set<string>();
        await against(
            (token) => tried.add(token) && token !== "token1",
            async (url) => {
                const { session, refusals } = client(url);
                await session.ready();
                await Promise.all(Array.from({ length: 5 }, (_, n) => session.put(`key ${n}`, "value")));
                assert.equal(refusals.times, 5);
                await session.put("key", "value");
                assert.deepEqual([...tried], ["token1", "token2"]);
            },
        );
    });

    it("gives up after its timeout, and the write is known not to have happened", async () => {
        await against(
            () => false,
            async (url) => {
                const { session, refusals } = client(url, 300);
                await session.ready();
                const error = await session.put("key", "value").then(
                    () => assert.fail("the write succeeded"),
                    (reason: unknown) => reason,
                );
                assert.ok(provesNothingHappened(error));
                assert.equal(refusals.times, 1);
            },
        );
    });
});

describe("a client that does not know which password is right", () => {
    /** An etcd whose tokens become invalid when its password changes. `tried` lists the passwords that it received. */
    function changing(work: (url: string, change: (to: string) => void, tried: unknown[]) => Promise<void>) {
        let password = "old";
        const tried: unknown[] = [];
        return answering(
            ({ login, body, token }) => {
                if (!login) {
                    return token === password ? gives({}) : says(400, "etcdserver: revision of auth store is old");
                }
                tried.push(body.password);
                return body.password === password
                    ? gives({ token: password })
                    : says(400, "etcdserver: authentication failed, invalid user ID or password");
            },
            (url) => work(url, (to) => (password = to), tried),
        );
    }

    it("tries the newest password first, then the others, and repeats that when its token is outdated", async () => {
        await changing(async (url, change, tried) => {
            const passwords = ["old"];
            const session = new Session(() => url, asRoot(passwords));
            await session.ready();
            passwords.push("new");
            await session.put("key", "value");
            assert.deepEqual(tried, ["old"], "a valid token is kept");
            change("new");
            await session.put("key", "value");
            const late = new Session(() => url, asRoot(["new", "old"]));
            await late.ready();
            assert.deepEqual(tried, ["old", "new", "old", "new"]);
            change("third");
            await assert.rejects(late.put("key", "value"), /authentication failed/);
        });
    });
});

describe("a client that logs in as an application", () => {
    it("reads its Secret once, and again when the credentials stop working", async () => {
        const users = new Map([["first", "password-1"]]);
        const answer = ({ login, body }: Asked) => {
            const isRight = !login || users.get(String(body.name)) === body.password;
            return isRight ? gives({ token: "t" }) : says(400, "etcdserver: authentication failed, invalid user ID");
        };
        await answering(answer, async (url) => {
            let reads = 0;
            const secrets = [
                { username: "first", password: "password-1" },
                { username: "second", password: "password-2" },
            ];
            const enter = asApplication(async () => secrets[reads++]!);
            await enter(url, 1000);
            await enter(url, 1000);
            assert.equal(reads, 1);
            users.clear();
            users.set("second", "password-2");
            await assert.rejects(enter(url, 1000), /authentication failed/);
            assert.equal(await enter(url, 1000), "t");
            assert.equal(reads, 2);
        });
    });
});
