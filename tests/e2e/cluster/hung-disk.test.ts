// A member whose disk hangs lets its clients go. No other member is ever stopped for its disk.
import assert from "node:assert/strict";
import { once } from "events";
import * as http2 from "http2";

import { cli, cliOk, diagnosed, repaired } from "../../support/e2e/cli";
import { freeze, volumeOf } from "../../support/e2e/disks";
import { EtcdView } from "../../support/e2e/etcd";
import { seconds } from "../../support/e2e/processes";
import { EtcdStack } from "../../support/e2e/stack";
import { Writer } from "../../support/shell/client";

const STOPPING = /stopping etcd, so that its clients move/;

describe("a disk that hangs", function () {
    this.bail(true);
    let stack: EtcdStack;
    let view: EtcdView;
    let writer: Writer;

    const logs = (ordinal: number) => stack.kubectl("logs", `${stack.name}-${ordinal}`, "-c", "etcd");

    async function hanging(ordinals: number[], work: () => Promise<unknown>): Promise<void> {
        const volumes = await Promise.all(ordinals.map((ordinal) => volumeOf(stack, ordinal)));
        const thaws = await Promise.all(volumes.map(freeze));
        await work().finally(() => Promise.all(thaws.map((thaw) => thaw())));
    }

    before(async () => {
        stack = await EtcdStack.create({ etcdFlags: { "snapshot-count": "100", "snapshot-catchup-entries": "100" } });
        await stack.upped();
        view = await EtcdView.of(stack);
        writer = view.writer();
    });

    afterEach(() => view.settled(3));

    after(async () => {
        await writer?.stop();
        await stack?.remove();
    });

    it("is not a slow one that receives a snapshot and is defragmented", async () => {
        const leader = await view.leader();
        const ordinal = (leader + 1) % 3;
        const fast = new Writer(() => [view.endpoints[leader]!], view.password, "fast/", "root", 0);
        let isDone = false;
        const work = cliOk(stack, `restart ${ordinal}`)
            .finally(() => fast.stop())
            .then(() => cliOk(stack, `etcdctl --member ${ordinal} -- defrag --command-timeout=5m`))
            .finally(() => (isDone = true));
        while (!isDone) {
            await hanging([ordinal], () => seconds(3));
            await seconds(0.5);
        }
        await work;
        assert.match(await logs(ordinal), /applied snapshot/);
        assert.doesNotMatch(await logs(ordinal), /disk of \S+ hangs/);
    });

    it("stops no member if all disks hang", async () => {
        await hanging([0, 1, 2], async () => {
            await seconds(35);
            assert.match((await cli(stack, "doctor")).stdout, /the disk of \S+ hangs/);
        });
        await seconds(10);
        assert.doesNotMatch((await Promise.all([0, 1, 2].map(logs))).join("\n").replace(/^\{.*\n?/gm, ""), STOPPING);
    });

    for (const role of ["follower", "leader"]) {
        it(`makes a ${role} send its clients away before the liveness probe would, and is named`, async () => {
            const ordinal = ((await view.leader()) + (role === "leader" ? 0 : 1)) % 3;
            const session = http2.connect(view.endpoints[ordinal]!, { rejectUnauthorized: false });
            await once(session, "remoteSettings");
            const sentAway = once(session, "goaway", { signal: AbortSignal.timeout(55_000) });
            await hanging([ordinal], async () => {
                await sentAway;
                assert.match(await logs(ordinal), STOPPING);
                assert.match((await diagnosed(stack, "disk-hung")).next, new RegExp(`member replace ${ordinal} `));
                // The follower returns by itself.
                await (role === "leader" && repaired(stack, "disk-hung"));
            });
        });
    }

    it("is replaced although its pod was still Ready, and then cannot stop", async function () {
        // The pod's grace period is three minutes.
        this.timeout(480_000);
        const ordinal = ((await view.leader()) + 1) % 3;
        await hanging([ordinal], () => cliOk(stack, `member replace ${ordinal}`, `${stack.name}\n`));
    });

    it("has lost no acknowledged write", async () => {
        await writer.stop();
        assert.deepEqual(await writer.lost(view.endpoint), []);
    });
});
