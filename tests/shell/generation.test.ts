// Two lives of a cluster, and a disk that went back in time: what is believed, what is done, and that no line of the marker alone
// ever makes data void.
import assert from "assert";

import { Shell, voter } from "../support/shell/functions";

const LIBRARIES = ["member/start"];
const others = [voter(1), voter(2)];
const all = [voter(0), ...others];

/** A member of cluster c1 whose ID is a0, with a marker. */
const member = (...marker: string[]) =>
    new Shell(LIBRARIES)
        .has("data/member-id", "a0")
        .has("data/cluster-id", "c1")
        .marker(...marker);

describe("the marker names another life", () => {
    const outlived = (life: string | undefined, ...marker: string[]) => {
        const shell = member(...marker);
        return (life ? shell.has("data/life", life) : shell).succeeds("cluster_state_read; generation_differs");
    };

    it("when it names a recovery that this disk was not part of", () => {
        assert.equal(outlived(undefined), false);
        assert.equal(outlived(undefined, "recovered 1 a"), true);
        assert.equal(outlived("0 x", "recovered 1 a"), true);
        assert.equal(outlived("1 a", "recovered 1 a"), false);
        assert.equal(outlived("1 a"), false);
    });

    it("also one that has only begun, unless it was refused", () => {
        assert.equal(outlived("1 a", "recovered 1 a", "recovery-begun 2 b"), true);
        assert.equal(outlived("2 b", "recovered 1 a", "recovery-begun 2 b"), false);
        assert.equal(outlived("1 a", "recovered 1 a", "recovery-begun 2 b", "recovery-refused 2 b"), false);
    });

    it("or another cluster, where both IDs are known", () => {
        assert.equal(outlived(undefined, "formed c1"), false);
        assert.equal(outlived(undefined, "formed c2"), true);
        assert.equal(outlived(undefined, "formed unknown"), false);
        const fresh = new Shell(LIBRARIES).marker("formed c2");
        assert.equal(fresh.succeeds("cluster_state_read; generation_differs"), false);
    });

    it("but not by the ID of before, while the disk that was restored has still to tell its own", () => {
        const restored = (...marker: string[]) =>
            member("formed c0", ...marker)
                .has("data/life", "0 a file")
                .has("data/unnoted", "0 a file")
                .succeeds("cluster_state_read; generation_differs");
        assert.equal(restored("recovery-begun 0 a file"), false);
        assert.equal(restored("recovery-begun 0 a file", "recovery-refused 0 a file"), true);
        assert.equal(restored("recovery-begun 1 b"), true);
        assert.equal(restored(), true);
        assert.equal(outlived("0 a file", "formed c0", "recovery-begun 0 a file"), true, "it has only joined");
    });
});

describe("data is overtaken", () => {
    const gives = (ordinal: number, cluster: string, list: string[]) =>
        member("formed c2", "recovered 1 b").succeeds(
            `etcd_serves() { [ "$1" = ${ordinal} ]; }
            etcd_read_members() { CLUSTER=${cluster} LIST='${list.join("\n")}'; }
            cluster_state_read; generation_is_superseded`,
        );

    it("when the life that the marker names serves without it: another cluster, or a list without its ID", () => {
        assert.equal(gives(1, "c2", others), true);
        assert.equal(gives(1, "c1", others), true);
    });

    it("not by a cluster that the marker does not name, by its own, or by silence", () => {
        assert.equal(gives(1, "c3", others), false);
        assert.equal(gives(1, "c1", all), false);
        assert.equal(gives(1, "c2", all), false);
        assert.equal(gives(0, "c2", others), false, "it is not asked itself");
        assert.equal(gives(7, "c2", others), false);
        assert.equal(
            member("formed c2").succeeds(
                "etcd_serves() { :; }; etcd_read_members() { return 1; }; cluster_state_read; generation_is_superseded",
            ),
            false,
        );
    });
});

describe("a member with a leader whose marker names another life", () => {
    const settles = (code: string, shell = member("formed c1", "recovered 1 b"), leads = 1) => {
        const { out } = shell.run(
            `kill() { echo "ends $1"; }
            generation_publish() { echo tells; }
            etcd_has_quorum() { :; }
            generation_is_superseded() { return 1; }
            generation_has_all_members() { return 1; }
            ETCD=etcd IS_LEADER=${leads}
            ${code}
            cluster_state_read
            generation_reconcile && echo agrees || echo not`,
        );
        return [...out, ...(shell.file("state/fenced") ? ["steps aside"] : [])].join();
    };

    it("goes on when it names this one", () => {
        assert.equal(settles("", member("formed c1").has("state/mismatch-since", "1")), "agrees");
    });

    it("learns from it that it is of that life, when it joined while the marker had forgotten it", () => {
        const learns = (members: string, life = "") => {
            const shell = member("formed c1", "recovered 1 b", `recovered-members ${members}`).has("data/life", life);
            return [settles("", shell), shell.file("data/life")];
        };
        assert.deepEqual(learns("1 b|: a0 a2"), ["agrees", "1 b"]);
        assert.deepEqual(learns("1 b|: a2 a0"), ["agrees", "1 b"]);
        assert.deepEqual(learns("1 b|0 x: a0 a2", "0 x"), ["agrees", "1 b"]);
        assert.deepEqual(learns("1 b|: a2 a00"), ["not", ""]);
        assert.deepEqual(learns("1 a|: a0 a2"), ["not", ""], "that was about another one");
        assert.deepEqual(learns("1 b|: a0 a2", "2 c"), ["not", "2 c"], "a survivor that has recovered again");
    });

    it("ends etcd when that life serves", () => {
        assert.equal(settles("generation_is_superseded() { :; }"), "ends etcd,not,steps aside");
        assert.equal(
            settles("generation_is_superseded() { :; }\ngeneration_has_all_members() { :; }"),
            "ends etcd,not,steps aside",
        );
    });

    it("writes it again, as leader, when there is no disk left that could hold that life", () => {
        assert.equal(settles("generation_has_all_members() { :; }"), "tells,not");
        assert.equal(settles("generation_has_all_members() { :; }", undefined, 0), "not");
        assert.equal(settles("generation_has_all_members() { :; }\netcd_has_quorum() { return 1; }"), "not");
        assert.equal(
            settles("generation_has_all_members() { :; }\nSTS_SEEN=no"),
            "not",
            "nobody knows which disks there are",
        );
    });

    it("or when it has watched all the time, unless Pulumi asks for the same", () => {
        const watched = () => member("formed c1", "recovered 1 b").has("state/cluster-state-agreed", "960");
        assert.equal(settles("clock_read() { NOW=1000; }", watched()), "tells,not");
        assert.equal(settles("clock_read() { NOW=1006; }", watched()), "not", "long enough ago for a recovery");
        const backed = member("formed c1", "recovered 1 b", "recover-from 1 b").has(
            "state/cluster-state-agreed",
            "960",
        );
        assert.equal(settles("clock_read() { NOW=1000; }", backed), "ends etcd,not,steps aside");
    });

    it("waits half a minute for one of these, and holds then; at once when Pulumi asks for that life", () => {
        const shell = member("formed c1", "recovered 1 b");
        assert.equal(settles("clock_read() { NOW=1000; }", shell), "not");
        assert.equal(settles("clock_read() { NOW=1029; }", shell), "not");
        assert.equal(settles("clock_read() { NOW=1030; }", shell), "ends etcd,not,steps aside");
        const backed = member("formed c1", "recovery-begun 1 b", "recover-from 1 b");
        assert.equal(settles("", backed), "ends etcd,not,steps aside");
    });

    it("is alone in its cluster only when every ordinal says so", () => {
        const live = (code: string) =>
            member("formed c1").succeeds(
                `etcd_serves() { :; }\netcd_read_members() { CLUSTER=c1 LIST='${all.join("\n")}'; }\n${code}\ncluster_state_read; generation_has_all_members`,
            );
        assert.equal(live(""), true);
        assert.equal(live('etcd_serves() { [ "$1" != 2 ]; }'), false);
        assert.equal(live(`etcd_read_members() { CLUSTER=c2 LIST='${all.join("\n")}'; }`), false);
        assert.equal(live(`etcd_read_members() { CLUSTER=c1 LIST='${others.join("\n")}'; }`), false);
        assert.equal(live("etcd_read_members() { return 1; }"), false);
    });
});

describe("before etcd starts on data", () => {
    const awaits = (code: string, shell: Shell) => {
        const { out, said } = shell.run(
            `n=0
            sleep() { n=$((n + 1)); if [ "$n" -gt 3 ]; then echo waits; exit 0; fi; }
            generation_is_superseded() { return 1; }
            preflight_recovery() { return 1; }
            recovery_begin() { echo begins; }
            ${code}
            fence_await_generation
            echo goes on`,
        );
        return { out: out.join(), said, void: shell.file("state/superseded") };
    };
    const named = (...marker: string[]) => member("formed c1", "recovered 1 b", ...marker);

    it("a life that Pulumi and the marker name holds it", () => {
        const held = awaits("", named("recover-from 1 b"));
        assert.equal(held.out, "waits");
        assert.equal(held.void, undefined);
        assert.match(
            held.said,
            /HELD: ConfigMap marker says that the cluster was recovered from another member's disk/,
        );
        assert.equal(awaits("", named()).out, "goes on", "a line of the marker alone does not");
        assert.equal(awaits("", named().has("state/fenced")).out, "waits", "etcd was ended for it");
        assert.equal(awaits("", member("formed c1").has("state/fenced")).out, "goes on", "it was corrected");
    });

    it("where a member of that life serves it is not started, whatever Pulumi asks for by now", () => {
        for (const request of [[], ["recover-from 2 c"]]) {
            const { out, void: overtaken } = awaits("generation_is_superseded() { :; }", named(...request));
            assert.deepEqual([out, overtaken], ["goes on", "yes"]);
        }
        assert.equal(
            awaits("generation_is_superseded() { :; }", member("formed c1")).void,
            undefined,
            "the marker names this life",
        );
    });

    it("until that life serves, or a person asks for this disk", () => {
        const overtaken = awaits("generation_is_superseded() { :; }", named("recover-from 1 b"));
        assert.deepEqual([overtaken.out, overtaken.void], ["goes on", "yes"]);
        const asked = awaits("preflight_recovery() { :; }", named("recover-from 1 b"));
        assert.deepEqual([asked.out, asked.void], ["begins,goes on", undefined]);
    });

    it("a copy of the disk from before is replaced, though its member is in the list", () => {
        const copy = (code: string) => {
            const shell = named("recover-from 1 b", "epoch-0 a0 9").has("data/epoch", "4");
            const { out } = awaits(`generation_disk_is_replaceable() { ${code}; }`, shell);
            return [out, shell.file("state/superseded")];
        };
        assert.deepEqual(copy(":"), ["goes on", "yes"]);
        assert.deepEqual(copy("false"), ["waits", undefined]);
        assert.equal(
            awaits("generation_disk_is_replaceable() { :; }", named("recover-from 1 b")).out,
            "waits",
            "it is no copy",
        );
    });

    it("an API server that is away holds nobody but those that were held", () => {
        const away = "cluster_state_read() { return 1; }";
        assert.equal(awaits(away, named("recover-from 1 b")).out, "goes on");
        assert.equal(awaits(away, named().has("state/fenced")).out, "waits");
        const held = awaits(away, named().has("data/newer-life", "1 b"));
        assert.equal(held.out, "waits");
        assert.match(
            held.said,
            /HELD: the cluster was recovered from another member's disk, .*; ConfigMap marker .* cannot be read/,
        );
    });

    it("whoever is held stays so when the marker is lost, and the pod made anew", () => {
        const backed = named("recover-from 1 b");
        awaits("", backed);
        assert.equal(backed.file("data/newer-life"), "1 b");
        const lost = (...marker: string[]) => awaits("", member(...marker).has("data/newer-life", "1 b")).out;
        const tells = 'cluster_state_compare_and_set "formed":"unknown","recovered":"1 b"';
        assert.match(
            lost("size-at-formation 3"),
            new RegExp(`^cluster_state_compare_and_set "initialClusterSize":"3",.*,${tells},.*waits$`),
        );
        assert.match(lost("initialClusterSize 3", "recovery-refused 1 b"), new RegExp(`^${tells},.*waits$`));
        assert.match(lost("formed unknown"), new RegExp(`^${tells},.*waits$`));
        const left = lost("initialClusterSize 3", "recover-from 0 old file");
        assert.match(
            left,
            /^cluster_state_compare_and_set "formed":"unknown","recovery-refused":"0 old file","recovered":"1 b",/,
        );
        assert.equal(lost("formed c1", "recover-from 1 b"), "waits", "a marker of before the recovery");
        assert.equal(lost("formed c1", "recover-from 1 b", "recovery-refused 1 b"), "goes on");
        assert.equal(lost("formed c1"), "goes on", "a marker that knows the cluster counts");
        assert.equal(awaits("", member().has("data/newer-life", "1 b").has("data/life", "1 b")).out, "goes on");
    });
});

describe("a disk that went back in time", () => {
    const disk = (epoch: number, ...marker: string[]) => {
        const shell = member("formed c1", "size-at-formation 3", ...marker).has("data/default.etcd/member/wal/0.wal");
        return epoch > 0 ? shell.has("data/epoch", String(epoch)) : shell;
    };
    const awaits = (code: string, shell: Shell) => {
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
            echo goes on`,
        );
        const [epoch, held] = [shell.file("data/epoch"), shell.file("data/held")];
        return { out, said, void: shell.file("state/superseded"), epoch, held };
    };

    it("is one that is behind what the marker knows of this ordinal's disk", () => {
        const back = (epoch: number, line: string) =>
            disk(epoch, line).succeeds("cluster_state_read; epoch_is_rolled_back");
        assert.equal(back(4, "epoch-0 a0 5"), true);
        assert.equal(back(0, "epoch-0 a0 5"), false, "it was never counted");
        assert.equal(back(5, "epoch-0 a0 5"), false);
        assert.equal(back(10, "epoch-0 a0 9"), false);
        assert.equal(back(4, "epoch-0 a0 1000000000"), true);
        assert.equal(back(4, "epoch-0 b0 5"), true, "it is from before its member was replaced");
        assert.equal(back(4, "epoch-1 a0 5"), false);
        assert.equal(back(4, "epoch-0 a0 many"), false);
    });

    it("is replaced when a quorum of its cluster answers", () => {
        const replaced = awaits('etcd_ask_others() { echo "asks $2"; }', disk(4, "epoch-0 a0 5"));
        assert.deepEqual([replaced.out.join(), replaced.void], ["asks c1,goes on", "yes"]);
        const recovered = "generation_is_superseded() { :; }";
        assert.equal(awaits(recovered, disk(4, "epoch-0 a0 5", "recovered 1 b")).void, "yes", "a later life serves");
        assert.equal(awaits(recovered, disk(4, "epoch-0 a0 5")).void, undefined);
    });

    it("is gone on from when a person asks for that", () => {
        const asked = awaits("preflight_recovery() { :; }", disk(4, "epoch-0 a0 5"));
        assert.deepEqual([asked.out.join(), asked.void], ["begins,goes on", undefined]);
        assert.equal(awaits("", disk(4, "epoch-0 a0 5").has("data/recovering", "0 a")).out.join(), "goes on");
    });

    it("waits otherwise, and says what a person can do", () => {
        const waits = awaits("", disk(4, "epoch-0 a0 5"));
        assert.deepEqual([waits.out.at(-1), waits.void, waits.epoch], ["waits", undefined, "4"]);
        assert.match(
            waits.said,
            /HELD: the volume of set-0 was rolled back: it is at epoch 4 but was last seen at 5\./,
        );
    });

    it("is taken as it is by a word that came after it was held", () => {
        const first = awaits("", disk(4, "epoch-0 a0 5", "accept-volumes old"));
        assert.deepEqual([first.out.at(-1), first.held], ["waits", "a0 4 5 old"], "that word was about something else");
        const held = (note: string, ...marker: string[]) => awaits("", disk(4, ...marker).has("data/held", note));
        assert.equal(held("a0 4 5 old", "epoch-0 a0 5", "accept-volumes new").out.at(-1), "goes on");
        assert.equal(held("a0 4 5 ", "epoch-0 a0 5", "accept-volumes new").out.at(-1), "goes on");
        assert.equal(held("a0 4 5 old", "epoch-0 a0 5", "accept-volumes old").out.at(-1), "waits");
        assert.equal(held("a0 4 5 old", "epoch-0 a0 5").out.at(-1), "waits");
        const later = held("a0 4 5 old", "epoch-0 a0 6", "accept-volumes new");
        assert.deepEqual([later.out.at(-1), later.held], ["waits", "a0 4 6 new"], "it was held for something else");
        const readOnly = awaits("file_write_durable() { return 1; }", disk(4, "epoch-0 a0 5", "accept-volumes new"));
        assert.equal(readOnly.out.at(-1), "waits", "nobody knows whether that word is new");
        assert.match(readOnly.said, /The volume is not writable: fix that/);
        const unread = awaits("", member("formed c1", "epoch-0 a0 5").has("data/epoch", "4"));
        assert.equal(unread.held, undefined, "nor which word there is, where the request was not read");
    });

    it("stays held whatever becomes of the marker, and of the pod", () => {
        const held = (...marker: string[]) => disk(4, ...marker).has("data/held", "a0 4 5 old");
        const waits = (code: string, shell: Shell) => assert.equal(awaits(code, shell).out.at(-1), "waits");
        waits("", held());
        waits("", held("epoch-0 a0 3"));
        waits("", held("epoch-0 b0 3"));
        waits("cluster_state_read() { return 1; }", held());
        assert.equal(awaits("", held().has("data/member-id", "b0")).out.at(-1), "goes on", "that was another member");
        assert.equal(awaits("", held().has("data/epoch", "3")).out.at(-1), "goes on", "etcd has run since");
        const lost = member("initialClusterSize 3").has("data/epoch", "4").has("data/held", "a0 4 5 old");
        assert.ok(
            awaits("", lost).out.includes('cluster_state_compare_and_set "formed":"unknown"'),
            "others wait for that",
        );
        const replaced = awaits('etcd_ask_others() { echo "asks $2"; }', held());
        assert.deepEqual([replaced.out.join(), replaced.void], ["asks c1,goes on", "yes"]);
    });

    it("counts as of a later time than any that was seen once etcd starts on it", () => {
        const shell = disk(4, "epoch-0 a0 7").has("data/held", "a0 4 9 old");
        shell.run("cluster_state_read\nepoch_increment\nlaunch_reset_state");
        assert.deepEqual([shell.file("data/epoch"), shell.file("data/held")], ["10", undefined]);
        const replaced = disk(0, "epoch-0 b0 7");
        replaced.run("cluster_state_read\nepoch_increment");
        assert.equal(replaced.file("data/epoch"), "8", "another member's disk goes on from there");
    });

    it("has that noted as soon as it is known, whatever else cannot be read", () => {
        const gone = awaits("kube_read_statefulset() { KUBE_ERROR=gone; return 1; }", disk(4, "epoch-0 a0 5"));
        assert.deepEqual([gone.out.at(-1), gone.held], ["waits", "a0 4 5"]);
    });

    it("starts where the API server is away: a restart needs nobody", () => {
        const away = awaits("cluster_state_read() { return 1; }", disk(4, "epoch-0 a0 5"));
        assert.deepEqual(away.out, ["goes on"]);
        const later =
            "n=0; kube_read_statefulset() { n=$((n + 1)); [ $n != 2 ]; }\nsleep() { if [ $n -gt 3 ]; then echo waits; exit; fi; }";
        assert.equal(awaits(later, disk(4, "epoch-0 a0 5")).out.at(-1), "waits", "once held it stays so");
    });

    it("is known by a number that is raised on the disk first, and told after", () => {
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
        assert.equal(failed.file("state/epoch-published"), undefined, "it is told again");
    });

    it("is told again to a marker that was made anew, or put back", () => {
        const tells = (seen: string, ...marker: string[]) => {
            const shell = disk(5, ...marker).has("state/epoch-published", "a0 5");
            return shell.run(`clock_every() { [ $1 = 5 ]; }\ncluster_state_read\nMARKER_SEEN=${seen}\nepoch_reconcile`)
                .out;
        };
        assert.deepEqual(tells("yes"), ["cluster_state_set epoch-0 a0 6"]);
        assert.deepEqual(tells("yes", "epoch-0 a0 4"), ["cluster_state_set epoch-0 a0 6"]);
        assert.deepEqual(tells("yes", "epoch-0 a0 9"), ["cluster_state_set epoch-0 a0 10"]);
        assert.deepEqual(tells("yes", "epoch-0 a0 5"), []);
        assert.deepEqual(tells("no"), []);
    });
});
