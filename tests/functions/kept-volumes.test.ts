// Who may take over another stack's volume, and what the rollout reports meanwhile.
import assert from "node:assert/strict";
import { createHash } from "crypto";

import { Shell } from "../support/shell/functions";
import { failing, named } from "../support/shell/stubs";

/** The PVC of ordinal N has the UID NNNNNNNN-rest, and only two exist. */
const PVCS = `kube() {
    for name in "$@"; do case $name in datadir-set-[01]) i=\${name##*-}; echo "$name $i$i$i$i$i$i$i$i-rest" ;; esac; done
}`;
const CONFIRMED = "kept-volumes 0-00000000,1-11111111";
const KEPT = ["kept old c1", "formed unknown"];
const REPORTS = ["member-0 foreign old first 0", "member-1 foreign old first 0"];

const member = (...state: string[]) =>
    new Shell(["member/start"])
        .has("data/default.etcd/member/wal/0.wal")
        .has("data/identity", "old")
        .has("data/cluster-id", "c1")
        .clusterState(...state);

describe("the volume of another stack", () => {
    const SERVING = "etcd_ask_others() { :; }";
    function decide(shell: Shell, code = "") {
        const { out, said } = shell.run(`${PVCS}\n${failing("etcd_ask_others")}\n${named("fence_publish")}
            sleep() { exit; }\n${code}\nidentity_refuse_foreign_data`);
        const isKept = shell.file("data/identity") !== "old";
        assert.equal(said.includes("REFUSED"), !isKept, said);
        return { out, said, result: [isKept, shell.file("data/inherited")] };
    }

    it("is refused with both steps, unless the confirmation names its own PVC", () => {
        for (const state of [[], ["kept-volumes 0-11111111,1-00000000"]]) {
            const { said, out } = decide(member(...state), SERVING);
            assert.match(
                said,
                /confirmKeptVolumes 0-00000000,1-11111111 && .*delete pvc datadir-set-0 datadir-set-1 --/,
            );
            assert.deepEqual(out, ["cluster_state_set member-0 foreign old first 0"]);
        }
    });

    it("is kept only after the cluster state names its cluster and rules out a bootstrap", () => {
        const first = decide(member(CONFIRMED, ...REPORTS));
        assert.equal(first.out[0], 'cluster_state_compare_and_set "kept":"old c1","kept-generation":"first"');
        assert.deepEqual(first.result, [false, undefined]);
        const second = decide(member(CONFIRMED, KEPT[0]!, ...REPORTS));
        assert.deepEqual([second.out[0], second.result], ["fence_publish", [false, undefined]]);
        for (const kept of ["kept old c2", "kept older c1"]) {
            assert.deepEqual(decide(member(CONFIRMED, kept, "formed unknown")).result, [true, "volume"]);
        }
    });

    it("is kept in one round if its claim succeeds, but not if a read in between fails", () => {
        const isKept = (failingRead: number) =>
            decide(
                member(CONFIRMED, ...REPORTS),
                `cluster_state_compare_and_set() { echo '${KEPT[0]}' >>"$STATE_DIR/cluster-state"; }
                fence_publish() { echo '${KEPT[1]}' >>"$STATE_DIR/cluster-state"; }
                reads=0
                cluster_state_read() {
                    cp "$STATE_DIR/cluster-state" "$STATE_DIR/cluster-state.$$"
                    [ $((reads += 1)) != ${failingRead} ]
                }`,
            ).result[0];
        assert.deepEqual([0, 3, 4].map(isKept), [true, false, false]);
    });

    it("is offered with one command, or with doctor if the PVCs cannot be listed whole", () => {
        const offer = (code: string) => /volume too: "(.*?)"/.exec(decide(member(...KEPT), code).said)![1];
        assert.equal(offer(""), "pulumi config set --plaintext confirmKeptVolumes 0-00000000,1-11111111 && pulumi up");
        assert.equal(offer("kube() { echo datadir-set-0 00000000-rest; false; }"), "etcd-cluster doctor");
    });

    it("does not count as confirmed if there is neither a PVC nor a confirmation", () => {
        assert.ok(!member().succeeds(`${failing("kube")}\ncluster_state_read; kept_is_confirmed`));
    });

    it("stays refused if it cannot record the new identity", () => {
        assert.equal(decide(member(...KEPT), `${SERVING}\n${failing("file_write_durable")}`).result[0], false);
    });

    it("is never mixed with a second cluster, and then no step deletes all PVCs", () => {
        for (const state of [["formed c2"], ["formed unknown", "kept other c2"]]) {
            const { said, out } = decide(member(CONFIRMED, ...state), SERVING);
            assert.match(said, /has other data already.*delete pvc\/datadir-set-0 pod\/set-0"/);
            assert.equal(out.length, 1);
        }
    });

    it("is deleted by the printed command only in the cluster that has it", () => {
        for (const state of [[], ["formed c2"]]) {
            const [, command] = /"(kubectl [^"]*)"/.exec(decide(member(...state)).said)!;
            const deletes = (uid: string) => {
                const kubectl = `kubectl() { if [ $3 = get ]; then echo "uid: ${uid}"; else echo deleted; fi; }`;
                return member()
                    .run(`${kubectl}\n${named("pulumi")}\n${command} || :`)
                    .out.includes("deleted");
            };
            assert.deepEqual(["00000000-rest", "ffffffff-rest"].map(deletes), [true, false]);
        }
        assert.match(decide(member("formed c2"), failing("kube")).said, /the PVC cannot be read/);
    });

    it("needs no confirmation once its cluster serves, and then changes no password", () => {
        assert.match(decide(member(...KEPT)).said, /To keep this volume too: "pulumi config set/);
        assert.deepEqual(decide(member(...KEPT), SERVING).result, [true, "log"]);
        assert.deepEqual(decide(member(CONFIRMED, ...KEPT).has("data/joining")).result, [true, "log"]);
    });

    it("stays refused while anything cannot be read or written", () => {
        for (const name of ["kube", "kube_read_statefulset", "cluster_state_set", "inherit_mark"]) {
            assert.equal(decide(member(CONFIRMED, ...KEPT), failing(name)).result[0], false, name);
        }
        assert.match(
            decide(member(), failing("cluster_state_read")).said,
            /ConfigMap marker or the StatefulSet cannot be read/,
        );
        for (const code of [failing("kube"), "kube() { :; }"]) {
            assert.match(decide(member(), code).said, /The PVCs cannot be read/);
        }
    });
});

describe("kept volumes of several recovery generations", () => {
    const SERVING = "etcd_ask_others() { :; }";
    const RECOVERED = "0 nonce";
    const HASH = createHash("sha256").update(`${RECOVERED}\n`).digest("hex").slice(0, 12);
    const OWN_IDENTITY = createHash("sha256").update("token").digest("hex");
    const NEW_STACK = ["uid u1", "bootstrap-in u1"];

    /** One round of row 1. The ConfigMap takes a claim. */
    function decide(shell: Shell, code = "") {
        const { out } = shell.run(`${PVCS}\n${failing("etcd_ask_others")}
            cluster_state_compare_and_set() { echo claims; echo '${KEPT[0]}' >>"$STATE_DIR/cluster-state"; }
            fence_publish() { echo '${KEPT[1]}' >>"$STATE_DIR/cluster-state"; }
            sleep() { exit; }\n${code}\nidentity_refuse_foreign_data; echo starts`);
        return { out, starts: out.includes("starts"), status: shell.file("state/status") ?? "" };
    }

    it("wait for every confirmed volume, and say how to continue without one", () => {
        for (const report of [[], ["member-1 foreign old"]]) {
            const { out, status } = decide(member(CONFIRMED, REPORTS[0]!, ...report));
            assert.deepEqual(out, []);
            assert.match(status, /Waiting for pod set-1.*confirmKeptVolumes 0-00000000 &&[^]* missing=1$/);
        }
        assert.ok(decide(member("kept-volumes 0-00000000", REPORTS[0]!)).starts);
        assert.ok(decide(member(CONFIRMED, REPORTS[0]!, "member-1 empty nonce")).starts);
    });

    it("ask which to keep, with the latest recovery first", () => {
        const { out, status } = decide(member(CONFIRMED, REPORTS[0]!, "member-1 foreign old other 86400"));
        assert.deepEqual(out, []);
        assert.match(status, /at 1970-01-02T00:00Z: .* 1-11111111 .*before any recovery: .* 0-00000000 /);
        assert.match(status, /reason-code: refused-other-cluster confirm=1-11111111$/);
    });

    it("date a generation by its first volume", () => {
        const shell = member().has("state/generations", "0-a x 50\n1-b y 30\n2-c x 10\n3-d x 70");
        const { out } = shell.run('cp "$STATE_DIR/generations" "$SCRATCH_DIR/generations.$$"; kept_groups');
        assert.deepEqual(out, ["30 1-b", "10 0-a,2-c,3-d"]);
    });

    it("claim nothing if the PVCs cannot be read a second time", () => {
        assert.deepEqual(decide(member(CONFIRMED, ...REPORTS), failing("kept_obstacle")).out, []);
        assert.ok(!member(CONFIRMED).succeeds(`${failing("kube")}\ncluster_state_read; kept_obstacle data`));
    });

    it("report their generation, and when they joined it", () => {
        const { out } = decide(member().has("data/life", RECOVERED));
        assert.equal(out.length, 1);
        assert.match(out[0]!, new RegExp(`^cluster_state_set member-0 foreign old ${HASH} \\d{10}$`));
    });

    it("do not start beside the kept generation, even if they are confirmed", () => {
        const { starts, status } = decide(member(CONFIRMED, ...KEPT, `kept-generation ${HASH}`));
        assert.deepEqual([starts, /has other data already/.test(status)], [false, true]);
        assert.ok(decide(member(CONFIRMED, ...KEPT, `kept-generation ${HASH}`).has("data/life", RECOVERED)).starts);
    });

    it("are fenced once the kept cluster serves, if they have missed every recovery", () => {
        const state = [...KEPT, `kept-generation ${HASH}`];
        assert.ok(!decide(member(...state), SERVING).starts, "the cluster state does not name the recovery yet");
        const older = member(...state, `recovered ${RECOVERED}`);
        assert.deepEqual([decide(older, SERVING).starts, older.file("data/newer-life")], [true, RECOVERED]);
        assert.ok(
            !decide(older.has("data/identity", "old"), `${SERVING}\n${failing("fence_record_generation")}`).starts,
        );
    });

    it("stay refused beside a serving cluster if they may be newer", () => {
        const recovered = (...state: string[]) =>
            decide(member(...KEPT, "kept-generation first", ...state).has("data/life", RECOVERED), SERVING).starts;
        assert.deepEqual(
            [recovered(), recovered("recovered 1 other"), recovered(`recovered ${RECOVERED}`)],
            [false, false, true],
        );
    });

    describe("with this stack's token", () => {
        const own = (...state: string[]) =>
            member(...state)
                .has("data/identity", OWN_IDENTITY)
                .has("data/formed");
        const report = (ordinal: number, generation: string) => `member-${ordinal} data same ${generation} 0`;

        it("need no confirmation and keep their password if they agree", () => {
            const shell = own(...NEW_STACK, report(0, "first"), report(1, "first"));
            assert.ok(decide(shell).starts);
            assert.deepEqual([shell.file("data/inherited"), shell.file("data/formed")], ["log", undefined]);
        });

        it("wait for each other, also while the API server fails", () => {
            const state = [...NEW_STACK, report(0, "first"), report(1, HASH)];
            assert.match(decide(own(...state)).status, /choose which data to keep/);
            const outage = `n=0; sleep() { rm -f "$STATE_DIR/cluster-state"; [ $((n += 1)) -lt 3 ] || exit; }`;
            assert.ok(!decide(own(...state), outage).starts);
            assert.ok(!decide(own(`kept ${OWN_IDENTITY}`, KEPT[1]!, `kept-generation ${HASH}`)).starts);
        });

        it("restart as usual in any other situation", () => {
            const restarts = [
                own(...NEW_STACK, "formed c1"),
                own("uid u2", "bootstrap-in u1"),
                own("uid u1"),
                own(...KEPT, "epoch-0 a0 5"),
                own(...NEW_STACK).has("data/namespace", "another"),
                member(...NEW_STACK).has("data/identity", OWN_IDENTITY),
                new Shell(["member/start"]).has("data/formed").clusterState(...NEW_STACK),
            ];
            restarts.forEach((shell, index) => assert.deepEqual(decide(shell).out, ["starts"], `case ${index}`));
            const outage = `cluster_state_read\n${failing("cluster_state_read")}`;
            assert.deepEqual(decide(own(...NEW_STACK), outage).out, ["starts"]);
        });

        it("leave out the volumes that a confirmation does not name", () => {
            const chosen = (...state: string[]) =>
                own(...state).run(`${PVCS}\ncluster_state_read; kept_chosen data`).out;
            assert.deepEqual(
                [chosen("kept-volumes 1-11111111"), chosen()],
                [["1-11111111"], ["0-00000000", "1-11111111"]],
            );
        });

        it("do not start until the volume records the takeover", () => {
            const state = [...NEW_STACK, report(0, "first"), report(1, "first")];
            const failsFor = (name: string, file: string) =>
                `${name}() { case "$*" in *"$DATA_ROOT/${file}"*) return 1 ;; esac; }`;
            for (const code of [failsFor("rm", "formed"), failsFor("file_write_durable", "identity")]) {
                assert.ok(!decide(own(...state), code).starts, code);
            }
        });

        it("finish a step that the destroyed stack has begun", () => {
            const shell = own(...NEW_STACK, report(0, "first"), report(1, "first")).has("data/inherited", "snapshot");
            assert.deepEqual([decide(shell).starts, shell.file("data/inherited")], [true, "snapshot"]);
        });
    });
});

describe("the rollout beside kept volumes", () => {
    const rollout = (pod: string, ...state: string[]) =>
        new Shell(["rollout/rollout"]).has("state/pods", `0 uid ${pod}`).clusterState(...state);
    const GIVEN = `${PVCS}\ncluster_state_read; REVISION=new STS_REPLICAS=1; ${failing("etcd_http_get")}`;

    it("names both steps, and waits only for a pod that is too old to know the confirmation", () => {
        const cause = (revision: string, ...state: string[]) =>
            rollout(`${revision} False yes`, REPORTS[0]!, ...state)
                .run(`${GIVEN}\ncause_of_foreign_volume 0 ''`)
                .out.join();
        assert.match(cause("old"), /^foreign final .*To keep the data.*start empty/);
        assert.match(cause("new", CONFIRMED), /^foreign final /);
        assert.match(cause("old", CONFIRMED), /^foreign wait /);
    });

    it("waits for a volume that has not reported, and fails on a choice between generations", () => {
        const cause = (...state: string[]) =>
            rollout("new False yes", CONFIRMED, REPORTS[0]!, ...state)
                .run(`${GIVEN}\nSTS_REPLICAS=2\ncause_of_foreign_volume 0 ''`)
                .out.join();
        assert.match(cause(), /^foreign wait .*Waiting for pod set-1/);
        assert.match(cause("member-1 foreign old other 60"), /^foreign final .*choose which data to keep/);
    });

    it("reports volumes with this stack's token only if they need a choice", () => {
        const cause = (...state: string[]) =>
            rollout("new False yes", "member-0 data same first 0", ...state)
                .run(`${GIVEN}\nSTS_REPLICAS=2\ncause_of_foreign_volume 0 ''`)
                .out.join();
        const other = "member-1 data same other 60";
        assert.match(cause(other), /^foreign final .*choose which data to keep/);
        assert.deepEqual([cause(), cause(other, "formed unknown")], ["", ""]);
    });

    it("ignores an old refusal of a volume that has been kept since", () => {
        const shell = rollout("new False yes", "member-0 data new", ...KEPT);
        assert.deepEqual(shell.run(`${GIVEN}\ncause_of_foreign_volume 0 'REFUSED: old'`).out, []);
    });

    it("offers a recovery only if every pod runs and accepts its volume, and none serves", () => {
        const offers = (state: string[], code = ":", runs = "yes") =>
            rollout(`new False ${runs}`, ...state).succeeds(`${GIVEN}\n${code}\ncause_kept_volumes_lack_quorum`);
        assert.ok(offers(KEPT));
        for (const state of [["formed unknown"], ["kept old", "formed c1"], [...KEPT, "recover-from 0 x"]]) {
            assert.ok(!offers(state), state.join());
        }
        assert.ok(!offers(KEPT, ":", "no"));
        assert.ok(!offers(KEPT, "etcd_http_get() { :; }"));
        assert.ok(!offers(KEPT, 'echo "0 foreign wait x" >"$SCRATCH_DIR/causes-new"'));
    });

    it("reports that offer as a final cause, after the steps for copied volumes, which refuse a recovery", () => {
        const shell = rollout("new False yes", ...KEPT);
        shell.run(`${GIVEN}
            ${named("clock_elapsed", "observe_events", "observe_conditions")}
            cause_of_pod() { :; }
            cause_refresh`);
        assert.match(
            shell.file("state/causes")!,
            /^- quorum final .*'Volumes from another namespace'\. Otherwise.* run etcd-cluster recover/,
        );
    });

    it("replaces a pod that refuses its volume although the new pods run no etcd", () => {
        const isSafe = (kind: string) =>
            rollout("old False yes")
                .has("state/causes", `0 ${kind} wait text`)
                .succeeds(`${GIVEN}\nrestart_new_revision_is_suspect() { :; }\nrestart_is_safe_without_quorum 0`);
        assert.deepEqual(["foreign", "member"].map(isSafe), [true, false]);
    });
});
