// On a busy node, etcd answers a large revision with a timeout, and applies it all the same.
import assert from "assert";

import { Replayer } from "../../../archiver/replay/replayer";

/** Replays revision 2 on an etcd that times out, and that is at `after` then. */
async function replayed(after: number): Promise<number> {
    const revisions = [1, after];
    const etcd = {
        isClosed: true,
        position: async () => ({ revision: revisions.shift() }),
        call: async (method: string) =>
            method === "KV/Txn" ? Promise.reject(new Error("etcdserver: request timed out")) : { leases: [] },
    };
    const replayer = await Replayer.on(etcd as never, async () => true);
    await replayer["apply"](2, [], {});
    return replayer.revision;
}

describe("a replayed revision that times out", () => {
    it("counts only if etcd has applied exactly that one", async () => {
        assert.equal(await replayed(2), 2);
        await assert.rejects(replayed(1), /request timed out/);
        await assert.rejects(replayed(3), /a lease expired/);
    });
});
