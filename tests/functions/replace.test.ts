// When the CronJob replaces a lost member. tests/e2e/availability/lost-nodes.test.ts runs it on real nodes.
import assert from "node:assert/strict";

import { fresh, learner, Shell, voter } from "../support/shell/functions";

/** A pod's PodScheduled reason, Ready and ContainersReady. */
const PODS = {
    ready: "<none> True True",
    pending: "Unschedulable <none> <none>",
    deadNode: "<none> False True",
    crashing: "<none> False False",
    neverStarted: "<none> <none> <none>",
};
const THREE = [voter(0), voter(1), voter(2)];
const GOING = "Bound 2026-01-01T00:00:00Z";
const LONG_AGO = "1969-12-31T23:00:00Z";

interface World {
    pods?: (keyof typeof PODS)[];
    /** The phase and deletion timestamp of the last PVC, and its UID. */
    claim?: string;
    uid?: string;
    /** The last pod's deletion deadline, its last change of readiness, and why it is evicted. The time is 7 s after 1970. */
    deadline?: string;
    since?: string;
    eviction?: string;
    list?: string[];
    state?: string[];
    env?: Record<string, string>;
    /** A pattern for the API calls that fail. */
    broken?: string;
    code?: string;
}

/** One run, which polls every 300 s of a delay of 900 s. `between` runs after each poll, whose number is in $polls. */
function run(world: World, polls = 4, between = ":") {
    const { pods = ["ready", "ready", "pending"], claim = "Bound <none>", uid = "c2", broken = "nothing" } = world;
    const { deadline = "<none>", since = "1970-01-01T00:00:00Z", eviction = "<none>" } = world;
    const rows = pods.flatMap((pod, i) => [
        `PersistentVolumeClaim datadir-set-${i} ${i === pods.length - 1 ? `${uid} ${claim}` : `c${i} Bound <none>`}`,
        i === pods.length - 1
            ? `Pod set-${i} p${i} Running ${deadline} ${PODS[pod]} ${since} ${eviction} ${LONG_AGO}`
            : `Pod set-${i} p${i} Running <none> ${PODS[pod]} since`,
    ]);
    const shell = new Shell(["replace/replace"])
        .with({ DELAY_SECONDS: "900", ...world.env })
        .clusterState("formed id", "version 1", ...(world.state ?? []))
        .has("rows", rows.join("\n"))
        .has("state/pods", pods.map((pod, i) => `${i} p${i} new ${pod === "ready" ? "True" : "False"} yes`).join("\n"));
    const { out, said, status } = shell.run(
        `REVISION=new STS_REPLICAS=${pods.length} STS_PODS=${pods.length} COUNTED='' ROWS=$STATE_DIR/../rows polls=0
        exec 3>&1
        clock_read() { NOW=$((1000 + 300 * polls)); }
        date() { if [ "$2" = -d ]; then command date "$@"; else echo 7; fi; }
        pods_read() { :; }
        etcd_serves() { :; }
        etcd_read_members() { :; }
        listened=0
        sleep() { listened=$((listened + 1)); }
        etcd_http_get() {
            printf 'etcd_network_peer_received_bytes_total{From="%s"} %s\\n' 0 "$listened" a0 "$((listened * \${HEARD:-1}))" a2 "$((listened * \${ACTIVE:-0}))"
        }
        event_emit_result() { echo "event $2" >&3; }
        cluster_state_set() {
            if [ "$1" = replaced ]; then kube record "$2" || return 1; fi
            sed -i "/^$1 /d" "$STATE_DIR/cluster-state"
            echo "$1 $2" >>"$STATE_DIR/cluster-state"
        }
        kube() {
            case $* in
                ${broken}) KUBE_ERROR=refused; return 1 ;;
                'get job '*) printf '%s' "\${ROLLOUT:-}" ;;
                'get persistentvolumeclaims '*) awk '$1 != "Pod" { print $2, $5 }' "$ROWS" ;;
                'get '*) cat "$ROWS" ;;
                'delete '*) echo "delete \${3#*/default/} $(sed 's/.*"uid":"//; s/"}//; s/}$//' "$5")" >&3 ;;
                *) echo "$*" >&3 ;;
            esac
        }
        ${world.code ?? ""}
        while [ $polls -lt ${polls} ] && poll; do polls=$((polls + 1)); ${between}; done`,
        world.list ?? THREE,
    );
    assert.equal(status, 0, said);
    const state = shell.file("state/cluster-state")!.split("\n").slice(2);
    const valueOf = (key: string) => state.find((line) => line.startsWith(key))?.slice(key.length + 1);
    const changes = out.filter((line) => !line.startsWith("event "));
    const events = out.filter((line) => line.startsWith("event ")).map((line) => line.slice(6));
    return { changes, events, state, replacement: valueOf("replacement"), replaced: valueOf("replaced") };
}

const deletion = (uid = "c2", grace = ',"gracePeriodSeconds":0') => [
    `record begun 2 ${uid} 7`,
    `delete persistentvolumeclaims/datadir-set-2 ${uid}`,
    `delete pods/set-2 p2${grace}`,
];
const HEALTHY: World = { pods: ["ready", "ready", "ready"] };
const CRASHING: World = { pods: ["ready", "ready", "crashing"], since: LONG_AGO };
const EVICTED: World = { eviction: "DeletionByTaintManager", deadline: LONG_AGO };

describe("a lost member", () => {
    for (const [when, world] of Object.entries<World>({
        "after it became unready": { ...CRASHING, ...EVICTED },
        "before its pod started": { pods: ["ready", "ready", "neverStarted"], ...EVICTED },
        "while it was a learner": { ...CRASHING, ...EVICTED, list: [voter(0), voter(1), learner(2)] },
        "while it was a learner, and the Node was deleted": { list: [voter(0), voter(1), learner(2)] },
    })) {
        it(`is replaced after the whole delay if its node died ${when}`, () => {
            assert.deepEqual(run(world, 3).changes, []);
            assert.deepEqual(run(world).changes, deletion());
        });
    }

    for (const pod of ["pending", "deadNode"] as const) {
        it(`is replaced after the whole delay, if its pod is ${pod === "pending" ? "unschedulable" : "on a dead node"}`, () => {
            const early = run({ pods: ["ready", "ready", pod] }, 3);
            assert.deepEqual([early.changes, early.events], [[], ["MemberLost"]]);
            assert.match(early.replacement!, /^waiting 2 \w+ 600 900$/);
            const { changes, events } = run({ pods: ["ready", "ready", pod] });
            assert.deepEqual([changes, events], [deletion(), ["MemberLost", "MemberReplacing"]]);
        });
    }

    it("is not one that crashes, has no volume yet, or has returned", () => {
        const waited = run({}, 3).state;
        for (const world of [
            { pods: ["ready", "ready", "crashing"] },
            { claim: "Pending <none>" },
            HEALTHY,
        ] as World[]) {
            const { changes, events, replacement } = run({ ...world, state: waited });
            assert.deepEqual([changes, events, replacement], [[], [], ""]);
        }
    });

    const BLOCKED: [string, string, World][] = [
        ["all pods are Pending", "other-down", { pods: ["pending", "pending", "pending"] }],
        ["two nodes are down", "other-down", { pods: ["ready", "ready", "ready", "deadNode", "deadNode"] }],
        ["a Ready member answers no read", "other-down", { code: 'etcd_serves() { [ "$1" = 0 ]; }' }],
        ["there are two members", "too-few", { pods: ["ready", "pending"], list: THREE.slice(0, 2) }],
        ["a peer still reaches it", "reachable", { pods: ["ready", "ready", "deadNode"], env: { ACTIVE: "1" } }],
        ["the peers' connections are unknown", "reachable", { code: "etcd_http_get() { echo other; }" }],
        ["the peers hear nothing but keepalives", "reachable", { env: { HEARD: "0" } }],
        ["a rollout runs", "rollout", { env: { ROLLOUT: "1" } }],
        ["a rollout is incomplete", "rollout", { code: `sed -i '1s/new/old/' "$STATE_DIR/pods"` }],
        ["the rollout cannot be read", "unknown", { broken: "'get job '*" }],
        ["the member list cannot be read", "unknown", { code: "etcd_read_members() { false; }" }],
        ["the other PVCs cannot be read", "other-volume", { broken: "'get persistentvolumeclaims '*" }],
        ["its volume has an unsaved safety copy", "recovery", { state: ["rollback 2 n f", "safety-copy n file"] }],
        ["a recovery is requested", "recovery", { state: ["recover-from 0 a"] }],
        ["a member is being rebuilt", "recovery", { state: ["repair 1"] }],
        ["volumes are migrating", "migration", { state: ["storage-migration fast"] }],
        ["TLS is migrating", "migration", { env: { PLAIN_CLIENTS: "yes" } }],
        ["a surplus pod exists", "scaling", { code: "STS_PODS=4" }],
        ["the StatefulSet is being deleted", "scaling", { code: "STS_LIVE=no" }],
        ["a surplus member exists", "membership", { list: [...THREE, voter(3)] }],
        ["a foreign member exists", "membership", { list: [...THREE, voter(3).replaceAll("set-", "other-")] }],
        ["it has been crashing for the whole delay", "no-evidence", CRASHING],
        [
            "it has not started for the whole delay",
            "no-evidence",
            { pods: ["ready", "ready", "neverStarted"], since: "<none>" },
        ],
        ["it has no pod", "no-evidence", { code: `sed -i '$d' "$ROWS"` }],
        ["its eviction is not overdue", "no-evidence", { ...CRASHING, ...EVICTED, deadline: "1970-01-01T00:01:00Z" }],
        ["its eviction was given up", "no-evidence", { ...CRASHING, ...EVICTED, deadline: "<none>" }],
        ["someone else has deleted its pod", "no-evidence", { ...CRASHING, deadline: LONG_AGO }],
        ["another PVC is being deleted", "other-volume", { code: `sed -i '1s/Bound <none>/${GOING}/' "$ROWS"` }],
        [
            "another replacement is unfinished",
            "membership",
            { state: ["replaced begun 1 c1 7"], list: [voter(0), learner(1), voter(2)] },
        ],
    ];
    for (const [situation, code, world] of BLOCKED) {
        it(`is not replaced if ${situation}`, () => {
            const { changes, events, replacement } = run(world, 5);
            assert.deepEqual(
                changes.filter((line) => line !== "record "),
                [],
            );
            assert.deepEqual([events, replacement!.split(" ")[2]], [["MemberReplacementBlocked"], code]);
        });
    }

    it("keeps its time from run to run, but not the time in which no run could see", () => {
        const { state } = run({}, 3);
        assert.deepEqual(run({ state }, 1).changes, []);
        assert.deepEqual(run({ state }, 2).changes, deletion());
        const sees = "[ $polls != 1 ] && [ $polls != 2 ]";
        for (const reader of ["pods_read", "cluster_state_read"]) {
            assert.match(run({ code: `${reader}() { ${sees}; }` }, 5).replacement!, / 300 900$/);
        }
        assert.deepEqual(run({ state, broken: "'get persistentvolumeclaim/'*" }).state, state);
    });

    it("ignores records that are damaged", () => {
        const state = run({}, 3).state.map((line) => line.replace(" 600 ", " 900+0 "));
        assert.match(run({ state }, 2).replacement!, / 300 900$/);
        assert.deepEqual(run({ ...HEALTHY, state: ["replaced begun x c2 7"], claim: GOING }).changes, []);
    });

    it("is watched until it is no longer lost", () => {
        const { out } = new Shell(["replace/replace"])
            .with({ DELAY_SECONDS: "1", POLL_SECONDS: "0" })
            .run("n=0; poll() { n=$((n + 1)); [ $n -lt 9 ] || exit; [ $n -lt 3 ]; }; main; echo $n");
        assert.deepEqual(out, ["3"]);
    });

    it("waits the whole delay again after a loss of quorum, a restart of its etcd, or a new PVC", () => {
        const { state } = run({}, 3);
        const changed: World[] = [
            { state, code: `sed -i '2s/since/later/' "$ROWS"` },
            { state: [...state, "epoch-2 a2 9"] },
            { state, uid: "another" },
        ];
        changed.forEach((world) => assert.match(run(world, 3).replacement!, / 600 900$/));
        assert.match(run({ code: "etcd_serves() { [ $polls != 2 ]; }" }, 5).replacement!, / 300 900$/);
    });

    it("is left alone if the lock is held, or if anything has changed once the lock is taken", () => {
        for (const change of [
            "false",
            `sed -i '$s/${PODS.pending}/${PODS.ready}/' "$ROWS"`,
            `sed -i 's/ c2 / another /' "$ROWS"`,
            "ROLLOUT=1",
            "pods_read() { false; }",
        ]) {
            assert.deepEqual(run({ code: `lock_take() { ${change}; }` }).changes, [], change);
        }
    });
});

describe("a replacement that was interrupted", () => {
    const begun = ["replaced begun 2 c2 7"];

    it("has deleted nothing without its intent, and no pod without its PVC", () => {
        for (const [done, broken] of ["'record '*", "*/persistentvolumeclaims/*", "*/pods/*"].entries()) {
            const { changes, events, state } = run({ broken });
            assert.deepEqual([changes, events], [deletion().slice(0, done), ["MemberLost"]]);
            assert.deepEqual(run({ state, claim: done === 2 ? GOING : undefined }, 1).changes, deletion());
        }
    });

    it("stops a pod that has returned to its deleted PVC, with a grace period", () => {
        assert.deepEqual(
            run({ ...HEALTHY, state: begun, claim: GOING, env: { ACTIVE: "1" } }, 1).changes,
            deletion("c2", ""),
        );
        assert.deepEqual(run({ ...HEALTHY, claim: GOING }).changes, []);
    });

    it("replaces its own ordinal again after another delay, although that is no voter", () => {
        for (const list of [THREE.slice(0, 2), [voter(0), voter(1), fresh(2)]]) {
            assert.deepEqual(run({ state: begun, uid: "new", list }, 3).changes, []);
            assert.deepEqual(run({ state: begun, uid: "new", list }).changes, deletion("new"));
        }
    });

    it("ends once the member serves, and counts only if it has a new volume", () => {
        const done = run({ ...HEALTHY, state: begun, uid: "new" });
        assert.deepEqual([done.replaced, done.events], ["done 2 c2 7", ["MemberReplaced"]]);
        const later = run({ ...HEALTHY, state: done.state, uid: "new" });
        assert.deepEqual([later.replaced, later.events], [done.replaced, []]);
        assert.equal(run({ ...HEALTHY, state: begun }).replaced, "");
        assert.equal(run({ ...HEALTHY, state: ["replaced begun 4 c4 7"] }).replaced, "");
        assert.equal(run({ pods: ["ready", "ready", "crashing"], state: begun, uid: "new" }).replaced, "begun 2 c2 7");
    });
});

describe("a deletion by UID", () => {
    it("succeeds if that object is gone or has a successor", () => {
        const after = (error: string) =>
            new Shell(["replace/replace"])
                .with({ DELAY_SECONDS: "1" })
                .succeeds(
                    `kube() { KUBE_ERROR='Error from server (${error}): x'; false; }; disruption_delete pods/a uid`,
                );
        assert.deepEqual(["NotFound", "Conflict", "Forbidden"].map(after), [true, true, false]);
    });
});

describe("a member that is down but not lost", () => {
    it("ends a countdown at the first look, and changes no other report before the second", () => {
        const report = (earlier: string) => run({ ...CRASHING, state: [`replacement ${earlier}`] }, 1).replacement;
        assert.deepEqual(["waiting 2 x 300 900", "blocked 2 x why"].map(report), ["", "blocked 2 x why"]);
    });
});
