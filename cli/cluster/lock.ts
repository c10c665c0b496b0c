/**
 * One disruption at a time. The lock is the key `lock` of the cluster-state ConfigMap, which scripts/job/lock.sh takes too. Its
 * value is "VERSION HOLDER", or only "VERSION" while it is free, so every write changes it.
 *
 * A disruption is decided without the lock, on a view that was read after the lock's value. Taking the lock succeeds only if that
 * value is unchanged, which proves that nobody has disrupted a member since the view.
 */
import { randomBytes } from "crypto";
import * as os from "os";

import type { V1ConfigMap } from "@kubernetes/client-node";

import { Refusal } from "../support/errors";
import { printable, sayOnce } from "../support/output";
import type { Cluster } from "./cluster";
import { succeeding } from "./kubectl";
import type { View } from "./view";
import { awaitView } from "./wait";

/** A waiter takes over a lock whose value it has seen for this long. No two clocks are compared. Must match lock.sh. */
const EXPIRY_MS = 60_000;
const RENEWAL_MS = 10_000;

const parseHolder = (value = ""): string | undefined => /^\S+ (.+)/.exec(value)?.[1];

/** The disruption, or why it must wait. */
export type Decision<T> = (() => Promise<T>) | string;

/** Runs one disruption under the lock. `decide` gets a fresh view each time, and throws to give up. */
export async function disrupt<T>(
    cluster: Cluster,
    purpose: string,
    decide: (view: View) => Decision<T> | Promise<Decision<T>>,
): Promise<T> {
    const own = `etcd-cluster ${purpose} on ${os.hostname()} (${randomBytes(3).toString("hex")})`;
    const report = sayOnce();
    let seen = { value: undefined as string | undefined, since: performance.now() };
    let act: () => Promise<T>;
    await awaitView(cluster, "a safe moment", async (view) => {
        if (!view.state) {
            throw new Refusal(
                `the ConfigMap ${cluster.names.clusterState} does not exist. Run pulumi up --refresh first.`,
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
        return write(cluster, (current) => current === value, own);
    });
    const isOwn = (current?: string) => parseHolder(current) === own;
    let renewal: Promise<unknown> = Promise.resolve();
    const timer = setInterval(
        () => (renewal = renewal.then(() => write(cluster, isOwn, own)).catch(() => {})),
        RENEWAL_MS,
    );
    try {
        return await act!();
    } finally {
        clearInterval(timer);
        // A lock that cannot be released expires.
        await renewal.then(() => write(cluster, isOwn)).catch(() => {});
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
            await succeeding(Promise.resolve(outcome), `write the lock in ConfigMap ${name}`);
            return true;
        }
    }
    return false;
}
