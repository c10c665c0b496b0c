/**
 * One disruption at a time. The lock is the key `lock` of the cluster-state ConfigMap, which scripts/job/lock.sh takes too. Its
 * value is "VERSION HOLDER", or only "VERSION" while it is free, so every write changes it.
 *
 * A disruption is decided without the lock, on a view that was read after the lock's value. Taking the lock succeeds only if that
 * value is unchanged, which shows that no other process has disrupted a member since the view.
 */
import { randomBytes } from "crypto";
import * as os from "os";

import type { V1ConfigMap } from "@kubernetes/client-node";

import { REFRESHING_UPDATE } from "../../components/etcd-cluster/for-cli";
import { Refusal } from "../terminal/errors";
import { logOnce, printable } from "../terminal/output";
import type { Cluster } from "./cluster";
import { succeeding, withGuard } from "./kubectl";
import type { View } from "./view";
import { awaitView } from "./wait";

/** A waiter takes over a lock whose value it has seen for this long. No two clocks are compared. Must match lock.sh. */
const EXPIRY_MS = 60_000;
const RENEWAL_MS = 10_000;
/** A holder renews an older lock before its next call. The other half of the expiry time lets that call reach the API server. */
const TRUSTED_MS = EXPIRY_MS / 2;

const parseHolder = (value = ""): string | undefined => /^\S+ (.+)/.exec(value)?.[1];

/** The disruption to run, or the reason to wait. */
export type Decision<T> = (() => Promise<T>) | string;

/**
 * Runs one disruption under the lock. `decide` gets a fresh view each time, and throws to give up. Once the lock may be lost, each
 * further call of kubectl in the disruption throws instead.
 */
export async function disrupt<T>(
    cluster: Cluster,
    purpose: string,
    decide: (view: View) => Decision<T> | Promise<Decision<T>>,
): Promise<T> {
    const own = `etcd-cluster ${purpose} on ${os.hostname()} (${randomBytes(3).toString("hex")})`;
    const report = logOnce();
    let seen = { value: undefined as string | undefined, since: performance.now() };
    let act: () => Promise<T>;
    let taken: Stopwatch;
    await awaitView(cluster, "a safe moment", async (view) => {
        if (!view.state) {
            throw new Refusal(
                `the ConfigMap ${cluster.names.clusterState} does not exist. First run: ${REFRESHING_UPDATE}`,
            );
        }
        const value = view.state.lock;
        seen = seen.value === value ? seen : { value, since: performance.now() };
        const holder = performance.now() - seen.since < EXPIRY_MS ? parseHolder(value) : undefined;
        const decision = holder ? `${printable(holder)} holds the lock` : await decide(view);
        if (typeof decision === "string") {
            report(`waiting: ${decision}`);
            return false;
        }
        act = decision;
        taken = startStopwatch();
        return write(cluster, (current) => current === value, own);
    });
    return runWithLock(cluster, own, taken!, act!);
}

/** Returns the elapsed milliseconds. */
type Stopwatch = () => number;

/** The monotonic clock stops while a laptop sleeps, but the waiters' clocks do not. So the wall clock counts too, if it is ahead. */
function startStopwatch(): Stopwatch {
    const monotonic = performance.now();
    const wall = Date.now();
    return () => Math.max(performance.now() - monotonic, Date.now() - wall);
}

/** Renews the lock while `act` runs, and then releases it. */
async function runWithLock<T>(cluster: Cluster, own: string, taken: Stopwatch, act: () => Promise<T>): Promise<T> {
    let sinceWrite = taken;
    let isLost = false;
    let renewals = Promise.resolve();
    const isOwn = (current?: string): boolean => {
        isLost ||= parseHolder(current) !== own;
        return !isLost;
    };
    const renewOnce = async (): Promise<void> => {
        const began = startStopwatch();
        if (await write(cluster, isOwn, own).catch(() => false)) {
            sinceWrite = began;
        }
    };
    const renew = (): Promise<void> => (renewals = renewals.then(renewOnce));
    const confirm = async (): Promise<void> => {
        if (!isLost && sinceWrite() >= TRUSTED_MS) {
            await renew();
        }
        if (isLost || sinceWrite() >= TRUSTED_MS) {
            throw new Error(
                `this command ${isLost ? "has lost" : "cannot renew"} the lock in ConfigMap ${cluster.names.clusterState}, so it has stopped before its next step. Run the command again.`,
            );
        }
    };
    const timer = setInterval(() => void renew(), RENEWAL_MS);
    try {
        return await withGuard(confirm, act);
    } finally {
        clearInterval(timer);
        // A lock that cannot be released expires.
        await renewals.then(() => write(cluster, isOwn)).catch(() => {});
    }
}

/** Sets the holder if `isExpected` accepts the current value. The members write other keys, so a conflict is retried. */
async function write(cluster: Cluster, isExpected: (value?: string) => boolean, holder?: string): Promise<boolean> {
    const name = cluster.names.clusterState;
    for (let attempt = 0; attempt < 5; attempt++) {
        const { metadata, data } = (await cluster.get<V1ConfigMap>("configmap", name)) ?? {};
        if (!metadata || !isExpected(data?.lock)) {
            return false;
        }
        const { resourceVersion } = metadata;
        const patch = { metadata: { resourceVersion }, data: { lock: `${resourceVersion} ${holder ?? ""}`.trim() } };
        // Pulumi's provider would take over the fields of kubectl's own field manager.
        const flags = ["--field-manager=etcd-cluster", "--type=merge", `--patch=${JSON.stringify(patch)}`];
        const outcome = await cluster.kubectl.run(["patch", "configmap", name, ...flags]);
        if (!outcome.stderr.includes("(Conflict)")) {
            await succeeding(outcome, `write the lock in ConfigMap ${name}`);
            return true;
        }
    }
    return false;
}
