// What the rollout reads: the pods, which of them are outdated, and the problems that block a restart.
import assert from "node:assert/strict";

import { learner, Shell, voter } from "../support/shell/functions";

const ROLLOUT = ["rollout/rollout"];
const three = [voter(0), voter(1), voter(2)];

describe("reading the pods", () => {
    /** `rows` is kubectl's output for the pods. */
    const readPods = (rows: string[], code = "", shell = new Shell(ROLLOUT)) => {
        const { out } = shell.has("rows", rows.join("\n")).run(
            `kube() {
                echo "$*" >&3
                case $* in
                    'get statefulset set '*updateRevision*) echo new ;;
                    'get pods '*) cat "$STATE_DIR/../rows" ;;
                esac
            }
            ${code}
            if pods_read 3>"$STATE_DIR/asked"; then echo "at $REVISION"; else echo "fails: $KUBE_ERROR"; fi`,
        );
        return { result: out.join(), pods: shell.file("state/pods"), asked: shell.file("state/asked") ?? "" };
    };
    const rows = [
        "set-0   u0   new   True   <none>   2026-01-01T00:00:00Z",
        "set-1   u1   old   False  <none>   <none>",
        "set-2   u2   old   True   2026-01-01T00:00:00Z 2026-01-01T00:00:00Z",
    ];

    it("requests the desired pods by name and no others", () => {
        const seen = readPods(rows);
        assert.equal(seen.result, "at new");
        assert.equal(seen.pods, "0 u0 new True yes\n1 u1 old False no\n2 u2 old Going yes");
        assert.match(seen.asked, /get pods set-0 set-1 set-2 --ignore-not-found/);
    });

    it("requests no pods when the StatefulSet is scaled to zero", () => {
        const seen = readPods(rows, "STS_REPLICAS=0", new Shell(ROLLOUT).has("state/pods", "0 u0 old True"));
        assert.deepEqual([seen.result, seen.pods], ["at new", ""]);
        assert.doesNotMatch(seen.asked, /get pods/);
    });

    it("fails when a call fails or the StatefulSet's status is stale", () => {
        const failing = (what: string) => `kube() { case $* in *${what}*) KUBE_ERROR=refused; return 1 ;; esac; }`;
        assert.equal(
            readPods(rows, "kube_read_statefulset() { KUBE_ERROR=refused; return 1; }").result,
            "fails: refused",
        );
        assert.equal(readPods(rows, failing("updateRevision")).result, "fails: refused");
        assert.equal(readPods(rows, failing("pods")).result, "fails: refused");
        const unsettled = readPods(rows, "STS_SETTLED=no");
        assert.match(
            unsettled.result,
            /^fails: the StatefulSet controller has not seen the newest revision of set yet$/,
        );
    });

    const outdated = (...pods: string[]) =>
        new Shell(ROLLOUT).has("state/pods", pods.join("\n")).run("REVISION=new; pods_outdated").out;

    it("lists outdated pods, highest ordinal first", () => {
        assert.deepEqual(outdated("0 u0 old True", "1 u1 new True", "2 u2 older False"), ["2", "0"]);
        assert.deepEqual(outdated("0 u0 new True", "1 u1 new False", "2 u2 new Going"), []);
        assert.deepEqual(outdated("1 u1 new True"), [], "a pod that does not exist has no revision");
    });
});

describe("the rollout's health check", () => {
    const PODS = ["0 u0 new True", "1 u1 old True", "2 u2 old True"];
    const problems = (list: string[], code = "", pods = PODS) =>
        new Shell(ROLLOUT)
            .has("state/pods", pods.join("\n"))
            .run(
                `REVISION=new
                etcd_serves() { :; }
                etcd_ask_others() { :; }
                cause_text() { echo "reason $1"; }
                ${code}
                health_problems`,
                list,
            )
            .out.join()
            .trim();
    const withPod = (line: string) => [...PODS.slice(0, 2), line];

    it("finds no problem in a healthy cluster", () => {
        assert.equal(problems(three), "");
        assert.equal(problems([...three, voter(7).replaceAll("set-7", "other-7")]), "", "not a member of this set");
    });

    it("names an unhealthy pod and its cause", () => {
        assert.equal(problems(three, "", withPod("2 u2 old False")), "pod set-2 is not Ready (reason 2);");
        assert.equal(problems(three, "", withPod("2 u2 old Unknown")), "pod set-2 is not Ready (reason 2);");
        assert.equal(problems(three, "", withPod("2 u2 old Going")), "pod set-2 is being stopped;");
        assert.equal(problems(three, "", PODS.slice(0, 2)), "pod set-2 does not exist (reason 2);");
        const unknown = "cause_text() { :; }";
        assert.equal(problems(three, unknown, PODS.slice(0, 2)), "pod set-2 does not exist;");
        assert.equal(problems(three, 'etcd_serves() { [ "$1" != 1 ]; }'), "set-1 is not serving (reason 1);");
    });

    it("reports a member that is not a started voter", () => {
        const notVoter = "set-2 is not a started voter in the member list;";
        assert.equal(problems([voter(0), voter(1), learner(2)]), notVoter);
        assert.equal(problems([voter(0), voter(1), voter(2).replace("started", "unstarted")]), notVoter);
        assert.equal(problems([voter(0), voter(1)]), notVoter);
    });

    it("reports a restarted member whose peer URL still has the old scheme", () => {
        assert.match(problems(three, "SCHEME=https"), /^set-0 has not changed its peer URL to https:\S+ yet;$/);
        const switched = [voter(0).replaceAll("http:", "https:"), voter(1), voter(2)];
        assert.equal(problems(switched, "SCHEME=https"), "");
        assert.match(problems(switched), /^set-0 has not changed its peer URL to http:\S+ yet;$/);
        assert.doesNotMatch(problems([voter(1), voter(2)]), /peer URL/, "set-0 is no member");
    });

    it("waits for the hosts of the peer URLs only after the last restart", () => {
        const restarted = [0, 1, 2].map((ordinal) => `${ordinal} u${ordinal} new True`);
        assert.equal(problems(three, "", restarted), "");
        assert.equal(problems(three, "STABLE_ADDRESSES=yes"), "");
        assert.match(
            problems(three, "STABLE_ADDRESSES=yes", restarted),
            /^set-0 has not changed its peer URL to http:..set-0\.\w+\.svc.* set-2 has not/,
        );
    });

    it("reports a surplus member that has not left", () => {
        assert.equal(problems([...three, voter(3)]), "member a3 of set-3 has not left yet;");
        assert.equal(problems([...three, learner(12)]), "member a12 of set-12 has not left yet;");
    });

    it("reports that no member returns the member list", () => {
        const silent = "etcd_ask_others() { CTL_ERROR=silence; return 1; }";
        assert.equal(problems([], silent), "no member answers: silence;");
    });

    it("reports members of different recovery generations", () => {
        const splitBrain = (lists: Record<number, string[]>, code = "") => {
            const given = Object.entries(lists).map(([i, list]) => `*-${i}.*) LIST='${list.join("\n")}' ;;`);
            return new Shell(ROLLOUT)
                .run(
                    `etcd_read_members() { CLUSTER=c1; case $1 in ${given.join(" ")} *) CTL_ERROR=silence; return 1 ;; esac; ${code} }\nhealth_split_brain`,
                )
                .out.join()
                .trim();
        };
        assert.equal(splitBrain({ 0: three, 1: [...three].reverse(), 2: three }), "");
        assert.equal(splitBrain({ 0: three, 2: three }), "set-1 did not return its member list: silence;");
        const recovered = [voter(0, "b0"), voter(1, "b1"), voter(2)];
        assert.equal(splitBrain({ 0: three, 1: three, 2: recovered }), "set-2 and set-0 belong to different clusters;");
        const restored = "case $1 in *-1.*) CLUSTER=c2 ;; esac";
        assert.equal(
            splitBrain({ 0: three, 1: three, 2: three }, restored),
            "set-1 and set-0 belong to different clusters;",
        );
    });

    it("does not resolve the name of an unready pod, because DNS would cache the NXDOMAIN", () => {
        const recordQueries =
            'etcd_serving() { echo "$*"; echo "asked $*" >&3; }; etcd_ask_others() { echo asked all; }; exec 3>&1';
        const all = problems([], recordQueries, ["0 u0 new Going", "1 u1 old True"]);
        assert.match(all, /^asked 1\W*pod set-0 is being stopped; pod set-2 does not exist \(reason 2\);$/);
    });

    const reason = (...causes: string[]) =>
        new Shell(ROLLOUT).has("state/causes", causes.join("\n")).run("cause_text_or_hint 2").out.join("|");

    it("gives the known cause, or else where to look", () => {
        assert.equal(
            reason("1 image final no", "2 scheduling wait 0/3 nodes are available"),
            "0/3 nodes are available",
        );
        assert.equal(reason(`2 member wait ${"x".repeat(800)}`).length, 700);
        assert.equal(reason("12 image final no"), "see kubectl describe pod set-2");
        assert.equal(new Shell(ROLLOUT).run("cause_text_or_hint 2").out.join(), "see kubectl describe pod set-2");
    });
});
