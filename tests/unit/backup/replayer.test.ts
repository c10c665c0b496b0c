// The replay against an etcd that applies requests in any order, and answers some with a timeout although it applies them.
import assert from "node:assert/strict";

import * as fc from "fast-check";

import { decode, messageType } from "../../../etcd-client/messages";
import { Leases } from "../../../backup-restore/replay/leases";
import { Replayer } from "../../../backup-restore/replay/replayer";
import { Wave } from "../../../backup-restore/replay/transactions";

/* eslint-disable @typescript-eslint/no-explicit-any -- decoded messages */
class Etcd {
    readonly isClosed = true;
    /** The mod revision of each key. */
    readonly keys = new Map<string, number>();
    readonly changes: string[] = [];
    /** If set, it runs in place of a write, which then times out. */
    onTimeout?: (request: object) => unknown;

    position = async () => ({ revision: this.changes.length + 1 });

    async call(_: string, request: object = {}): Promise<object> {
        if (this.onTimeout && "success" in request) {
            this.onTimeout(request);
            throw new Error("etcdserver: request timed out");
        }
        return this.apply(request);
    }

    apply({ compare, success = [] }: any) {
        const succeeded = compare.every(
            (each: any) => (this.keys.get(`${each.key}`) ?? 0) === Number(each.modRevision),
        );
        for (const { put, remove } of succeeded ? success : []) {
            if (put) {
                this.keys.set(`${put.key}`, this.changes.push(`${put.key}`) + 1);
            } else if (this.keys.delete(`${remove.key}`)) {
                this.changes.push(`-${remove.key}`);
            }
        }
        return { succeeded, header: { revision: this.changes.length + 1 } };
    }
}

/** A change is a key, or a key with a minus for its deletion. `send` takes the pipeline's place. */
async function replay(etcd: Etcd, changes: string[], send: (requests: object[]) => unknown[]) {
    const replayer = await Replayer.on(etcd as never, new Leases(new Map()), async () => true);
    const pipeline = {
        callAll: async () => [],
        send: async (_: string, all: Buffer[]) =>
            send(all.map((each) => decode(messageType("KV/Txn", "Request"), each))),
    };
    for (let index = 0; index < changes.length;) {
        const wave = new Wave();
        for (; index < changes.length && wave.accepts(1); index++) {
            const kv = { key: Buffer.from(changes[index]!.replace("-", "")), value: Buffer.of(), lease: "0" };
            wave.add(index + 2, [{ isDelete: changes[index]!.startsWith("-"), kv: kv as never }], {}, 1);
        }
        await replayer["applyAll"](wave.steps, pipeline as never);
    }
    return replayer.revision;
}

describe("a replay", () => {
    it("applies each revision once and in order, whichever requests overtake others", () =>
        fc.assert(
            fc.property(
                fc.array(fc.tuple(fc.constantFrom(..."abcdef"), fc.boolean()), { maxLength: 40, size: "max" }),
                fc.iterator(fc.nat(3), { minLength: Infinity }),
                async (wishes, delays) => {
                    const present = new Set<string>();
                    const changes = wishes.map(([key, deletes]) =>
                        deletes && present.delete(key) ? `-${key}` : (present.add(key), key),
                    );
                    const etcd = new Etcd();
                    await replay(etcd, changes, (requests) => {
                        const order = requests.map((_, index) => [index, index + 2 * delays.next().value!] as const);
                        const responses: unknown[] = [];
                        order
                            .sort((a, b) => a[1] - b[1])
                            .forEach(([index]) => (responses[index] = etcd.apply(requests[index])));
                        return responses;
                    });
                    assert.deepEqual(etcd.changes, changes);
                },
            ),
            { seed: 1, numRuns: 500 },
        ));

    it("counts requests without an answer only if etcd has applied exactly those", async () => {
        const unanswered = (etcd: Etcd, meanwhile: (requests: object[]) => unknown) =>
            replay(etcd, ["a", "b", "c"], (requests) => (meanwhile(requests), requests.map(() => undefined)));
        const slow = new Etcd();
        const deaf = new Etcd();
        const expiring = new Etcd();
        await unanswered(slow, (requests) => requests.slice(0, 2).forEach((each) => slow.apply(each)));
        await unanswered(deaf, () => {});
        assert.deepEqual([slow.changes.join(""), deaf.changes.join("")], ["abc", "abc"]);
        await assert.rejects(
            unanswered(expiring, () => expiring.changes.push("-lock")),
            /a lease expired/,
        );
    });

    it("counts a single request that times out only if etcd has applied exactly that one", async () => {
        const timingOut = async (meanwhile: (etcd: Etcd, request: object) => unknown) => {
            const etcd = new Etcd();
            etcd.onTimeout = (request) => meanwhile(etcd, request);
            return replay(etcd, ["a"], () => []);
        };
        assert.equal(await timingOut((etcd, request) => etcd.apply(request)), 2);
        await assert.rejects(
            timingOut(() => {}),
            /request timed out/,
        );
        await assert.rejects(
            timingOut((etcd) => etcd.changes.push("-lock")),
            /a lease expired/,
        );
        await assert.rejects(
            timingOut((etcd, request) => (etcd.changes.push("-lock"), etcd.apply(request))),
            /a lease expired/,
        );
    });
});
