// A command that may have lost the lock starts no further disruption.
import assert from "node:assert/strict";
import { AsyncResource } from "async_hooks";
import { mock } from "node:test";

import { Cluster } from "../../../cli/cluster/cluster";
import type { Kubectl, Outcome } from "../../../cli/cluster/kubectl";
import { disrupt } from "../../../cli/cluster/lock";

describe("a disruption under the lock", () => {
    let lock: string;
    let version: number;
    let refusesWrites: boolean;
    let disruptions: string[];
    let clocks: { monotonic: number; wall: number };
    let renewalTimer: () => void;

    async function run([verb, kind, ...rest]: string[]): Promise<Outcome> {
        const metadata = { name: "db-formation", resourceVersion: String(version) };
        const state = { kind: "ConfigMap", metadata, data: { lock } };
        if (verb === "get") {
            return { status: 0, stdout: JSON.stringify(kind === "configmap" ? state : { items: [state] }), stderr: "" };
        }
        if (verb !== "patch") {
            disruptions.push(verb!);
        } else if (refusesWrites) {
            return { status: 1, stdout: "", stderr: "no answer in time" };
        } else {
            lock = JSON.parse(rest.at(-1)!.replace("--patch=", "")).data.lock;
            version++;
        }
        return { status: 0, stdout: "", stderr: "" };
    }

    const cluster = new Cluster("db", "infra", { run } as Kubectl);
    const chart = new Cluster("chart", "old", { run } as Kubectl);
    const evict = (): Promise<unknown> => cluster.evict({ metadata: { name: "db-0" } });

    async function passSeconds(seconds: number): Promise<void> {
        for (let passed = 0; passed < seconds; passed += 10) {
            clocks.monotonic += 10_000;
            clocks.wall += 10_000;
            renewalTimer();
            await new Promise(setImmediate);
        }
    }

    const disruptAfter = (event: () => Promise<void> | void, action = evict): Promise<unknown> =>
        disrupt(cluster, "test", () => async () => {
            await event();
            return action();
        });

    beforeEach(() => {
        lock = "1";
        version = 2;
        refusesWrites = false;
        disruptions = [];
        clocks = { monotonic: 0, wall: 0 };
        mock.method(performance, "now", () => clocks.monotonic);
        mock.method(Date, "now", () => clocks.wall);
        // Like a real timer, it runs in the context that has created it.
        mock.method(
            globalThis,
            "setInterval",
            (callback: () => void) => void (renewalTimer = AsyncResource.bind(callback)),
        );
    });

    afterEach(() => mock.restoreAll());

    it("continues for as long as the lock is renewed, and releases it", async () => {
        await disruptAfter(() => passSeconds(600));
        assert.deepEqual(disruptions, ["create"]);
        assert.match(lock, /^\d+$/);
    });

    for (const [name, action] of Object.entries({
        "an eviction": evict,
        "a deletion": () => cluster.remove("pods", { metadata: { name: "db-0" } }),
        etcdctl: () => cluster.etcdctl("db-0", ["member", "remove", "a1"]),
        "a change to the old cluster of a migration": () => chart.kubectl.run(["scale", "statefulset", "chart"]),
    })) {
        it(`does not start ${name} after a takeover`, async () => {
            const takeOver = (): Promise<void> => {
                lock = "9 pod db-rollout";
                return passSeconds(10);
            };
            await assert.rejects(disruptAfter(takeOver, action), /lost the lock.*Run the command again/);
            assert.deepEqual([disruptions, lock], [[], "9 pod db-rollout"]);
        });
    }

    it("stops once the lock could have expired without a renewal", async () => {
        const outage = (): Promise<void> => {
            refusesWrites = true;
            return passSeconds(60);
        };
        await assert.rejects(disruptAfter(outage), /cannot renew the lock.*Run the command again/);
        assert.deepEqual(disruptions, []);
    });

    it("notices a takeover while the machine was suspended, which stops the monotonic clock", async () => {
        const suspend = (): void => {
            clocks.wall += 3_600_000;
            lock = "9";
        };
        await assert.rejects(disruptAfter(suspend), /lost the lock/);
        assert.deepEqual(disruptions, []);
    });

    it("continues after failed renewals if nobody has taken the lock", async () => {
        await disruptAfter(async () => {
            refusesWrites = true;
            await passSeconds(120);
            refusesWrites = false;
        });
        assert.deepEqual(disruptions, ["create"]);
    });
});
