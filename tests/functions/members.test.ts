// How the scripts use the member list: which members they ask, which they may remove, and how a pod joins.
import assert from "node:assert/strict";

import { client, fresh, learner, Shell, url, voter } from "../support/shell/functions";

const START = ["member/start"];
const three = [voter(0), voter(1), voter(2)];

describe("the member list", () => {
    it("counts a started member of another cluster towards the quorum of a removal, because it cannot be asked", () => {
        const stays = (list: string[]) =>
            new Shell(START).succeeds("etcd_serves() { :; }; membership_quorum_survives a2", list);
        const foreign = "f1, started, other-1, http://other-1:2380, http://other-1:2379, false";
        assert.equal(stays([voter(0), foreign, voter(2)]), true);
        assert.equal(stays([voter(0), foreign.replace("started", "unstarted"), voter(2)]), false);
    });

    it("allows the removal of a learner without a quorum", () => {
        assert.ok(
            new Shell(START).succeeds("etcd_serves() { false; }; membership_quorum_survives a3", [
                ...three,
                learner(3),
            ]),
        );
    });

    it("compares IDs as text, even those that look like numbers", () => {
        const entry = (id: string, list: string[]) =>
            new Shell(START).run(
                `membership_by_id ${id}; if membership_quorum_survives ${id}; then echo stays; fi`,
                list,
            ).out;
        const list = ["25678963e534404", "1000000000000000", "1e15", "a1"].map((id) => `${id}, started, , , , false`);
        list.forEach((line, i) => assert.deepEqual(entry(line.split(",")[0]!, list), [list[i], "stays"]));
        const two = ["25678963e534404, started, , , , false", "a1, unstarted, , , , false"];
        assert.deepEqual(entry("25678963e534404", two), [two[0]], "the removed member is not counted");
        assert.deepEqual(entry("1e3", ["1000, started, , , , false"]), ["stays"], "another ID of the same value");
    });

    it("is never changed without a quorum", () => {
        const removal = (dead: string) =>
            new Shell(START).run(
                `etcd_serves() { case $1 in ${dead}) return 1 ;; esac; }
                etcd_ctl() { echo "ctl $*" >&2; }
                membership_remove endpoint a2 && echo removed || echo "$CTL_ERROR"`,
                three,
            );
        assert.match(removal("none").said, /ctl endpoint member remove a2/);
        assert.deepEqual(removal("none").out, ["removed"]);
        assert.match(removal("1").out.join(), /would not have a quorum/);
        assert.doesNotMatch(removal("1").said, /ctl/);
    });

    it("comes from the first other member that serves and answers", () => {
        const asked = (serving: string, answering: string, ordinal = 0) =>
            new Shell(START, ordinal).run(
                `etcd_serves() { echo "serves $1" >&2; case $1 in ${serving}) ;; *) return 1 ;; esac; }
                etcd_read_members() { case $1 in *set-[${answering}].*) LIST=new ;; *) CTL_ERROR='no answer'; return 1 ;; esac; }
                if etcd_ask_others 3; then echo "$VOTER $LIST"; else echo "$CTL_ERROR"; fi`,
            );
        assert.match(asked("0 | 1 | 2", "12").out.join(), /set-1\..* new/);
        assert.doesNotMatch(asked("0 | 1 | 2", "12").said, /serves 0/, "itself");
        assert.match(asked("0 | 2", "012").out.join(), /set-2\..* new/);
        assert.match(asked("0 | 1 | 2", "2").out.join(), /set-2\..* new/);
        assert.deepEqual(asked("0 | 1 | 2", "0").out, ["no answer"]);
        assert.deepEqual(asked("0", "012").out, ["no other member serves"]);
        assert.deepEqual(new Shell(START).run('etcd_ask_others 1 || echo "$CTL_ERROR"').out, [
            "there is no other member to ask",
        ]);
    });

    it("is preceded by a linearizable read where it could be stale", () => {
        const read = (version: string, fails: string) =>
            new Shell(START).run(
                `SERVER_VERSION=${version}
                etcd_ctl() { echo "$2" >&2; if [ "$2" = '${fails}' ]; then return 1; fi; echo '"ClusterID" : 10'; }
                if etcd_read_members endpoint; then echo "$CLUSTER"; else echo failed; fi`,
            );
        assert.deepEqual(read("3.5.9", "get"), { status: 0, out: ["a"], said: "member\n" });
        assert.deepEqual(read("3.4.35", "none"), { status: 0, out: ["a"], said: "get\nmember\n" });
        assert.deepEqual(read("3.4.35", "get"), { status: 0, out: ["failed"], said: "get\n" });
        assert.deepEqual(read("3.5.9", "member"), { status: 0, out: ["failed"], said: "member\n" });
    });

    it("is parsed from etcd's fields into one line per member, with long IDs in hex", () => {
        const fields = [
            ['"ClusterID" : 14841639068965178418', '"MemberID" : 1', '"RaftTerm" : 2'],
            ['"ID" : 10276657743932975437', '"Name" : "set-0"', `"PeerURL" : "${url(0)}"`, `"PeerURL" : "http://b:1"`],
            [`"ClientURL" : "${client(0)}"`, '"IsLearner" : false', ""],
            ['"ID" : 161', '"Name" : ""', `"PeerURL" : "${url(1)}"`, '"IsLearner" : true', ""],
        ].flat();
        const { out } = new Shell(START).run(
            `SERVER_VERSION=3.6.0; etcd_ctl() { cat <<'EOF'\n${fields.join("\n")}\nEOF\n}\netcd_read_members endpoint; echo "$CLUSTER"; echo "$LIST"`,
        );
        assert.deepEqual(out, [
            "cdf818194e3a8c32",
            `8e9e05c52164694d, started, set-0, ${url(0)},http://b:1, ${client(0)}, false`,
            fresh(1, "a1"),
        ]);
    });

    it("is accepted only from the expected cluster", () => {
        const asked = (cluster: string) =>
            new Shell(START).run(
                `etcd_serves() { :; }
                etcd_read_members() { case $1 in *set-1.*) CLUSTER=c1 ;; *) CLUSTER=c2 ;; esac; }
                etcd_ask_others 3 '${cluster}' && echo "$VOTER" || echo "$CTL_ERROR"`,
            ).out;
        assert.deepEqual(asked("c1"), [client(1)]);
        assert.deepEqual(asked("c2"), [client(2)]);
        assert.deepEqual(asked(""), [client(1)]);
        assert.deepEqual(asked("c3"), [`${client(2)} belongs to another cluster, c2`]);
    });

    it("is complemented by metrics, which must include the server ID", () => {
        const metrics = (text: string, status = 0) =>
            new Shell(START).run(
                `etcd_http_get() { printf '${text}'; return ${status}; }
                if etcd_read_metrics; then echo "$HAS_LEADER $IS_LEADER $IS_LEARNER $SERVER_ID"; else echo failed; fi`,
            ).out;
        const id = 'etcd_server_id{server_id="abc"} 1\\n';
        assert.deepEqual(metrics(`etcd_server_has_leader 1\\netcd_server_is_leader 1\\n${id}`), ["1 1 0 abc"]);
        assert.deepEqual(metrics(id), ["0 0 0 abc"]);
        assert.deepEqual(metrics("etcd_server_has_leader 1\\n"), ["failed"]);
        assert.deepEqual(metrics(id, 1), ["failed"]);
    });

    it("identifies this StatefulSet's members by name, or by URL if they are unstarted", () => {
        const list = [voter(10, "b"), fresh(2), "c, started, set-x, http://set-1:2380, , false", voter(1)];
        list.push("d, started, settle-1, http://settle-1:2380, , false", "e, started, set-01, http://x:1, , false");
        assert.deepEqual(new Shell(START).run("membership_own_members", list).out, ["10 b", "2 a2", "1 a1"]);
    });
});

describe("joining", () => {
    const acts = ["join_add_learner", "join_plan_late_start", "join_plan", "join_replace_member"];
    const stubs = [
        ...acts.map((act) => `${act}() { echo "${act} $*"; }`),
        'etcd_ask_others() { if [ "${SILENT:-}" ]; then CTL_ERROR=silence; return 1; fi; }',
        "bootstrap_member_id() { echo a1; }",
        "disk_nonce() { echo nonce; }",
    ].join("\n");
    const joins = (shell: Shell, list: string[], code = "") => {
        const { out, said } = shell.run(
            `${stubs}\n${code}\ncluster_state_read\nif join_step; then echo may start; else echo waits; fi`,
            list,
        );
        return { out: out.join("; "), said };
    };
    const pod = () => new Shell(START, 1).clusterState("version 7", "formed id", "initialClusterSize 3");

    it("adds a pod that is not in the list", () => {
        assert.equal(joins(pod(), [voter(0), voter(2)]).out, "join_add_learner ; may start");
    });

    it("reads the StatefulSet first, and waits if that fails", () => {
        const refused = joins(pod(), [voter(0)], "kube_read_statefulset() { KUBE_ERROR=refused; return 1; }");
        assert.equal(refused.out, "waits");
        assert.match(refused.said, /WAITING to join: cannot read StatefulSet set: refused/);
    });

    it("does nothing for a pod that is surplus or leaving", () => {
        assert.match(joins(pod(), [voter(0)], "STS_REPLICAS=1").said, /not joining/);
        assert.equal(joins(pod(), [voter(0)], "STS_REPLICAS=1").out, "waits");
        assert.equal(joins(pod(), [voter(0)], "STS_LIVE=no").out, "waits");
        assert.equal(joins(pod().has("state/leaving"), [voter(0)]).out, "waits");
    });

    it("waits for a pending recovery, and for a voter that answers", () => {
        const asked = joins(pod().clusterState("formed id", "recover-from 0 first"), [voter(0)]);
        assert.equal(asked.out, "waits");
        assert.match(asked.said, /until the recovery from ordinal 0 is done/);
        const silent = joins(pod(), [voter(0)], "SILENT=yes");
        assert.equal(silent.out, "waits");
        assert.match(silent.said, /no voter with a quorum answers \(silence\)/);
    });

    it("replaces an entry whose data is lost, whatever its URL", () => {
        assert.equal(joins(pod(), three).out, `join_replace_member ${voter(1)}; waits`);
        const moved = voter(1).replaceAll("cluster.local", "elsewhere");
        assert.equal(joins(pod(), [voter(0), moved]).out, `join_replace_member ${moved}; waits`);
    });

    it("starts only with an entry that this volume added", () => {
        assert.equal(
            joins(pod().has("data/unlaunched", "b1"), [voter(0), fresh(1, "b1")]).out,
            "join_plan b1; may start",
        );
        const other = joins(pod().has("data/unlaunched", "b2"), [voter(0), fresh(1, "b1")]);
        assert.equal(other.out, `join_replace_member ${fresh(1, "b1")}; waits`);
        const copy = joins(pod().has("data/unlaunched", "a1"), three);
        assert.equal(
            copy.out,
            `join_replace_member ${voter(1)}; waits`,
            "a copy of the volume taken before etcd started",
        );
    });

    it("starts late with the bootstrap entry only if it never served and the volume was reported empty", () => {
        const initial = voter(1).replace(/http\S*:2379/, "");
        const empty = () => pod().clusterState("version 7", "formed id", "member-1 empty nonce");
        const late = joins(empty(), [voter(0), initial]);
        assert.equal(late.out, "cluster_state_set member-1 started nonce 7; join_plan_late_start ; may start");
        assert.match(joins(empty(), [voter(0), voter(1)]).out, /join_replace_member/, "it has served");
        assert.match(
            joins(empty(), [voter(0), initial.replace("a1", "b1")]).out,
            /join_replace_member/,
            "not the bootstrap ID",
        );
        const started = pod().clusterState("version 7", "formed id", "member-1 started nonce");
        assert.match(joins(started, [voter(0), initial]).out, /join_replace_member/, "it was started");
        const lost = joins(empty(), [voter(0), initial], "cluster_state_set() { return 1; }");
        assert.equal(lost.out, "waits", "a conflicting write");
    });

    it("asks all ordinals that may hold a voter", () => {
        const size = (code: string, ...state: string[]) =>
            pod()
                .clusterState(...state)
                .run(`${code}\ncluster_state_read\ncluster_state_max_members`).out;
        assert.deepEqual(size("STS_REPLICAS=3 STS_PODS=3"), ["3"]);
        assert.deepEqual(size("STS_REPLICAS=3 STS_PODS=5"), ["5"]);
        assert.deepEqual(size("STS_REPLICAS=1 STS_PODS=1", "initialClusterSize 3"), ["3"]);
        assert.deepEqual(size("STS_REPLICAS=5 STS_PODS=1", "initialClusterSize 3"), ["5"]);
        assert.deepEqual(size("STS_REPLICAS=2 STS_PODS=1", "initialClusterSize many"), ["2"]);
        assert.equal(pod().clusterState().run("cluster_state_read\ncluster_state_max_members").said, "");
    });
});

describe("a learner", () => {
    const pod = () => new Shell(START, 1).clusterState("formed id", "initialClusterSize 3");

    it("is added, and starts only with an entry that the list shows as unstarted", () => {
        const adds = (answers: string, list: string[]) =>
            pod().run(
                `etcd_ctl() { echo "ctl $3" >&2; ${answers}; }
                etcd_read_members() { ${list.length > 0 ? `LIST='${list.join("\n")}'` : "return 1"}; }
                join_plan() { echo "join_plan $*"; }
                if join_add_learner; then echo may start; else echo waits; fi`,
            ).out;
        assert.deepEqual(adds(":", [voter(0), fresh(1, "b1")]), ["join_plan b1", "may start"]);
        assert.deepEqual(adds("return 1", [voter(0), fresh(1, "b1")]), ["waits"]);
        assert.deepEqual(adds(":", []), ["waits"]);
        const old = pod().run(
            `etcd_ctl() { :; }\netcd_read_members() { return 1; }\njoin_plan() { :; }\njoin_add_learner || echo waits`,
            [voter(0), fresh(1, "b1")],
        );
        assert.deepEqual(old.out, ["waits"], "the list predates the add");
        assert.deepEqual(adds(":", [voter(0)]), ["waits"]);
        assert.deepEqual(adds(":", [voter(0), voter(1, "b1")]), ["waits"]);
    });

    it("says what to do when etcd refuses it because members are down", () => {
        const refused = (error: string) =>
            pod().run(`etcd_ctl() { CTL_ERROR='${error}'; return 1; }\njoin_add_learner || echo waits`, [voter(0)])
                .said;
        assert.match(refused("etcdserver: unhealthy cluster"), /WAITING to join: too many voters are down/);
        assert.match(refused("too many learners"), /waiting for a turn to join: too many learners/);
    });

    it("is promoted once it is desired, caught up and started, through any member that can", () => {
        const promotes = (code: string, list = [voter(0), learner(1), voter(2)]) => {
            const { out } = pod().run(
                `etcd_http_get() { :; }
                etcd_ask_others() { :; }
                etcd_ctl() { echo "asked $1" >&3; case $1 in *set-2.*) ;; *) CTL_ERROR='not leader'; return 1 ;; esac; }
                ${code}
                join_promote 3>&1 || echo later`,
                list,
            );
            return out.map((line) => line.replace(/asked .*(set-\d).*/, "$1")).join();
        };
        assert.equal(promotes(""), "set-0,set-2");
        assert.equal(promotes('etcd_ctl() { echo "asked $1" >&3; }'), "set-0", "once");
        assert.equal(promotes("kube_read_statefulset() { return 1; }"), "later");
        assert.equal(promotes("STS_REPLICAS=1"), "later");
        assert.equal(promotes("etcd_http_get() { return 1; }"), "later");
        assert.equal(promotes("cluster_state_read() { return 1; }"), "later");
        assert.equal(promotes("etcd_ask_others() { return 1; }"), "later");
        assert.equal(promotes("", [voter(0), fresh(1), voter(2)]), "later");
        assert.equal(promotes('etcd_ctl() { echo "asked $1" >&3; return 1; }'), "set-0,set-2");
    });

    const slot = (list: string[], code: string, times: number[], shell = pod(), mine = "none") =>
        times.map((time) => {
            const { out } = shell.run(
                `clock_read() { NOW=${time}; }
                etcd_http_get() { return 1; }
                membership_remove() { echo "remove $2"; }
                ${code}
                if learner_slot_is_free ${mine}; then echo free; else echo waits; fi`,
                list,
            );
            return out.join(" ");
        });

    it("keeps the learner slot until its pod has been silent for a minute", () => {
        const joining = [voter(0), fresh(2)];
        assert.deepEqual(slot([voter(0), voter(2)], "", [1000]), ["free"]);
        assert.deepEqual(slot(joining, "", [1000, 1059, 1060]), ["waits", "waits", "remove a2 waits"]);
        const silent = pod();
        slot(joining, "", [1000], silent);
        assert.deepEqual(slot(joining, "etcd_http_get() { echo $1 >&2; }", [1061], silent), ["waits"]);
        assert.deepEqual(
            slot(joining, "", [1062, 1121, 1122], silent),
            ["waits", "waits", "remove a2 waits"],
            "the timer restarts",
        );
        const another = pod();
        slot(joining, "", [1000], another);
        assert.deepEqual(slot([voter(0), fresh(2, "b2")], "", [1061], another), ["waits"], "another learner");
        const answers = "etcd_http_get() { case $1 in http://set-2.*:2381/metrics) ;; *) return 1 ;; esac; }";
        assert.deepEqual(slot(joining, answers, [1000, 1061]), ["waits", "waits"]);
        const foreign = [voter(0), fresh(2).replaceAll("set-2", "other")];
        assert.deepEqual(slot(foreign, "", [1000, 1061]), ["waits", "waits"], "it cannot be asked");
        assert.deepEqual(slot([voter(0), fresh(1, "b1")], "", [1000], pod(), "b1"), ["free"], "its own");
        const gone = pod();
        slot(joining, "", [1000], gone);
        slot([voter(0)], "", [1010], gone);
        assert.equal(gone.file("state/silent-learner"), undefined);
    });

    it("is not added, and no entry is replaced, until the learner slot is free", () => {
        const code = `learner_slot_is_free() { echo "checks $1"; return 1; }
            etcd_ctl() { echo ctl; }
            membership_remove() { echo removes; }`;
        assert.deepEqual(pod().run(`${code}\njoin_add_learner || echo waits`, [voter(0)]).out, [
            "checks none",
            "waits",
        ]);
        assert.deepEqual(pod().run(`${code}\njoin_replace_member '${voter(1)}'`, [voter(0)]).out, ["checks a1"]);
    });

    it("replaces a member with lost data only if a quorum remains, and reports that", () => {
        const replaces = (result: number) =>
            pod().run(
                `membership_remove() { CTL_ERROR='no quorum'; echo "$*"; return ${result}; }\njoin_replace_member '${voter(1)}'`,
            );
        assert.deepEqual(replaces(0).out, ["voter a1"]);
        assert.match(replaces(0).said, /replacing the member/);
        assert.doesNotMatch(replaces(0).said, /WAITING/);
        assert.match(replaces(1).said, /WAITING to replace member a1.*no quorum/);
    });
});
