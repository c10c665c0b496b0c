// Random histories on real etcd. A replay to a random revision must give exactly what etcd had then.
// ARCHIVE_SEEDS=4,5,6 chooses other seeds.
import assert from "node:assert/strict";
import * as fs from "fs";

import * as fc from "fast-check";

import { Site } from "../support/archive/archiver";
import { VERSIONS, type Members } from "../support/archive/members";
import { sleep, waitFor } from "../support/shell/wait";

const SEEDS = (process.env.ARCHIVE_SEEDS ?? "1,2").split(",").map(Number);
const STEPS = 400;
const TARGETS = 4;
/** The TTL of each. Their IDs need all 64 bits. */
const LEASES: Record<string, number> = { "1": 600, "9007199254740993": 700, "9223372036854775807": 800, "-5": 900 };

const encoded = (bytes: ArrayLike<number>) => Buffer.from(bytes as number[]).toString("base64");
const key = fc.array(fc.constantFrom(0, 1, 47, 128, 255), { minLength: 1, maxLength: 3 }).map(encoded);
const lease = fc.constantFrom(...Object.keys(LEASES));
const put = fc.record({
    key,
    value: fc.uint8Array({ maxLength: 300 }).map(encoded),
    lease: fc.option(lease, { freq: 2, nil: undefined }),
});
const remove = fc.oneof(
    fc.record({ key }),
    fc.record({ key, range_end: key }),
    fc.record({ key, range_end: fc.constant("AA==") }),
);
const { operation } = fc.letrec((tie) => ({
    operation: fc.oneof(
        { maxDepth: 2 },
        { weight: 5, arbitrary: fc.record({ request_put: put }) },
        fc.record({ request_delete_range: remove }),
        fc.record({ request_txn: fc.record({ success: fc.array(tie("operation"), { maxLength: 3 }) }) }),
    ),
}));
const step = fc.oneof(
    { weight: 20, arbitrary: fc.tuple(fc.constant("kv/put"), put) },
    {
        weight: 10,
        arbitrary: fc.tuple(fc.constant("kv/txn"), fc.record({ success: fc.array(operation, { maxLength: 6 }) })),
    },
    { weight: 3, arbitrary: fc.tuple(fc.constant("kv/deleterange"), remove) },
    { weight: 4, arbitrary: lease.map((ID) => ["lease/grant", { ID, TTL: LEASES[ID] }] as const) },
    { weight: 1, arbitrary: lease.map((ID) => ["lease/revoke", { ID }] as const) },
    { weight: 1, arbitrary: fc.nat(20).map((behind) => ["compact", { behind }] as const) },
);

/** Compacted at its revision, as a restored file is. */
async function stateOf(etcd: Members) {
    const revision = await etcd.revision();
    await etcd.call("kv/compaction", { revision, physical: true }).catch(ignoreRefusal);
    const keys = await etcd.dump();
    const leases: Record<string, number> = {};
    for (const ID of new Set(keys.flatMap(({ lease }) => lease ?? []))) {
        leases[ID] = Number((await etcd.call("lease/timetolive", { ID })).grantedTTL);
    }
    return { revision, keys, leases, hash: (await etcd.call("maintenance/hashkv")).hash };
}

/** For its compaction revision, etcd reports a hash from before the compaction, until it restarts. */
async function hashAt(members: Members, revision: number) {
    await members.call("kv/compaction", { revision, physical: true }).catch(ignoreRefusal);
    await members.kill(0, "SIGTERM");
    await members.launch(0);
    return (await waitFor("the hash", () => members.call("maintenance/hashkv", { revision }))).hash;
}

const ignoreRefusal = (error: Error) =>
    assert.match(error.message, /duplicate key|lease not found|lease already exists|compacted/);

describe("a replay gives the keys, revisions, leases and hash that etcd had", () => {
    for (const version of VERSIONS) {
        for (const seed of SEEDS) {
            it(`on etcd ${version} with seed ${seed}`, () =>
                Site.with({ version }, async (site) => {
                    const { members } = site;
                    const archiver = site.archiver({ VERIFY_SECONDS: "5" });
                    await archiver.caughtUp();
                    const seen = async () => {
                        const revision = await members.revision();
                        await archiver.until("the watch", (status) => status.revision === revision);
                        return revision;
                    };
                    const targets = await fc.sample(fc.integer({ min: 10, max: STEPS - 1 }), {
                        seed,
                        numRuns: TARGETS,
                    });
                    const states = [];
                    for (const [index, [method, body]] of (await fc.sample(step, { seed, numRuns: STEPS })).entries()) {
                        const request =
                            method === "compact"
                                ? members.call("kv/compaction", { revision: Math.max(1, (await seen()) - body.behind) })
                                : members.call(method, body);
                        await request.catch(ignoreRefusal);
                        if (targets.includes(index)) {
                            await seen();
                            states.push(await stateOf(members));
                        }
                    }
                    await members.put("expires", "", (await members.call("lease/grant", { TTL: 2 })).ID);
                    await waitFor("the expiry", async () => !("expires" in (await members.values())));
                    assert.equal((await archiver.verified()).gap, undefined);
                    states.push(await stateOf(members));
                    assert.ok(states.some(({ leases }) => Object.keys(leases).length > 0));
                    for (const state of states) {
                        assert.deepEqual(await site.restored(state.revision, stateOf), state);
                    }
                }));
        }
    }
});

describe("every point that is listed restores with the right hash", () => {
    for (const seed of SEEDS) {
        it(`although the archiver is killed, members lag, and files and responses are lost, with seed ${seed}`, () =>
            Site.with({ count: 3 }, async (site) => {
                const { members } = site;
                const settings = { VERIFY_SECONDS: "5", WINDOW_SECONDS: "60" };
                const losses = await fc.sample(fc.noBias(fc.nat(2)), { seed, numRuns: 1000 });
                site.store.loseResponses(() => losses.pop() === 0);
                let archiver = site.archiver(settings);
                await archiver.caughtUp();
                const choices = await fc.sample(fc.noBias(fc.nat()), { seed, numRuns: 100 });
                const choose = <T>(all: T[]) => all[choices.pop()! % all.length];
                const faults = [
                    async () => {
                        archiver.kill();
                        await members.flood(choose([50, 11_000])!);
                        archiver = site.archiver(settings);
                    },
                    async () => {
                        for (const ordinal of members.ordinals) {
                            members.processes[ordinal]!.kill("SIGSTOP");
                            await sleep(4000);
                            await members
                                .call("kv/put", { key: "AQ==" }, members.url((ordinal + 1) % 3))
                                .catch(() => {});
                            await sleep(3000);
                            members.processes[ordinal]!.kill("SIGCONT");
                        }
                        await waitFor("a leader", () => members.put("lagged", ""));
                    },
                    ...[/\.gz$/, /\.db/].map((kind) => async () => {
                        await archiver.caughtUp(300);
                        await waitFor("a file to delete", () => site.files(kind).length > 0, { limit: 120 });
                        fs.rmSync(site.fileOf(choose(site.files(kind))!));
                    }),
                ];
                const steps = (await fc.sample(step, { seed, numRuns: STEPS })).filter(
                    ([method]) => method !== "compact",
                );
                for (const fault of [...faults, choose(faults)!].sort(() => choose([-1, 1])!)) {
                    for (const [method, body] of steps.splice(0, 60)) {
                        await members.call(method, body).catch(ignoreRefusal);
                    }
                    await fault();
                }
                const last = await members.put("last", "");
                const since = Date.now();
                await archiver.until("a round", ({ verified }) => verified && verified.time > since + 15_000, 300);
                await archiver.verified(300);
                const windows = await archiver.query(["windows"]);
                archiver.kill();
                assert.ok(windows.at(-1).to.revision >= last);
                const points = windows.flatMap(({ from, to }) => {
                    const inner = from.revision + (choices.pop()! % Math.min(400, to.revision - from.revision + 1));
                    return [...new Set([from.revision, inner, to.revision])];
                });
                for (const revision of points) {
                    const { keys, hash } = await site.restored(revision, stateOf);
                    assert.deepEqual(keys, await members.dump(revision));
                    assert.equal(hash, await hashAt(members, revision));
                }
            }));
    }
});
