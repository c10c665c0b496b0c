// The archiver's watch on a member that lags behind the quorum, but keeps delivering.
import assert from "node:assert/strict";
import { PassThrough } from "stream";

import { storedEvent } from "../../../etcd-client/messages";
import { TooFarBehind, Watch } from "../../../backup-restore/record/watch";

/** Watches a member that is at revision 50. Returns the times at which the watch claimed to be current, and how it ended. */
async function watched(position: () => Promise<object>) {
    const stream = new PassThrough({ objectMode: true });
    const send = () =>
        stream.write({ header: { revision: "50" }, events: [storedEvent(Buffer.from([10, 1, 97]), 50)] });
    const etcd = {
        position,
        stream: () => Object.assign(stream, { send, abort: (error?: Error) => stream.destroy(error) }),
    };
    const claims: number[] = [];
    const watch = new Watch(etcd as never, 49, { onCurrent: (time) => claims.push(time), maxBacklog: () => 1000 });
    setTimeout(() => stream.end(), 200);
    const all = async () => {
        for await (const { revision } of watch.changes(1)) {
            assert.equal(revision, 50);
        }
    };
    const error = await all().catch((error: Error) => error);
    return { claims: claims.length, error };
}

describe("the archiver's watch", () => {
    it("is current only once it has the quorum's revision", async () => {
        assert.equal((await watched(async () => ({ revision: 50 }))).claims, 1);
        assert.equal((await watched(async () => ({ revision: 60 }))).claims, 0);
    });

    it("leaves a member that is far behind, or that cannot catch up with the quorum in time", async () => {
        assert.deepEqual(await watched(async () => ({ revision: 1e6 })), { claims: 0, error: new TooFarBehind() });
        const error = new Error("it did not answer in time");
        assert.deepEqual(await watched(() => Promise.reject(error)), { claims: 0, error });
    });
});
