// Who may take over another stack's volume, how its root password is replaced, and what the rollout reports meanwhile.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";
import { failing, named } from "../support/shell/stubs";

/** The PVC of ordinal N has the UID NNNNNNNN-rest, and only two exist. */
const PVCS = `kube() {
    for name in "$@"; do case $name in datadir-set-[01]) i=\${name##*-}; echo "$name $i$i$i$i$i$i$i$i-rest" ;; esac; done
}`;
const CONFIRMED = "kept-volumes 0-00000000,1-11111111";
const KEPT = ["kept old c1", "formed unknown"];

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
            assert.deepEqual(out, ["cluster_state_set member-0 foreign old"]);
        }
    });

    it("is kept only after the cluster state names its cluster and rules out a bootstrap", () => {
        const first = decide(member(CONFIRMED));
        assert.equal(first.out[0], 'cluster_state_compare_and_set "kept":"old c1"');
        assert.deepEqual(first.result, [false, undefined]);
        const second = decide(member(CONFIRMED, KEPT[0]!));
        assert.deepEqual([second.out[0], second.result], ["fence_publish", [false, undefined]]);
        for (const kept of ["kept old c2", "kept older c1"]) {
            assert.deepEqual(decide(member(CONFIRMED, kept, "formed unknown")).result, [true, "volume"]);
        }
    });

    it("is kept in one round if its claim succeeds, but not if a read in between fails", () => {
        const isKept = (failingRead: number) =>
            decide(
                member(CONFIRMED),
                `cluster_state_compare_and_set() { echo '${KEPT[0]}' >>"$STATE_DIR/cluster-state"; }
                fence_publish() { echo '${KEPT[1]}' >>"$STATE_DIR/cluster-state"; }
                reads=0
                cluster_state_read() {
                    cp "$STATE_DIR/cluster-state" "$STATE_DIR/cluster-state.$$"
                    [ $((reads += 1)) != ${failingRead} ]
                }`,
            ).result[0];
        assert.deepEqual([0, 2, 3].map(isKept), [true, false, false]);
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
        assert.deepEqual(decide(member(...KEPT), SERVING).result, [true, undefined]);
        assert.deepEqual(decide(member(CONFIRMED, ...KEPT).has("data/joining")).result, [true, undefined]);
    });

    it("stays refused while anything cannot be read or written", () => {
        for (const name of ["kube", "kube_read_statefulset", "cluster_state_set", "inherit_mark"]) {
            assert.equal(decide(member(CONFIRMED, ...KEPT), failing(name)).result[0], false, name);
        }
        assert.match(decide(member(), failing("cluster_state_read")).said, /ConfigMap marker cannot be read/);
        for (const code of [failing("kube"), "kube() { :; }"]) {
            assert.match(decide(member(), code).said, /The PVCs cannot be read/);
        }
    });
});

describe("an unknown root password", () => {
    const finish = (kind: string, deletion: string, post = ":") => {
        const shell = member().has("data/inherited", kind).has("secrets/root-password/password", "new");
        const { out } = shell.run(`exec 3>&1\nINHERITED=${kind}\n${named("kill")}
            timeout() { ${deletion ? `echo '${deletion}' >&2; return 1` : ":"}; }
            root_post() { echo "$3" >&3; echo '{"header":{}, "alarms":[{"memberID":"7", "alarm":"NOSPACE"}]}'; ${post}; }
            inherit_finish; if [ ! -e "$DATA_ROOT/inherited" ]; then inherit_finish; fi`);
        assert.equal(out.includes("kill"), shell.file("data/inherited") === undefined);
        return out;
    };
    const CHANGE = '{"name":"root","password":"new"}';
    const ALARMS = ['{"action":"GET"}', '{"action":"DEACTIVATE","memberID":"7","alarm":"NOSPACE"}'];

    it("is replaced once, and only a snapshot loses its alarms", () => {
        assert.deepEqual(finish("volume", "user name is empty"), [CHANGE, "kill"]);
        assert.deepEqual(finish("snapshot", "user name is empty"), [CHANGE, ...ALARMS, "kill"]);
        assert.deepEqual([finish("volume", ""), finish("volume", "user name not found")], [["kill"], ["kill"]]);
    });

    it("ends in a restart that is not reported like a crash", () => {
        const report = (shell: Shell) => shell.run("INHERITED=volume PAUSE=1\nhandle_exit 143 5").said;
        assert.equal(report(member()), "");
        assert.match(report(member().has("data/inherited")), /exited on its own/);
    });

    it("keeps etcd from its clients until every step has worked", () => {
        assert.deepEqual(finish("volume", "deadline exceeded"), []);
        assert.deepEqual(finish("volume", "user name is empty", "false"), [CHANGE]);
        assert.deepEqual(finish("snapshot", "", "false"), [ALARMS[0]]);
        assert.deepEqual(finish("snapshot", "", 'text_contains GET "$3"'), ALARMS);
    });

    it("does not count as being replaced if a step fails, and is offered no command without the PVCs", () => {
        const given = `${PVCS}\n${named("kill")}\ncluster_state_read`;
        for (const name of ["inherit_mark", "kill"]) {
            assert.ok(!member("version 1", CONFIRMED).succeeds(`${given}\n${failing(name)}\nauth_inherit`), name);
        }
        assert.deepEqual(member("version 1").run(`${given}\n${failing("kube")}\nauth_kept_volumes_hint`).out, []);
    });

    it("on this stack's own data is replaced only if confirmed, and never after a finished rollout", () => {
        const attempt = (...state: string[]) =>
            member(...state)
                .run(`${PVCS}\n${named("kill")}\ncluster_state_read\nauth_inherit || auth_kept_volumes_hint`)
                .out.join();
        assert.equal(attempt("version 1", CONFIRMED), "kill");
        assert.match(attempt("version 1"), /confirmKeptVolumes 0-00000000,1-11111111/);
        assert.deepEqual([attempt("version 1", CONFIRMED, "rolled-out x"), attempt(CONFIRMED)], ["", ""]);
    });
});

describe("the rollout beside kept volumes", () => {
    const rollout = (pod: string, ...state: string[]) =>
        new Shell(["rollout/rollout"]).has("state/pods", `0 uid ${pod}`).clusterState(...state);
    const GIVEN = `${PVCS}\ncluster_state_read; REVISION=new STS_REPLICAS=1; ${failing("etcd_http_get")}`;

    it("names both steps, and waits only for a pod that is too old to know the confirmation", () => {
        const cause = (revision: string, ...state: string[]) =>
            rollout(`${revision} False yes`, "member-0 foreign old", ...state)
                .run(`${GIVEN}\ncause_of_foreign_volume 0 ''`)
                .out.join();
        assert.match(cause("old"), /^foreign final .*To keep the data.*start empty/);
        assert.match(cause("new", CONFIRMED), /^foreign final /);
        assert.match(cause("old", CONFIRMED), /^foreign wait /);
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

    it("reports that offer as a final cause", () => {
        const shell = rollout("new False yes", ...KEPT);
        shell.run(`${GIVEN}
            ${named("clock_elapsed", "observe_events", "observe_conditions")}
            cause_of_pod() { :; }
            cause_refresh`);
        assert.match(shell.file("state/causes")!, /^- quorum final .*run etcd-cluster recover/);
    });

    it("replaces a pod that refuses its volume although the new pods run no etcd", () => {
        const isSafe = (kind: string) =>
            rollout("old False yes")
                .has("state/causes", `0 ${kind} wait text`)
                .succeeds(`${GIVEN}\nrestart_new_revision_is_suspect() { :; }\nrestart_is_safe_without_quorum 0`);
        assert.deepEqual(["foreign", "member"].map(isSafe), [true, false]);
    });
});
