// A long-running service that holds a lease, writes and watches. Expects the client Secret mounted at /etcd.
// Needs the npm package etcd3. Pin it to 1.1.2, because the login workarounds use its private `pool.authenticator`.
const { on } = require("events");
const fs = require("fs");
const { setTimeout: sleep } = require("timers/promises");
const { Etcd3, GRPCDeadlineExceededError, isRecoverableError } = require("etcd3");

const { ETCD_SECRET = "/etcd", PREFIX = "/orders/", PAUSE_MS = "200" } = process.env;
const WORKAROUNDS = process.env.WORKAROUNDS !== "off";
const [ALIVE, LATEST] = [`${PREFIX}alive`, `${PREFIX}latest`];
const within = (ms) => ({ deadline: Date.now() + ms });

/** The Secret in use, its client, and the AbortController that ends the client's watches. */
let current;

function report(error) {
    console.log(`error ${(error.errors?.[0] ?? error).message.replace(/\s+/g, " ")}`);
}

function lost(reason) {
    console.log(`lost ${reason}`);
    process.exit(1);
}

function readSecret() {
    // Resolve the kubelet's symlink once, so that all files come from the same version of the Secret.
    const data = `${ETCD_SECRET}/..data`;
    const directory = fs.existsSync(data) ? fs.realpathSync(data) : ETCD_SECRET;
    const names = ["endpoints", "username", "password", "ca.crt", "tls.crt", "tls.key"];
    const present = names.filter((name) => fs.existsSync(`${directory}/${name}`));
    return Object.fromEntries(present.map((name) => [name, fs.readFileSync(`${directory}/${name}`, "utf8")]));
}

// Workaround: the default circuit breaker can hang a call for ever, without an error. When its trial call gets "invalid
// auth token", the library's retry waits for that same trial call. Skip only the member that failed last instead.
function skipFailedMember() {
    let failed = {};
    return (host) => ({
        async execute(call) {
            if (host === failed.host && Date.now() < failed.until) throw new Error(`${host} failed recently`);
            try {
                return await call();
            } catch (error) {
                if (isRecoverableError(error)) failed = { host, until: Date.now() + 10_000 };
                throw error;
            }
        },
    });
}

// Workaround: the library always logs in at the first member, so all calls stall while that member is silent. With auth
// turned off, they all fail with "authentication is not enabled". Log in at the member that answers first.
async function logIn(hosts, credentials, { username, password }) {
    const members = hosts.map((host) => new Etcd3({ hosts: host, credentials }));
    const answering = (member) =>
        member.kv.range({ key: Buffer.from(ALIVE) }, within(5000)).then(
            () => member,
            (error) => (isRecoverableError(error) ? Promise.reject(error) : member),
        );
    try {
        const member = await Promise.any(members.map(answering));
        return (await member.auth.authenticate({ name: username, password }, within(10_000))).token;
    } catch (error) {
        // etcd ignores this token until auth is turned on, and then rejects it, which causes a login.
        if (error.message.includes("authentication is not enabled")) return "none";
        throw error;
    } finally {
        members.forEach((member) => member.close());
    }
}

async function connectIfChanged() {
    const secret = readSecret();
    if (JSON.stringify(secret) === JSON.stringify(current?.secret)) return;
    const { username, password } = secret;
    const hosts = secret.endpoints.split(",");
    const [rootCertificate, certChain, privateKey] = ["ca.crt", "tls.crt", "tls.key"].map((name) =>
        Buffer.from(secret[name]),
    );
    const credentials = { rootCertificate, certChain, privateKey };
    const client = new Etcd3({
        hosts,
        credentials,
        auth: password ? { username, password, callOptions: () => within(10_000) } : undefined,
        // After a timeout the library retries on another member. Pings end a watch on a silent member.
        defaultCallOptions: ({ isStream }) => (isStream ? {} : within(1000)),
        grpcOptions: { "grpc.keepalive_time_ms": 10_000, "grpc.keepalive_timeout_ms": 5000 },
        faultHandling: WORKAROUNDS
            ? { host: hosts.length > 1 ? skipFailedMember() : () => ({ execute: (call) => call() }) }
            : {},
    });
    if (WORKAROUNDS) client.pool.authenticator.getCredentialsFromHost = () => logIn(hosts, credentials, secret);
    try {
        await client.get(ALIVE);
    } catch (error) {
        client.close();
        throw error;
    }
    const old = current;
    current = { secret, client, closing: new AbortController() };
    console.log(`login ${username}`);
    old?.closing.abort();
    old?.client.close();
}

async function retry(action) {
    for (let attempt = 1; ; attempt++) {
        const { client, closing } = current ?? {};
        try {
            return await action(client, closing?.signal);
        } catch (error) {
            report(error);
            // Workaround: the library logs in again only after "invalid auth token", and never for a stream. It keeps a
            // token that gets "revision of auth store is old" (any user changed) or DEADLINE_EXCEEDED (after a
            // restore).
            const isRejected = /invalid auth token|revision of auth store is old/.test(error.message);
            if (WORKAROUNDS && (isRejected || error instanceof GRPCDeadlineExceededError)) {
                client?.pool.authenticator.invalidateMetadata();
            }
            await sleep(Math.min(50 * attempt, 1000));
        }
    }
}

/** Sends one request on a new stream, which carries the current token, and yields the responses. */
async function* exchange(stream, request, signal) {
    // Without end(), the library treats the cancellation as a failure of the member.
    const close = () => stream.end().cancel();
    const unanswered = setTimeout(() => stream.cancel(), 3000);
    signal.addEventListener("abort", close);
    try {
        signal.throwIfAborted();
        stream.write(request);
        for await (const response of stream) {
            clearTimeout(unanswered);
            yield response;
        }
        throw new Error("the stream ended");
    } finally {
        clearTimeout(unanswered);
        signal.removeEventListener("abort", close);
        close();
    }
}

async function keepAlive(ID) {
    for (; ; await sleep(5000)) {
        await retry(async (client, signal) => {
            for await (const { TTL } of exchange(await client.leaseClient.leaseKeepAlive(), { ID }, signal)) {
                return Number(TTL) > 0 || lost("the lease expired or was revoked");
            }
        });
    }
}

async function holdLease(client, signal) {
    // Workaround: client.lease() retries its keep-alive with a token that gets "invalid auth token" or "revision of
    // auth store is old", until "We lost connection to etcd and our lease has expired".
    if (WORKAROUNDS) {
        const { ID } = await client.leaseClient.leaseGrant({ TTL: 30 });
        void keepAlive(ID);
        return ID;
    }
    const lease = client.lease(30);
    const ID = await lease.grant();
    lease.on("lost", (error) => lost(error.message));
    // A Lease object cannot move to another client.
    signal.addEventListener("abort", () => {
        lease.release();
        void keepAlive(ID);
    });
    return ID;
}

/** Yields each new version of LATEST from `position.next` on (0: from now), and advances the position. */
async function* watch(client, position, signal) {
    // Workaround: client.watch() shares one stream, which keeps its first token. After "Watcher canceled: ... invalid
    // auth token", all later watches hang. It also skips events if the stream breaks while it catches up.
    if (WORKAROUNDS) {
        const request = { create_request: { key: Buffer.from(LATEST), start_revision: position.next } };
        for await (const response of exchange(await client.watchClient.watch(), request, signal)) {
            // Compacted events are gone. An application that caches keys must read them again here.
            if (Number(response.compact_revision) > 0) position.next = Number(response.compact_revision);
            if (response.canceled) throw new Error(response.cancel_reason || "the watch's revision was compacted");
            for (const { kv } of response.events) {
                position.next = Number(kv.mod_revision) + 1;
                yield kv;
            }
        }
        return;
    }
    const watcher = client.watch().key(LATEST).startRevision(position.next).watcher();
    watcher.on("error", () => {}); // An error after the loop must not end the process.
    try {
        for await (const [kv] of on(watcher, "put", { signal })) {
            position.next = Number(kv.mod_revision) + 1;
            yield kv;
        }
    } finally {
        watcher.cancel().catch(report);
    }
}

async function watchOnce(client) {
    const signal = AbortSignal.timeout(5000 + Number(PAUSE_MS));
    for await (const _ of watch(client, { next: 0 }, signal)) return console.log("watched");
}

async function followSecret() {
    for (;;) await sleep(2000).then(connectIfChanged).catch(report);
}

async function main() {
    await retry(connectIfChanged);
    void followSecret();
    const lease = await retry(holdLease);
    // The comparison keeps a retry from writing the key twice.
    const { header } = await retry((client) =>
        client.if(ALIVE, "Value", "==", lease).else(client.put(ALIVE).value(lease).lease(lease)).commit(),
    );
    console.log(`lease ${lease}`);

    const position = { next: Number(header.revision) + 1 };
    void retry(async (client, signal) => {
        for await (const kv of watch(client, position, signal)) console.log(`saw ${kv.value}`);
    });

    let newWatch;
    for (let number = 1; ; number++) {
        await retry((client) => client.put(LATEST).value(number).exec());
        console.log(`wrote ${number}`);
        if (number % 25 === 0) newWatch ??= retry(watchOnce).then(() => (newWatch = undefined));
        await sleep(Number(PAUSE_MS));
    }
}

void main();
