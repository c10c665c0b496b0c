// The rollout of a stack whose volumes are all empty: the survey of the store, and the refusal to start without data.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";
import { sleepsUpTo } from "../support/shell/stubs";

const EMPTY = ["member-0 empty a", "member-1 empty b", "member-2 empty c"];
const NEW = ["uid first", "bootstrap-in first", ...EMPTY];
const LOST = ["uid second", "bootstrap-in first", ...EMPTY];
const RESUME = 'patch {"metadata":{"annotations":{"etcd-cluster/finding":null}},"spec":{"suspend":false}}';
const SUSPEND = 'patch {"spec":{"suspend":true}}';
const PERMIT = "cluster_state_set surveyed yes";

interface Scene {
    /** The StatefulSet's annotation, which is empty without a store. */
    check?: string;
    finding?: string;
    /** Further cases for kubectl's arguments. */
    faults?: string;
    env?: Record<string, string>;
    pods?: string;
    events?: string;
}

/** Polls twice, 300 seconds apart. Returns the writes, with `not held` for a poll that leaves the pods to the rest of the rollout. */
function poll(state: string[], { check = "require", finding = "", faults = "", env, pods, events }: Scene = {}) {
    const shell = new Shell(["rollout/rollout"])
        .with({ CHECK: check, FINDING: finding, ...env })
        .clusterState(...state)
        .has("state/pods", pods ?? "0 u0 new False yes")
        .has("state/events", events ?? "");
    const { out } = shell.run(`${sleepsUpTo(600)}
        REVISION=new
        exec 3>&1
        kube() {
            case "$*" in
                ${faults}
                'get statefulset'*) echo "$CHECK" ;;
                'get job set-backup-survey'*) echo "$FINDING" ;;
                'patch job set-backup-survey'*) echo "patch $7" >&3 ;;
                *) echo "$*" >&3 ;;
            esac
        }
        cluster_state_read
        for n in 1 2; do bootstrap_is_held || echo 'not held'; sleep 300; done`);
    return { out, verdict: shell.file("state/verdict") };
}

const NOT_HELD = { out: ["not held", "not held"], verdict: undefined };

describe("the rollout of a stack that has lost its data", () => {
    it("offers the restore, and the confirmation of an empty cluster", () => {
        assert.match(
            poll(LOST).verdict!,
            /etcd-cluster restore, or .* recoverSnapshot backup:latest .* confirmEmptyCluster second /,
        );
    });

    it("says how to repeat a restore that is still in the config", () => {
        const { verdict } = poll(["configured 0 nonce backup-nonce.db", ...LOST]);
        assert.match(verdict!, /etcd-cluster restore\. .*pulumi up --replace '\*\*:RandomString::\*-recovery'/);
        assert.doesNotMatch(verdict!, /config set recoverSnapshot/);
    });

    it("continues once an empty cluster is confirmed", () => {
        assert.deepEqual(poll(["bootstrap-in first second", ...LOST]), NOT_HELD);
    });
});

describe("the rollout of a new stack", () => {
    it("starts a fresh survey, and permits the bootstrap if the store has nothing", () => {
        assert.deepEqual(poll(NEW, { finding: "empty" }), { out: [RESUME, PERMIT], verdict: undefined });
    });

    for (const check of ["require", "off"]) {
        it(`stops beside backups with backup.check ${check}, and shows them and both remediations`, () => {
            const { out, verdict } = poll(NEW, { check, finding: "found: The newest point is P" });
            assert.deepEqual(out, [RESUME]);
            assert.match(verdict!, /newest point is P\. .*etcd-cluster restore, .* confirmEmptyCluster first /);
        });
    }

    it("keeps both remediations within the length of an event", () => {
        const uid = "0b2c6f1e-8d3a-4c57-9e41-7a5d2f90c3b8";
        const state = [`uid ${uid}`, `bootstrap-in ${uid}`, "configured 0 nonce file.db", ...EMPTY];
        const eventOf = (kind: string) =>
            poll(state, { finding: `${kind}: ${"x".repeat(2000)}` }).verdict!.slice(0, 2000);
        assert.ok(eventOf("found").includes(`confirmEmptyCluster ${uid} && pulumi up`));
        assert.match(eventOf("unreadable"), /Fix that and run pulumi up again/);
    });

    it("stops if the store cannot be read, unless backup.check is off", () => {
        const finding = "unreadable: access denied";
        const { out, verdict } = poll(NEW, { finding });
        assert.deepEqual(out, [RESUME]);
        assert.match(verdict!, /cannot be read: access denied\. Fix that/);
        assert.doesNotMatch(verdict!, /confirmEmptyCluster/);
        assert.deepEqual(poll(NEW, { finding, check: "off" }), { out: [RESUME, PERMIT], verdict: undefined });
    });

    it("treats a survey that never answers as an unreadable store, and quotes its pod's problem", () => {
        const events = '9 Pod set-backup-survey-x u Failed "Failed to pull image node"';
        const { out, verdict } = poll(NEW, { events });
        assert.deepEqual(out, [RESUME, SUSPEND]);
        assert.match(verdict!, /did not answer within 300 s: Failed to pull image node\. /);
        assert.deepEqual(poll(NEW, { check: "off" }).out, [RESUME, SUSPEND, PERMIT]);
    });

    it("keeps waiting until the survey's time is over", () => {
        assert.deepEqual(poll(NEW, { env: { SURVEY_SECONDS: "301" } }), { out: [RESUME], verdict: undefined });
    });

    it("never trusts an earlier finding that it could not remove", () => {
        const refused = (reason: string) =>
            poll(NEW, { finding: "empty", faults: `patch*) KUBE_ERROR='(${reason})'; return 1 ;;` });
        assert.deepEqual(refused("Forbidden"), { out: [], verdict: undefined });
        assert.match(refused("NotFound").verdict!, /To recreate the Job, run pulumi up --refresh/);
    });

    it("permits nothing while the StatefulSet cannot be read", () => {
        assert.deepEqual(poll(NEW, { faults: "'get statefulset'*) return 1 ;;" }), NOT_HELD);
    });

    it("replaces outdated pods before it stops, so that a restore finds the new settings", () => {
        const pods = "0 u0 new False yes\n1 u1 old False yes\n2 u2 old Going yes";
        for (const state of [NEW, LOST]) {
            const deleted = poll(state, { pods, finding: "found: P" }).out.filter((line) => line.startsWith("delete"));
            assert.deepEqual(new Set(deleted), new Set(["delete pod set-1 --wait=false"]));
        }
    });

    it("runs no survey without a store, after a survey, or from rendered YAML", () => {
        assert.deepEqual(poll(NEW, { check: "" }), NOT_HELD);
        assert.deepEqual(poll(["surveyed yes", ...NEW]), NOT_HELD);
        assert.deepEqual(poll(EMPTY), NOT_HELD);
    });
});

describe("the rollout of a stack that may have data", () => {
    it("is not held while a volume is unreported or kept, or a cluster exists", () => {
        for (const state of [NEW, LOST]) {
            assert.deepEqual(poll(state.slice(0, -1)), NOT_HELD);
            assert.deepEqual(poll(["member-1 data x", ...state]), NOT_HELD);
            assert.deepEqual(poll(["formed 1a", ...state]), NOT_HELD);
            assert.deepEqual(poll(state, { env: { JOIN_EXISTING: "http://other:2379" } }), NOT_HELD);
        }
    });
});
