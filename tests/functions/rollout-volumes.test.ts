// What the rollout does to PVCs: it replaces them during a storage migration, and applies the user's labels and annotations.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";
import { at } from "../support/shell/stubs";

const ROLLOUT = ["rollout/rollout"];
const MIGRATION = { STORAGE_MIGRATION: "1Gi@fast", TEST_VOLUME: "set-test", NEW_VOLUME_BYTES: "1073741824" };

/** A PVC's class, selector, size and deletion timestamp, as kubectl prints them. */
const NEW = "fast <no value> 1Gi <no value>";
const OLD = "slow <no value> 1Gi <no value>";
const DELETED = "slow <no value> 1Gi 2026-01-01T00:00:00Z";

interface World {
    /** By ordinal. The volume of ordinal N is pvN. */
    pvcs?: string[];
    /** The Ready condition of each pod. An unready pod has been so for a minute. */
    ready?: string[];
    leader?: number;
    policy?: string;
    state?: string[];
    /** A pattern for the API calls that fail, and their error. */
    broken?: string;
    error?: string;
    env?: Record<string, string>;
    code?: string;
}

/** Runs one step of the rollout. `changes` lists its writes in order. */
function step(world: World) {
    const { pvcs = [OLD, OLD, OLD], ready = ["True", "True", "True"], leader = 0, policy = "Delete" } = world;
    const { state = [], broken = "nothing", error = "refused", env = MIGRATION, code = "" } = world;
    const rows = pvcs.map((pvc, i) => `datadir-set-${i} pv${i} c${i} ${pvc}`).reverse();
    const shell = new Shell(ROLLOUT)
        .with({ ...env, MEMBERS_TRIGGER: "now" })
        .clusterState("formed id", "rolled-out now", ...state)
        .has("pvcs", [`set-test pv-test c ${NEW}`, ...rows].join("\n"))
        .has("state/pods", ready.map((condition, i) => `${i} u${i} new ${condition} yes`).join("\n"));
    const { status, out } = shell.run(`
        REVISION=new STS_REPLICAS=${ready.length}
        ${at(1060)}
        exec 3>&1
        for stub in pods_read cause_refresh abort_if_terminal health_split_brain clients_reconcile resume_writes \
            capacity_problem version_unreadable_data version_v2_blockers restart_is_safe event_emit; do eval "$stub() { :; }"; done
        restart_unready_since() { echo 1000; }
        health_problems() { awk '$4 != "True" { printf "set-%s is down; ", $1 }' "$STATE_DIR/pods"; }
        etcd_serves() { :; }
        etcd_read_metrics() { case $1 in *set-${leader}.*) IS_LEADER=1 ;; *) IS_LEADER=0 ;; esac; }
        cluster_state_set() { kube record "$1=$2"; }
        disruption_delete() { kube delete "$@"; }
        restart_evict() { kube evict "$1"; }
        kube() {
            case $* in
                ${broken}) KUBE_ERROR='${error}'; return 1 ;;
                'get persistentvolumeclaims '*) echo "$*" >>"$STATE_DIR/asked"; cat "$STATE_DIR/../pvcs" ;;
                'get persistentvolume foreign '*) printf other/datadir-set-0 ;;
                'get persistentvolume '*claimRef*) printf default/datadir-set-0 ;;
                'get persistentvolume '*) printf '${policy}' ;;
                'apply '*) echo "$* $(cat "$SCRATCH_DIR/pvc-metadata")" | sed 's/ -f [^ ]*//' >&3 ;;
                *) echo "$*" >&3 ;;
            esac
        }
        ${code}
        if step; then echo done; fi`);
    const [statusText, verdict, asked] = ["status", "verdict", "asked"].map((name) => shell.file(`state/${name}`));
    return { status, changes: out, statusText, verdict, asked };
}

const record = (volumes: string) => `record retained-volumes=${volumes}`;
const setPolicy = (volume: string, policy: string) =>
    `patch persistentvolume ${volume} --type=merge -p {"spec":{"persistentVolumeReclaimPolicy":"${policy}"}}`;
const deletePvc = (i: number) => `delete persistentvolumeclaims/datadir-set-${i} c${i}`;
const release = (i: number) => [record(`pv${i}`), setPolicy(`pv${i}`, "Retain"), deletePvc(i)];
const ENDED = [record(""), "record storage-migration=", "done"];

describe("a storage migration in a healthy cluster", () => {
    it("retains a member's volume, deletes its PVC and evicts its pod, in that order", () => {
        const { changes, statusText } = step({});
        assert.deepEqual([changes, statusText], [[...release(2), "evict 2"], "restarting set-2 with a new volume"]);
    });

    it("moves the leader last", () => {
        assert.equal(step({ leader: 2 }).changes.at(-1), "evict 1");
        assert.equal(step({ leader: 2, pvcs: [OLD, NEW, OLD] }).changes.at(-1), "evict 0");
        assert.equal(step({ leader: 2, pvcs: [NEW, NEW, OLD] }).changes.at(-1), "evict 2");
    });

    it("compares class, selector and size with the test PVC, and evicts a pod whose PVC is being deleted", () => {
        const others = ["fast map[matchLabels:map[a:b]] 1Gi <no value>", NEW.replace("1Gi", "2Gi")];
        for (const pvc of [OLD, ...others, DELETED.replace("slow", "fast")]) {
            assert.deepEqual(step({ pvcs: [NEW, pvc, NEW] }).changes, [...release(1), "evict 1"], pvc);
        }
    });

    it("replaces a volume that was never expanded to its request", () => {
        const capacities = `printf 'datadir-set-2 capacity 2Gi\\ndatadir-set-1 capacity 512Mi\\n' >>"$STATE_DIR/../pvcs"`;
        assert.deepEqual(step({ pvcs: [NEW, NEW, NEW], code: capacities }).changes, [...release(1), "evict 1"]);
    });

    it("gives up no second volume while a PVC is being deleted, even if that is the leader's", () => {
        assert.deepEqual(step({ pvcs: [DELETED, OLD, OLD] }).changes, [...release(0), "evict 0"]);
        assert.deepEqual(step({ pvcs: [DELETED, OLD, OLD], ready: ["True", "True", "False"] }).changes, []);
    });

    it("gives up if a member's new volume is outdated too", () => {
        const after = (volume: string) => step({ code: `echo ${volume} >"$STATE_DIR/released-2"` });
        assert.deepEqual(after("pv2").changes, [...release(2), "evict 2"]);
        assert.deepEqual(after("earlier").changes, []);
        assert.match(after("earlier").verdict!, /the new PVC datadir-set-2 differs from set-test/);
    });

    it("never lets Kubernetes delete another cluster's volume, whatever the cluster state lists", () => {
        const world = { pvcs: [NEW, NEW, NEW], state: ["retained-volumes foreign pv1"] };
        assert.deepEqual(step(world).changes, [setPolicy("pv1", "Delete"), ...ENDED]);
        assert.deepEqual(step({ ...world, broken: "*claimRef*" }).changes, []);
    });

    it("requests the test PVC first, and every possible member's PVC by name", () => {
        const names = [8, 7, 6, 5, 4, 3, 2, 1, 0].map((i) => `datadir-set-${i}`).join(" ");
        assert.equal(
            step({}).asked?.split(" -o ")[0],
            `get persistentvolumeclaims set-test ${names} --ignore-not-found`,
        );
    });

    it("moves volumes before it restarts pods that are only outdated, and leaves those their volumes", () => {
        const code = `sed -i '3s/ new / old /' "$STATE_DIR/pods"`;
        assert.deepEqual(step({ code, pvcs: [NEW, OLD, NEW] }).changes, [...release(1), "evict 1"]);
        const { changes, statusText } = step({ code, pvcs: [NEW, NEW, NEW] });
        assert.deepEqual([changes, statusText], [["evict 2"], "restarting set-2"]);
    });

    it("changes only a reclaim policy of Delete, and records each volume once", () => {
        for (const policy of ["Retain", ""]) {
            assert.deepEqual(step({ policy }).changes, [deletePvc(2), "evict 2"], policy);
        }
        assert.equal(step({ state: ["retained-volumes pv22 xpv2"] }).changes[0], record("pv22 xpv2 pv2"));
        assert.deepEqual(step({ state: ["retained-volumes pv1 pv2"] }).changes, [...release(2).slice(1), "evict 2"]);
    });

    it("has no volume to retain for an unbound PVC", () => {
        const code = `sed -i 's/ pv2 / - /' "$STATE_DIR/../pvcs"`;
        assert.deepEqual(step({ code }).changes, [deletePvc(2), "evict 2"]);
    });

    it("stops at the first call that fails", () => {
        const calls = ["'get persistentvolume '*", "record*", "patch*", "delete*", "evict*"];
        for (const [index, broken] of calls.entries()) {
            const { changes, statusText } = step({ broken });
            const done = release(2).slice(0, Math.max(index - 1, 0));
            assert.deepEqual([changes, statusText], [done, "waiting to restart set-2: refused"], broken);
        }
    });

    it("does nothing while the PVCs are unreadable, and fails without the test PVC", () => {
        const blind = step({ broken: "'get persistentvolumeclaims '*" });
        assert.deepEqual([blind.status, blind.changes, blind.statusText], [0, [], "waiting: refused"]);
        const { status, changes, verdict } = step({ code: `sed -i 1d "$STATE_DIR/../pvcs"` });
        assert.deepEqual([status, changes], [1, []]);
        assert.equal(
            verdict,
            "PersistentVolumeClaim set-test is missing. Run pulumi up --refresh --target '**etcd:*:*Cluster**'",
        );
    });

    it("fails before it replaces a volume if a database has outgrown the new one", () => {
        const { status, changes, verdict } = step({ code: 'capacity_problem() { echo "one of $1 is too large"; }' });
        assert.deepEqual([status, changes], [1, []]);
        assert.match(verdict!, /^gave up: one of 3 is too large\. No further volume was replaced\./);
    });
});

describe("a storage migration with an unready member", () => {
    const ready = ["True", "False", "True"];
    const waits = (world: World, statusText = "waiting: set-1 is down") => {
        const result = step({ ready, ...world });
        assert.deepEqual([result.changes, result.statusText], [[], statusText]);
    };

    it("replaces that member's outdated volume while all others serve", () => {
        const { changes, statusText } = step({ ready });
        assert.deepEqual(changes, [...release(1), "delete pod set-1 --wait=false"]);
        assert.equal(statusText, "replacing the volume of set-1, which is not Ready");
    });

    it("replaces no volume while a member on a new one is unready", () => {
        waits({ pvcs: [OLD, NEW, OLD] });
    });

    it("gives the member time to recover", () => {
        waits({ code: at(1029) });
    });

    it("replaces no volume while a second member is unready or not serving", () => {
        waits({ ready: ["True", "False", "Going"] }, "waiting: set-1 is down; set-2 is down");
        waits({ code: 'etcd_serves() { [ "$1" != 2 ]; }' });
        waits({ ready: [...ready, "True", "False"] }, "waiting: set-1 is down; set-4 is down");
    });

    it("replaces no volume in a cluster that was scaled below three", () => {
        waits({ ready: ["True", "False"] });
    });

    it("keeps the pod until its PVC is deleted, and reports a failed call", () => {
        for (const [broken, done] of [
            ["'delete persistentvolumeclaims/'*", 2],
            ["'delete pod '*", 3],
        ] as const) {
            const { changes, statusText } = step({ ready, broken });
            assert.deepEqual(changes, release(1).slice(0, done));
            assert.equal(statusText, "waiting to replace the volume of set-1: refused");
        }
    });
});

describe("the end of a storage migration", () => {
    const moved = { pvcs: [NEW, NEW, NEW, OLD, NEW], state: ["retained-volumes pv-a pv-b"] };
    const CLEANUP = [deletePvc(3), setPolicy("pv-a", "Delete"), setPolicy("pv-b", "Delete")];

    it("deletes the outdated PVCs of surplus ordinals, and restores the reclaim policies", () => {
        assert.deepEqual(step(moved).changes, [...CLEANUP, ...ENDED]);
    });

    it("skips a volume that no longer exists", () => {
        const gone = step({ ...moved, broken: "patch*' pv-a '*", error: "Error from server (NotFound)" });
        assert.deepEqual(gone.changes, [CLEANUP[0], CLEANUP[2], ...ENDED]);
    });

    it("is not recorded until every call has succeeded", () => {
        const calls = ["delete*", "*' pv-a '*", "*' pv-b '*", "*retained-volumes=", "*storage-migration="];
        for (const [index, broken] of calls.entries()) {
            const { changes, statusText } = step({ ...moved, broken });
            assert.deepEqual(changes, [...CLEANUP, ...ENDED].slice(0, index), broken);
            assert.match(statusText!, /^waiting: all members .*, but their volumes could not be updated: refused$/);
        }
    });
});

describe("a rollout without confirmStorageMigration", () => {
    it("reads and changes no volume, even if the file of an earlier step lists one", () => {
        const code = 'echo "2 pv2" >"$STATE_DIR/outdated-pvcs"';
        const { changes, asked } = step({ env: {}, state: ["retained-volumes pv-a"], code });
        assert.deepEqual([changes, asked], [["done"], undefined]);
    });

    it("fails while a migration is unfinished", () => {
        const state = ["storage-migration 1Gi@fast"];
        const { status, changes, verdict } = step({ env: {}, state });
        assert.deepEqual([status, changes], [1, []]);
        assert.match(verdict!, /^the migration to volumes of 1Gi@fast has not finished\. Set confirmStorageMigration/);
        assert.equal(step({ state }).changes.at(-1), "evict 2", "with the confirmation, it continues");
    });
});

describe("the labels and annotations of the PVCs", () => {
    const FIELDS = '"labels":{"team":"a"},"annotations":{"note":"%s $(HOME) \\"b\\""},';
    const env = { PVC_METADATA: Buffer.from(FIELDS).toString("base64") };
    const MARKED = "record pvc-metadata=applied";
    const applied = (fields: string) =>
        [0, 1, 2].map(
            (i) =>
                `apply --server-side --field-manager=etcd-rollout --force-conflicts --validate=false {"apiVersion":"v1","kind":"PersistentVolumeClaim","metadata":{${fields}"name":"datadir-set-${i}"}}`,
        );

    it("are applied to every member's PVC after the last restart", () => {
        assert.deepEqual(step({ env }).changes, [MARKED, ...applied(FIELDS), "done"]);
        assert.deepEqual(step({ env, code: "pods_outdated() { echo 2; }" }).changes, ["evict 2"]);
    });

    it("are removed once they are unset", () => {
        const { changes } = step({ env: {}, state: ["pvc-metadata applied"] });
        assert.deepEqual(changes, [MARKED, ...applied(""), "record pvc-metadata=", "done"]);
    });

    it("keep the rollout waiting while a call fails", () => {
        assert.deepEqual(step({ env, broken: "record*" }).changes, []);
        const { changes, statusText } = step({ env: {}, state: ["pvc-metadata applied"], broken: "apply*" });
        assert.deepEqual(changes, [MARKED]);
        assert.match(statusText!, /their volumes could not be updated: refused$/);
    });
});
