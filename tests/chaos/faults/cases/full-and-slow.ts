/** Disks that are full, and disks that are slow. */
import assert from "node:assert/strict";
import * as fs from "fs";

import { fill, volumeOf } from "../../../support/e2e/disks";
import { slowDisk, slowDiskUnavailable } from "../../../support/e2e/limits";
import { etcdOf, seconds } from "../../../support/e2e/processes";
import { login, put } from "../../../support/shell/client";
import { waitFor } from "../../../support/shell/wait";
import type { Case } from "../case";
import { describes, podOf } from "../pods";
import type { World } from "../world";

const follower = async (world: World) => ((await world.view.leader()) + 1) % world.replicas;

/** Writes large values until the member's etcd exits because its disk is full. */
async function exhausted(world: World, ordinal: number): Promise<void> {
    const token = await login(world.view.endpoint, world.view.password);
    let n = 0;
    await waitFor(
        `etcd of ordinal ${ordinal} to exit`,
        async () => {
            // Once the member has restarted it rejects the token, which must not hide the restart.
            await put(world.view.endpoint, `room/${n++}`, "x".repeat(200_000), token).catch(() => undefined);
            return (await podOf(world, ordinal)).restarts > 0;
        },
        { limit: 120 },
    );
}

/** The number of WAL fsyncs of a member so far, and their total duration in seconds. */
async function logWrites(address: string): Promise<[count: number, seconds: number]> {
    const text = await (await fetch(`http://${address}:2381/metrics`)).text();
    const value = (name: string) =>
        Number(new RegExp(`^etcd_disk_wal_fsync_duration_seconds_${name} (.*)$`, "m").exec(text)![1]);
    return [value("count"), value("sum")];
}

/** The mean duration of a WAL fsync, in seconds, while `work` runs. */
async function meanDuring(address: string, work: () => Promise<void>): Promise<number> {
    const [count, sum] = await logWrites(address);
    await work();
    const [count2, sum2] = await logWrites(address);
    return (sum2 - sum) / (count2 - count);
}

async function slowed(world: World, ordinal: number): Promise<void> {
    const { containerId, address, restarts } = await podOf(world, ordinal);
    const usual = await meanDuring(address, () => seconds(5));
    const volume = await volumeOf(world.stack, ordinal);
    const slow = await meanDuring(address, () => slowDisk(etcdOf(containerId), volume, 10, () => seconds(40)));
    assert.ok(slow > 3 * usual, `the mean WAL fsync took ${slow} s, against ${usual} s before`);
    await world.kept();
    assert.equal((await podOf(world, ordinal)).restarts, restarts, "the container was restarted");
}

export const FULL_AND_SLOW: Case[] = [
    {
        id: "17",
        title: "the leader's disk is slow",
        injected: "ten writes a second for 40 s (control group)",
        unavailable: slowDiskUnavailable,
        run: async (world) => slowed(world, await world.view.leader()),
    },
    {
        id: "17b",
        title: "a follower's disk is slow",
        injected: "ten writes a second for 40 s (control group)",
        unavailable: slowDiskUnavailable,
        run: async (world) => slowed(world, await follower(world)),
    },
    {
        id: "18",
        title: "a member's disk fills up, and space is freed later",
        injected: "its volume filled to the last block until etcd exits; then the filler deleted",
        alone: true,
        run: async (world) => {
            const ordinal = await follower(world);
            const ballast = fill(await volumeOf(world.stack, ordinal));
            await exhausted(world, ordinal);
            await describes(world, ordinal, /CRASHED: the volume is full.*raise storageSize/);
            // The member must stay down until space is freed.
            await seconds(20);
            assert.equal((await podOf(world, ordinal)).ready, false);
            fs.rmSync(ballast);
            await world.kept();
        },
    },
];
