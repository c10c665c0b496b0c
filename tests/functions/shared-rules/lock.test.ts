// The Jobs and the command take the same lock, so one table tests job/lock.sh and the command.
import assert from "node:assert/strict";
import { mock } from "node:test";
import timers from "timers/promises";

import { Cluster } from "../../../cli/cluster/cluster";
import type { Kubectl, Outcome } from "../../../cli/cluster/kubectl";
import { disrupt } from "../../../cli/cluster/lock";
import { Shell } from "../../support/shell/functions";
import { at } from "../../support/shell/stubs";

/** The second of a poll, the lock's value before the members are checked, and its value afterwards if that differs. */
type Poll = [second: number, before: string, after?: string];

/** In each case the lock is taken at the last poll, and no sooner. */
const CASES: Record<string, Poll[]> = {
    "if it was never held": [[0, ""]],
    "if it is free": [[0, "3"]],
    "once its holder has released it": [
        [0, "3 pod other"],
        [2, "4"],
    ],
    "once its value has not changed for a minute": [
        [0, "3 etcd-cluster restart on host"],
        [59, "3 etcd-cluster restart on host"],
        [60, "3 etcd-cluster restart on host"],
    ],
    "a minute after its last renewal": [
        [0, "3 pod other"],
        [50, "4 pod other"],
        [109, "4 pod other"],
        [110, "4 pod other"],
    ],
    "only after new checks if it was held and released meanwhile": [
        [0, "3", "5"],
        [2, "5"],
    ],
    "only after new checks if it was renewed at the last moment": [
        [0, "3 pod other"],
        [60, "3 pod other", "4 pod other"],
        [62, "5"],
    ],
};

/** Both functions return each write as "POLL: VALUE". The ConfigMap's version is 7. */
function writesOfJob(polls: Poll[]): string[] {
    const steps = polls.map(
        ([second, before, after = before], index) => `${at(second)}
        POLL=${index}; store '${before}'; cluster_state_read; lock_observe; store '${after}'
        if lock_run true; then exit; fi`,
    );
    return new Shell(["rollout/rollout"]).with({ WITH_LOCK: "yes" }).run(`
        store() { printf 'version 7\\nlock "%s"\\n' "$1" >"$STATE_DIR/cluster-state"; }
        cluster_state_set() { echo "$POLL: $2"; store "$2"; }
        ${steps.join("\n")}`).out;
}

async function writesOfCommand(polls: Poll[]): Promise<string[]> {
    const writes: string[] = [];
    let index = 0;
    let written: string | undefined;
    const run = async ([verb, kind, ...rest]: string[]): Promise<Outcome> => {
        if (verb === "patch") {
            written = JSON.parse(rest.at(-1)!.replace("--patch=", "")).data.lock;
            writes.push(`${index}: ${written}`);
        }
        const [, before, after = before] = polls[index]!;
        const isList = kind !== "configmap";
        const lock = written ?? (isList ? before : after);
        const state = { kind: "ConfigMap", metadata: { name: "db-formation", resourceVersion: "7" }, data: { lock } };
        return { status: 0, stdout: JSON.stringify(isList ? { items: [state] } : state), stderr: "" };
    };
    mock.method(performance, "now", () => polls[index]![0] * 1000);
    mock.method(timers, "setTimeout", async () => assert.ok(++index < polls.length, "the lock was never taken"));
    mock.method(process.stderr, "write", () => true);
    try {
        await disrupt(new Cluster("db", "infra", { run } as Kubectl), "test", () => async () => {});
    } finally {
        mock.restoreAll();
    }
    return writes;
}

describe("a Job and the command take the lock", () => {
    for (const [situation, polls] of Object.entries(CASES)) {
        it(situation, async () => {
            const last = polls.length - 1;
            for (const writes of [writesOfJob(polls), await writesOfCommand(polls)]) {
                assert.deepEqual(
                    writes.map((write) => write.replace(/(: 7) .+/, "$1 HOLDER")),
                    [`${last}: 7 HOLDER`, `${last}: 7`],
                );
            }
        });
    }
});
