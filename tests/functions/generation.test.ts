// Recovery generations and volume rollbacks: what fences a member, and that the cluster-state ConfigMap alone never discards data.
import assert from "node:assert/strict";

import { Shell, voter } from "../support/shell/functions";

const START = ["member/start"];
const others = [voter(1), voter(2)];
const all = [voter(0), ...others];

/** Member a0 of cluster c1, with these lines in the cluster-state ConfigMap. */
const member = (...state: string[]) =>
    new Shell(START)
        .has("data/member-id", "a0")
        .has("data/cluster-id", "c1")
        .clusterState(...state);

describe("the ConfigMap's generation differs", () => {
    const differs = (generation: string | undefined, ...state: string[]) => {
        const shell = member(...state);
        return (generation ? shell.has("data/life", generation) : shell).succeeds(
            "cluster_state_read; generation_differs",
        );
    };

    it("when it names a recovery that this disk was not part of", () => {
        assert.equal(differs(undefined), false);
        assert.equal(differs(undefined, "recovered 1 a"), true);
        assert.equal(differs("0 x", "recovered 1 a"), true);
        assert.equal(differs("1 a", "recovered 1 a"), false);
        assert.equal(differs("1 a"), false);
    });

    it("when such a recovery has only begun, unless it was refused", () => {
        assert.equal(differs("1 a", "recovered 1 a", "recovery-begun 2 b"), true);
        assert.equal(differs("2 b", "recovered 1 a", "recovery-begun 2 b"), false);
        assert.equal(differs("1 a", "recovered 1 a", "recovery-begun 2 b", "recovery-refused 2 b"), false);
    });

    it("when it names another cluster and both IDs are known", () => {
        assert.equal(differs(undefined, "formed c1"), false);
        assert.equal(differs(undefined, "formed c2"), true);
        assert.equal(differs(undefined, "formed unknown"), false);
        const fresh = new Shell(START).clusterState("formed c2");
        assert.equal(fresh.succeeds("cluster_state_read; generation_differs"), false);
    });

    it("except while a restored disk has yet to publish its new cluster ID", () => {
        const restored = (...state: string[]) =>
            member("formed c0", ...state)
                .has("data/life", "0 a file")
                .has("data/unnoted", "0 a file")
                .succeeds("cluster_state_read; generation_differs");
        assert.equal(restored("recovery-begun 0 a file"), false);
        assert.equal(restored("recovery-begun 0 a file", "recovery-refused 0 a file"), true);
        assert.equal(restored("recovery-begun 1 b"), true);
        assert.equal(restored(), true);
        assert.equal(
            differs("0 a file", "formed c0", "recovery-begun 0 a file"),
            true,
            "this disk only joined that generation",
        );
    });
});

describe("data is superseded", () => {
    const isSuperseded = (ordinal: number, cluster: string, list: string[]) =>
        member("formed c2", "recovered 1 b").succeeds(
            `etcd_serves() { [ "$1" = ${ordinal} ]; }
            etcd_read_members() { CLUSTER=${cluster} LIST='${list.join("\n")}'; }
            cluster_state_read; generation_is_superseded`,
        );

    it("when the ConfigMap's generation serves and does not list this member", () => {
        assert.equal(isSuperseded(1, "c2", others), true);
        assert.equal(isSuperseded(1, "c1", others), true);
    });

    it("never by an unrelated cluster, a cluster that lists this member, or silence", () => {
        assert.equal(isSuperseded(1, "c3", others), false);
        assert.equal(isSuperseded(1, "c1", all), false);
        assert.equal(isSuperseded(1, "c2", all), false);
        assert.equal(isSuperseded(0, "c2", others), false, "a member does not ask itself");
        assert.equal(isSuperseded(7, "c2", others), false);
        assert.equal(
            member("formed c2").succeeds(
                "etcd_serves() { :; }; etcd_read_members() { return 1; }; cluster_state_read; generation_is_superseded",
            ),
            false,
        );
    });
});

describe("a member that has a leader and checks its generation", () => {
    const reconcile = (code: string, shell = member("formed c1", "recovered 1 b"), isLeader = 1) => {
        const { out } = shell.run(
            `kill() { echo "kills $1"; }
            generation_publish() { echo publishes; }
            etcd_has_quorum() { :; }
            generation_is_superseded() { return 1; }
            generation_has_all_members() { return 1; }
            ETCD=etcd IS_LEADER=${isLeader}
            ${code}
            cluster_state_read
            generation_reconcile && echo agrees || echo not`,
        );
        return [...out, ...(shell.file("state/fenced") ? ["fenced"] : [])].join();
    };

    it("continues when the ConfigMap names its generation", () => {
        assert.equal(reconcile("", member("formed c1").has("state/mismatch-since", "1")), "agrees");
    });

    it("adopts the generation if it joined while the ConfigMap lacked it", () => {
        const adopt = (members: string, generation = "") => {
            const shell = member("formed c1", "recovered 1 b", `recovered-members ${members}`).has(
                "data/life",
                generation,
            );
            return [reconcile("", shell), shell.file("data/life")];
        };
        assert.deepEqual(adopt("1 b|: a0 a2"), ["agrees", "1 b"]);
        assert.deepEqual(adopt("1 b|: a2 a0"), ["agrees", "1 b"]);
        assert.deepEqual(adopt("1 b|0 x: a0 a2", "0 x"), ["agrees", "1 b"]);
        assert.deepEqual(adopt("1 b|: a2 a00"), ["not", ""]);
        assert.deepEqual(adopt("1 a|: a0 a2"), ["not", ""], "the entry is for another generation");
        assert.deepEqual(adopt("1 b|: a0 a2", "2 c"), ["not", "2 c"], "a survivor that has recovered again");
    });

    it("stops etcd when the other generation is serving", () => {
        assert.equal(reconcile("generation_is_superseded() { :; }"), "kills etcd,not,fenced");
        assert.equal(
            reconcile("generation_is_superseded() { :; }\ngeneration_has_all_members() { :; }"),
            "kills etcd,not,fenced",
        );
    });

    it("rewrites the ConfigMap as leader when no disk could hold the other generation", () => {
        assert.equal(reconcile("generation_has_all_members() { :; }"), "publishes,not");
        assert.equal(reconcile("generation_has_all_members() { :; }", undefined, 0), "not");
        assert.equal(reconcile("generation_has_all_members() { :; }\netcd_has_quorum() { return 1; }"), "not");
        assert.equal(
            reconcile("generation_has_all_members() { :; }\nSTS_SEEN=no"),
            "not",
            "the set of disks is unknown",
        );
    });

    it("rewrites a ConfigMap that agreed recently, unless Pulumi requests the other generation", () => {
        const confirmed = () => member("formed c1", "recovered 1 b").has("state/cluster-state-agreed", "960");
        assert.equal(reconcile("clock_read() { NOW=1000; }", confirmed()), "publishes,not");
        assert.equal(reconcile("clock_read() { NOW=1006; }", confirmed()), "not", "long enough ago for a recovery");
        const requested = member("formed c1", "recovered 1 b", "recover-from 1 b").has(
            "state/cluster-state-agreed",
            "960",
        );
        assert.equal(reconcile("clock_read() { NOW=1000; }", requested), "kills etcd,not,fenced");
    });

    it("is fenced after 30 seconds without evidence, or at once when Pulumi requests the other generation", () => {
        const shell = member("formed c1", "recovered 1 b");
        assert.equal(reconcile("clock_read() { NOW=1000; }", shell), "not");
        assert.equal(reconcile("clock_read() { NOW=1029; }", shell), "not");
        assert.equal(reconcile("clock_read() { NOW=1030; }", shell), "kills etcd,not,fenced");
        const requested = member("formed c1", "recovery-begun 1 b", "recover-from 1 b");
        assert.equal(reconcile("", requested), "kills etcd,not,fenced");
    });

    it("counts its cluster as complete only when every ordinal confirms it", () => {
        const hasAllMembers = (code: string) =>
            member("formed c1").succeeds(
                `etcd_serves() { :; }\netcd_read_members() { CLUSTER=c1 LIST='${all.join("\n")}'; }\n${code}\ncluster_state_read; generation_has_all_members`,
            );
        assert.equal(hasAllMembers(""), true);
        assert.equal(hasAllMembers('etcd_serves() { [ "$1" != 2 ]; }'), false);
        assert.equal(hasAllMembers(`etcd_read_members() { CLUSTER=c2 LIST='${all.join("\n")}'; }`), false);
        assert.equal(hasAllMembers(`etcd_read_members() { CLUSTER=c1 LIST='${others.join("\n")}'; }`), false);
        assert.equal(hasAllMembers("etcd_read_members() { return 1; }"), false);
    });
});

describe("before etcd starts on existing data, a member", () => {
    const start = (code: string, shell: Shell) => {
        const { out, said } = shell.run(
            `n=0
            sleep() { n=$((n + 1)); if [ "$n" -gt 3 ]; then echo waits; exit 0; fi; }
            generation_is_superseded() { return 1; }
            preflight_recovery() { return 1; }
            recovery_begin() { echo begins; }
            ${code}
            fence_await_generation
            echo continues`,
        );
        return { out: out.join(), said, superseded: shell.file("state/superseded") };
    };
    const recoveredElsewhere = (...state: string[]) => member("formed c1", "recovered 1 b", ...state);

    it("is fenced by a generation that both Pulumi and the ConfigMap name", () => {
        const fenced = start("", recoveredElsewhere("recover-from 1 b"));
        assert.equal(fenced.out, "waits");
        assert.equal(fenced.superseded, undefined);
        assert.match(
            fenced.said,
            /HELD: ConfigMap marker says that the cluster was recovered from another member's disk/,
        );
        assert.equal(start("", recoveredElsewhere()).out, "continues", "the ConfigMap alone does not fence");
        assert.equal(
            start("", recoveredElsewhere().has("state/fenced")).out,
            "waits",
            "etcd was already stopped for it",
        );
        assert.equal(
            start("", member("formed c1").has("state/fenced")).out,
            "continues",
            "the ConfigMap was corrected",
        );
    });

    it("is superseded when the other generation serves, whatever Pulumi requests", () => {
        for (const request of [[], ["recover-from 2 c"]]) {
            const { out, superseded } = start("generation_is_superseded() { :; }", recoveredElsewhere(...request));
            assert.deepEqual([out, superseded], ["continues", "yes"]);
        }
        assert.equal(
            start("generation_is_superseded() { :; }", member("formed c1")).superseded,
            undefined,
            "the ConfigMap names this generation",
        );
    });

    it("stays fenced until the other generation serves or a recovery from this disk is requested", () => {
        const supersededRun = start("generation_is_superseded() { :; }", recoveredElsewhere("recover-from 1 b"));
        assert.deepEqual([supersededRun.out, supersededRun.superseded], ["continues", "yes"]);
        const asked = start("preflight_recovery() { :; }", recoveredElsewhere("recover-from 1 b"));
        assert.deepEqual([asked.out, asked.superseded], ["begins,continues", undefined]);
    });

    it("is replaced if its volume was rolled back, even though it is still listed", () => {
        const copy = (code: string) => {
            const shell = recoveredElsewhere("recover-from 1 b", "epoch-0 a0 9").has("data/epoch", "4");
            const { out } = start(`generation_disk_is_replaceable() { ${code}; }`, shell);
            return [out, shell.file("state/superseded")];
        };
        assert.deepEqual(copy(":"), ["continues", "yes"]);
        assert.deepEqual(copy("false"), ["waits", undefined]);
        assert.equal(
            start("generation_disk_is_replaceable() { :; }", recoveredElsewhere("recover-from 1 b")).out,
            "waits",
            "the volume was not rolled back",
        );
    });

    it("waits for an unreachable API server only if it was already fenced", () => {
        const apiDown = "cluster_state_read() { return 1; }";
        assert.equal(start(apiDown, recoveredElsewhere("recover-from 1 b")).out, "continues");
        assert.equal(start(apiDown, recoveredElsewhere().has("state/fenced")).out, "waits");
        const fenced = start(apiDown, recoveredElsewhere().has("data/newer-life", "1 b"));
        assert.equal(fenced.out, "waits");
        assert.match(
            fenced.said,
            /HELD: the cluster was recovered from another member's disk, .*; ConfigMap marker .* cannot be read/,
        );
    });

    it("stays fenced when the ConfigMap is lost and the pod is recreated", () => {
        const requested = recoveredElsewhere("recover-from 1 b");
        start("", requested);
        assert.equal(requested.file("data/newer-life"), "1 b");
        const lost = (...state: string[]) => start("", member(...state).has("data/newer-life", "1 b")).out;
        const published = 'cluster_state_compare_and_set "formed":"unknown","recovered":"1 b"';
        assert.match(
            lost("size-at-formation 3"),
            new RegExp(`^cluster_state_compare_and_set "initialClusterSize":"3",.*,${published},.*waits$`),
        );
        assert.match(lost("initialClusterSize 3", "recovery-refused 1 b"), new RegExp(`^${published},.*waits$`));
        assert.match(lost("formed unknown"), new RegExp(`^${published},.*waits$`));
        const left = lost("initialClusterSize 3", "recover-from 0 old file");
        assert.match(
            left,
            /^cluster_state_compare_and_set "formed":"unknown","recovery-refused":"0 old file","recovered":"1 b",/,
        );
        assert.equal(lost("formed c1", "recover-from 1 b"), "waits", "the ConfigMap predates the recovery");
        assert.equal(lost("formed c1", "recover-from 1 b", "recovery-refused 1 b"), "continues");
        assert.equal(lost("formed c1"), "continues", "a ConfigMap with the cluster ID is trusted");
        assert.equal(start("", member().has("data/newer-life", "1 b").has("data/life", "1 b")).out, "continues");
    });
});

describe("a rolled-back volume", () => {
    const disk = (epoch: number, ...state: string[]) => {
        const shell = member("formed c1", "size-at-formation 3", ...state).has("data/default.etcd/member/wal/0.wal");
        return epoch > 0 ? shell.has("data/epoch", String(epoch)) : shell;
    };
    const start = (code: string, shell: Shell) => {
        const { out, said } = shell.run(
            `n=0
            sleep() { n=$((n + 1)); if [ "$n" -gt 1 ]; then echo waits; exit 0; fi; }
            generation_is_superseded() { return 1; }
            etcd_ask_others() { return 1; }
            preflight_recovery() { return 1; }
            recovery_begin() { echo begins; }
            ${code}
            fence_await_generation
            fence_await_rollback
            echo continues`,
        );
        const [epoch, record] = [shell.file("data/epoch"), shell.file("data/held")];
        return { out, said, superseded: shell.file("state/superseded"), epoch, record };
    };

    it("is detected by an epoch below the one in the ConfigMap", () => {
        const isRolledBack = (epoch: number, line: string) =>
            disk(epoch, line).succeeds("cluster_state_read; epoch_is_rolled_back");
        assert.equal(isRolledBack(4, "epoch-0 a0 5"), true);
        assert.equal(isRolledBack(0, "epoch-0 a0 5"), false, "the volume has no epoch yet");
        assert.equal(isRolledBack(5, "epoch-0 a0 5"), false);
        assert.equal(isRolledBack(10, "epoch-0 a0 9"), false);
        assert.equal(isRolledBack(4, "epoch-0 a0 1000000000"), true);
        assert.equal(isRolledBack(4, "epoch-0 b0 5"), true, "the volume predates a member replacement");
        assert.equal(isRolledBack(4, "epoch-1 a0 5"), false);
        assert.equal(isRolledBack(4, "epoch-0 a0 many"), false);
    });

    it("is replaced when a quorum of its cluster answers", () => {
        const replaced = start('etcd_ask_others() { echo "asks $2"; }', disk(4, "epoch-0 a0 5"));
        assert.deepEqual([replaced.out.join(), replaced.superseded], ["asks c1,continues", "yes"]);
        const recovered = "generation_is_superseded() { :; }";
        assert.equal(
            start(recovered, disk(4, "epoch-0 a0 5", "recovered 1 b")).superseded,
            "yes",
            "a later generation is serving",
        );
        assert.equal(start(recovered, disk(4, "epoch-0 a0 5")).superseded, undefined);
    });

    it("can be recovered from on request", () => {
        const asked = start("preflight_recovery() { :; }", disk(4, "epoch-0 a0 5"));
        assert.deepEqual([asked.out.join(), asked.superseded], ["begins,continues", undefined]);
        assert.equal(start("", disk(4, "epoch-0 a0 5").has("data/recovering", "0 a")).out.join(), "continues");
    });

    it("is fenced otherwise, and the status says why", () => {
        const waits = start("", disk(4, "epoch-0 a0 5"));
        assert.deepEqual([waits.out.at(-1), waits.superseded, waits.epoch], ["waits", undefined, "4"]);
        assert.match(
            waits.said,
            /HELD: the volume of set-0 was rolled back: it is at epoch 4 but was last seen at 5\./,
        );
    });

    it("is accepted only by an acceptVolumes value that was set after the rollback was recorded", () => {
        const first = start("", disk(4, "epoch-0 a0 5", "accept-volumes old"));
        assert.deepEqual([first.out.at(-1), first.record], ["waits", "a0 4 5 old"], "the value predates this rollback");
        const accepts = 'accept_step() { : >"$DATA_ROOT/recovering"; }';
        const fenced = (record: string, ...state: string[]) =>
            start(accepts, disk(4, ...state).has("data/held", record));
        assert.equal(fenced("a0 4 5 old", "epoch-0 a0 5", "accept-volumes new").out.at(-1), "continues");
        assert.equal(fenced("a0 4 5 ", "epoch-0 a0 5", "accept-volumes new").out.at(-1), "continues");
        assert.equal(fenced("a0 4 5 old", "epoch-0 a0 5", "accept-volumes old").out.at(-1), "waits");
        assert.equal(fenced("a0 4 5 old", "epoch-0 a0 5").out.at(-1), "waits");
        const later = fenced("a0 4 5 old", "epoch-0 a0 6", "accept-volumes new");
        assert.deepEqual(
            [later.out.at(-1), later.record],
            ["waits", "a0 4 6 new"],
            "the record is for another rollback",
        );
        const readOnly = start("file_write_durable() { return 1; }", disk(4, "epoch-0 a0 5", "accept-volumes new"));
        assert.equal(readOnly.out.at(-1), "waits", "it is unknown whether the value is new");
        assert.match(readOnly.said, /The volume is not writable: fix that/);
        const unread = start("", member("formed c1", "epoch-0 a0 5").has("data/epoch", "4"));
        assert.equal(unread.record, undefined, "acceptVolumes is unknown without the request ConfigMap");
    });

    it("stays fenced whatever happens to the ConfigMap or the pod", () => {
        const fenced = (...state: string[]) => disk(4, ...state).has("data/held", "a0 4 5 old");
        const waits = (code: string, shell: Shell) => assert.equal(start(code, shell).out.at(-1), "waits");
        waits("", fenced());
        waits("", fenced("epoch-0 a0 3"));
        waits("", fenced("epoch-0 b0 3"));
        waits("cluster_state_read() { return 1; }", fenced());
        assert.equal(
            start("", fenced().has("data/member-id", "b0")).out.at(-1),
            "continues",
            "that was another member",
        );
        assert.equal(start("", fenced().has("data/epoch", "3")).out.at(-1), "continues", "etcd has run since");
        const lost = member("initialClusterSize 3").has("data/epoch", "4").has("data/held", "a0 4 5 old");
        assert.ok(
            start("", lost).out.includes('cluster_state_compare_and_set "formed":"unknown"'),
            "other pods wait for this",
        );
        const replaced = start('etcd_ask_others() { echo "asks $2"; }', fenced());
        assert.deepEqual([replaced.out.join(), replaced.superseded], ["asks c1,continues", "yes"]);
    });

    it("gets an epoch above all known ones once etcd starts on it", () => {
        const shell = disk(4, "epoch-0 a0 7").has("data/held", "a0 4 9 old");
        shell.run("cluster_state_read\nepoch_increment\nlaunch_reset_state");
        assert.deepEqual([shell.file("data/epoch"), shell.file("data/held")], ["10", undefined]);
        const replaced = disk(0, "epoch-0 b0 7");
        replaced.run("cluster_state_read\nepoch_increment");
        assert.equal(replaced.file("data/epoch"), "8", "a replacement volume continues the count");
    });

    it("is recorded as soon as it is detected, even if the StatefulSet cannot be read", () => {
        const gone = start("kube_read_statefulset() { KUBE_ERROR=gone; return 1; }", disk(4, "epoch-0 a0 5"));
        assert.deepEqual([gone.out.at(-1), gone.record], ["waits", "a0 4 5"]);
    });

    it("starts while the API server is unreachable, because a restart must not depend on it", () => {
        const apiDown = start("cluster_state_read() { return 1; }", disk(4, "epoch-0 a0 5"));
        assert.deepEqual(apiDown.out, ["continues"]);
        const later =
            "n=0; kube_read_statefulset() { n=$((n + 1)); [ $n != 2 ]; }\nsleep() { if [ $n -gt 3 ]; then echo waits; exit; fi; }";
        assert.equal(start(later, disk(4, "epoch-0 a0 5")).out.at(-1), "waits", "a fenced member stays fenced");
    });

    it("is detectable because the epoch is written to the volume before it is published", () => {
        const shell = disk(4, "epoch-0 a0 4");
        const { out } = shell.run(
            "clock_every() { :; }\ncluster_state_read\nepoch_increment\nepoch_reconcile\nepoch_reconcile",
        );
        assert.deepEqual(
            out,
            ["cluster_state_set epoch-0 a0 5", "cluster_state_set epoch-0 a0 6"],
            "every ten minutes as well",
        );
        assert.equal(shell.file("data/epoch"), "6");
        const failed = disk(4);
        failed.run("clock_every() { :; }\ncluster_state_set() { return 1; }\nepoch_reconcile");
        assert.equal(failed.file("state/epoch-published"), undefined, "publishing is retried");
    });

    it("is detectable because the epoch is published again to a recreated or restored ConfigMap", () => {
        const publish = (seen: string, ...state: string[]) => {
            const shell = disk(5, ...state).has("state/epoch-published", "a0 5");
            return shell.run(
                `clock_every() { [ $1 = 5 ]; }\ncluster_state_read\nCLUSTER_STATE_SEEN=${seen}\nepoch_reconcile`,
            ).out;
        };
        assert.deepEqual(publish("yes"), ["cluster_state_set epoch-0 a0 6"]);
        assert.deepEqual(publish("yes", "epoch-0 a0 4"), ["cluster_state_set epoch-0 a0 6"]);
        assert.deepEqual(publish("yes", "epoch-0 a0 9"), ["cluster_state_set epoch-0 a0 10"]);
        assert.deepEqual(publish("yes", "epoch-0 a0 5"), []);
        assert.deepEqual(publish("no"), []);
    });
});
