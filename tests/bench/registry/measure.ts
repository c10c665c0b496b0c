// One member under the load of main.go, with or without the archiver.
import assert from "node:assert/strict";
import { spawn } from "child_process";
import { createInterface } from "readline";

import type { Pod, Site } from "../../support/archive/archiver";
import { sleep } from "../../support/shell/wait";

const SECONDS = Number(process.env.BENCH_SECONDS ?? 270);

const print = (text: string) => console.log(`      ${text}`);

/** Prints what the registry's client and the member have seen while `during` ran. */
async function withRegistry({ members }: Site, leases: number, during: () => Promise<void>): Promise<void> {
    // As a session of its own, it gets the share of the CPU that a container would.
    const child = spawn(process.env.TEST_REGISTRY!, [`-endpoint=${members.url()}`, `-leases=${leases}`], {
        env: { PASSWORD: members.password },
        detached: true,
        stdio: ["pipe", "pipe", "inherit"],
    });
    const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
    const sample = async () => ({
        time: performance.now() / 1000,
        cpu: await members.metric("process_cpu_seconds_total"),
        renewals: await members.metric("etcd_debugging_lease_renewed_total"),
    });
    try {
        assert.equal((await lines.next()).value, "ready");
        const before = await sample();
        await during();
        const after = await sample();
        child.stdin.end();
        const { lost, failed, slowest } = JSON.parse((await lines.next()).value!);
        const rate = (figure: "cpu" | "renewals") => (after[figure] - before[figure]) / (after.time - before.time);
        print(`${lost} renewed leases were lost, ${failed} requests failed, and the slowest took ${slowest} ms`);
        print(`the member used ${rate("cpu").toFixed(2)} CPUs for ${rate("renewals").toFixed(0)} renewals/s`);
    } finally {
        child.kill();
    }
}

async function followArchiver(archiver: Pod): Promise<void> {
    let lag = 0;
    const verifications = new Set<number>();
    for (const end = performance.now() + SECONDS * 1000; performance.now() < end; await sleep(250)) {
        const { lagSeconds, verified } = await archiver.status();
        lag = Math.max(lag, lagSeconds);
        verifications.add(verified?.time ?? 0);
    }
    const times = [...verifications].filter(Boolean);
    const pauses = times.slice(1).map((time, index) => ((time - times[index]!) / 1000).toFixed(0));
    print(`the lag was at most ${lag.toFixed(1)} s; ${times.length} verifications, ${pauses.join(", ")} s apart`);
    archiver.log.match(/cannot .*|taking a base.*/g)?.forEach(print);
}

export const measureAlone = (site: Site, leases: number) => withRegistry(site, leases, () => sleep(SECONDS * 1000));

/** The archiver takes its base under that load. Afterwards, everything since that base is replayed. */
export async function measureWithArchiver(site: Site, leases: number): Promise<void> {
    await withRegistry(site, leases, async () => {
        const archiver = site.archiver({ VERIFY_SECONDS: "60" });
        await archiver.until("the watch", ({ revision }) => revision);
        await followArchiver(archiver);
        await archiver.terminate();
    });
    await site.members.stop();
    const [{ from, to }] = await site.archiver({}, "").query(["windows"]);
    const began = performance.now();
    const { snapshot, text } = await site.replay(to.name);
    assert.ok(snapshot, text);
    const took = performance.now() - began;
    const speed = ((to.time - from.time) / took).toFixed(1);
    print(`${to.revision - from.revision} revisions and the base took ${(took / 1000).toFixed(1)} s to replay`);
    print(`that is ${speed} times as fast as they were written`);
}
