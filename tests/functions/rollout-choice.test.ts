// The restart order: an unready pod first if its vote is not needed, then followers, then the leader. Also how a pod is stopped.
import assert from "node:assert/strict";

import { fresh, learner, Shell, voter } from "../support/shell/functions";

const ROLLOUT = ["rollout/rollout"];
/** Every listed member serves, except these. */
const allBut = (...ordinals: (number | "none")[]) =>
    `etcd_serves() { case $1 in ${ordinals.join("|")}) return 1 ;; esac; [ -z "\${LIST##*set-$1,*}" ]; }`;
const ALL = allBut("none");

describe("restarting a member", () => {
    const five = [voter(0), voter(1), voter(2), voter(3), voter(4)];
    const PODS = ["0 u0 old True yes", "1 u1 old False yes", "2 u2 new True yes"];
    const isSafe = (code: string, list = five.slice(0, 3), pods = PODS) =>
        new Shell(ROLLOUT)
            .has("state/pods", pods.join("\n"))
            .succeeds(
                `REVISION=new; etcd_ask_others() { :; }; etcd_http_get() { return 1; }; ${code}; restart_is_safe 1`,
                list,
            );
    const metrics = (...ordinals: number[]) =>
        `etcd_http_get() { case $1 in ${ordinals.map((i) => `*set-${i}.*/metrics`).join("|")}) ;; *) return 1 ;; esac; }`;

    it("is safe while all others serve", () => {
        assert.equal(isSafe(ALL), true);
        assert.equal(isSafe(allBut(1)), true);
        assert.equal(isSafe(allBut(0)), false, "it is one of the two members that form the quorum");
        assert.equal(isSafe(allBut(2)), false);
        assert.equal(isSafe(`${ALL}; etcd_ask_others() { return 1; }`), true);
        assert.equal(isSafe(`${allBut(0)}; etcd_ask_others() { return 1; }`), false, "the member list is unknown");
    });

    it("is safe while the other serving members are a majority of the voters", () => {
        const of = (count: number, ...silent: number[]) =>
            isSafe(`STS_REPLICAS=${count}; ${allBut(...silent)}`, five.slice(0, count));
        assert.deepEqual([of(5, 0), of(5, 0, 1), of(5, 0, 2), of(5, 0, 1, 2)], [true, true, false, false]);
        assert.deepEqual([of(4, 0), of(2, 1), of(2, 0)], [false, true, false]);
        assert.equal(
            isSafe(`STS_REPLICAS=3; ${allBut(1, 3, 4)}`, five),
            false,
            "members without a pod still count as voters",
        );
    });

    it("is safe when there is a quorum and the member is not a voter", () => {
        assert.equal(isSafe(allBut(0, 1), [voter(0), learner(1), voter(2)]), true);
        assert.equal(isSafe(allBut(0, 1), [voter(0), voter(2), voter(3)]), true, "it is not in the list");
        assert.equal(isSafe(allBut(0, 1), [voter(0), fresh(1), voter(2)]), true);
    });

    const NONE_SERVES = "etcd_serves() { return 1; }";
    const runs = (...states: string[]) =>
        states.map((state, i) => `${i} u${i} ${i === 2 ? "new" : "old"} False ${state}`);

    it("is unsafe without a quorum if its etcd answers, because it is waiting for the others", () => {
        assert.equal(isSafe(`${NONE_SERVES}; ${metrics(0, 1, 2)}`), false);
        assert.equal(isSafe(`${NONE_SERVES}; ${metrics(1)}`, [], runs("yes", "no", "yes")), false);
    });

    it("is safe without a quorum if its container is down: at once, or after minutes if the new revision is suspect", () => {
        assert.equal(isSafe(`${NONE_SERVES}; ${metrics(0, 2)}`, [], runs("yes", "no", "yes")), true);
        const whileSuspect = (second: number) =>
            isSafe(
                `${NONE_SERVES}; clock_read() { NOW=${second}; }; echo '1000 no' >"$STATE_DIR/unready-u1"`,
                [],
                runs("no", "no", "no"),
            );
        assert.deepEqual([1030, 1299, 1300].map(whileSuspect), [false, false, true]);
    });

    it("is safe for a silent etcd only while the new revision runs", () => {
        assert.equal(isSafe(`${NONE_SERVES}; ${metrics(0, 2)}`, [], runs("yes", "yes", "yes")), true);
        assert.equal(isSafe(`${NONE_SERVES}; ${metrics(0)}`, [], runs("yes", "yes", "yes")), false);
        assert.equal(isSafe(`${NONE_SERVES}; ${metrics(0, 2)}`, [], runs("yes", "yes", "no")), false);
        const old = ["0 u0 old False no", "1 u1 old False yes", "2 u2 old False no"];
        assert.equal(isSafe(NONE_SERVES, [], old), true, "no pod runs the new revision yet");
    });

    it("is safe for the target of a recovery, unless it serves", () => {
        const recoverFrom = (ordinal: number) => `request_pending() { echo '${ordinal} nonce'; }`;
        assert.equal(isSafe(`${NONE_SERVES}; ${metrics(1)}; ${recoverFrom(1)}`), true);
        assert.equal(isSafe(`${NONE_SERVES}; ${metrics(1)}; ${recoverFrom(2)}`), false);
        assert.equal(isSafe(`${allBut(0)}; ${recoverFrom(1)}`), false);
    });
});

describe("an unready pod", () => {
    /** The pod that is picked among these at `second`, if any. */
    const pick = (shell: Shell, second: number, pods: string[], code = ALL) =>
        shell
            .has("state/pods", pods.join("\n"))
            .run(`REVISION=new; clock_read() { NOW=${second}; }\n${code}\nrestart_pick_unready $(pods_outdated)`, [
                voter(0),
                voter(1),
                voter(2),
            ])
            .out.join();
    const healthy = ["0 u0 old True", "1 u1 old True"];
    const ONE_UNREADY = [...healthy, "2 u2 old False"];

    it("is replaced after it has been outdated and unready for a while", () => {
        const shell = new Shell(ROLLOUT);
        assert.deepEqual(
            [1000, 1010, 1029, 1030].map((second) => pick(shell, second, ONE_UNREADY)),
            ["", "", "", "2"],
        );
    });

    it("is not replaced if it runs the new revision", () => {
        const shell = new Shell(ROLLOUT);
        for (const second of [1000, 2000]) {
            assert.equal(pick(shell, second, [...healthy, "2 u2 new False"]), "");
        }
    });

    it("gets a new timer if it was Ready or terminating in between", () => {
        for (const between of ["True", "Going"]) {
            const shell = new Shell(ROLLOUT);
            assert.equal(pick(shell, 1000, ONE_UNREADY), "");
            assert.equal(pick(shell, 1029, [...healthy, `2 u2 old ${between}`]), "");
            assert.equal(pick(shell, 2000, ONE_UNREADY), "", `the timer restarts after ${between}`);
            assert.equal(pick(shell, 2030, ONE_UNREADY), "2");
        }
    });

    it("is spared after a node reboot while the new revision does not start", () => {
        const shell = new Shell(ROLLOUT);
        const noneServes =
            "etcd_serves() { return 1; }; etcd_http_get() { case $1 in *set-0.*) ;; *) return 1 ;; esac; }";
        const rebooted = (runs: string) => ["0 u0 old False yes", `1 u1 old False ${runs}`, "2 u2 new False yes"];
        assert.equal(pick(shell, 1000, rebooted("yes"), noneServes), "", "the revision of 2 does not start");
        assert.equal(pick(shell, 1200, rebooted("yes"), noneServes), "");
        assert.equal(pick(shell, 1201, rebooted("no"), noneServes), "", "its container is about to start");
        assert.equal(pick(shell, 1231, rebooted("no"), noneServes), "", "it would not start on the new revision");
        assert.equal(pick(shell, 1501, rebooted("no"), noneServes), "1");
    });

    it("gets a new timer when it is recreated", () => {
        const shell = new Shell(ROLLOUT);
        assert.equal(pick(shell, 1000, ONE_UNREADY), "");
        assert.equal(pick(shell, 2000, [...healthy, "2 another old False"]), "");
    });

    it("is replaced only when the cluster can spare it", () => {
        const shell = new Shell(ROLLOUT);
        assert.equal(pick(shell, 1000, ONE_UNREADY), "");
        assert.equal(pick(shell, 2000, ONE_UNREADY, allBut(0)), "", "it still votes, and one of the others does not");
        assert.equal(pick(shell, 2000, ONE_UNREADY), "2");
    });

    it("is replaced alone, even if another pod is unready too", () => {
        const shell = new Shell(ROLLOUT);
        const two = ["0 u0 old False", "1 u1 old True", "2 u2 old False"];
        assert.equal(pick(shell, 1000, two), "");
        assert.equal(pick(shell, 1030, two), "2");
    });
});

describe("the next healthy pod to restart", () => {
    const next = (leader: number | undefined, revisions: string[], code = "") => {
        const pods = revisions.map((revision, ordinal) => `${ordinal} u${ordinal} ${revision} True`);
        return new Shell(ROLLOUT)
            .has("state/pods", pods.join("\n"))
            .run(
                `REVISION=new
                etcd_http_get() {
                    leads=0
                    case $1 in http://set-${leader}.*:2381/metrics) leads=1 ;; esac
                    printf 'etcd_server_has_leader 1\\netcd_server_id{server_id="a"} 1\\netcd_server_is_leader %s\\n' "$leads"
                }
                ${code}
                restart_pick_next $(pods_outdated)`,
            )
            .out.join();
    };
    const old = ["old", "old", "old"];

    it("is the follower with the highest ordinal", () => {
        assert.equal(next(0, old), "2");
        assert.equal(next(2, old), "1");
        assert.equal(next(1, ["old", "old", "new"]), "0");
        assert.equal(next(undefined, old), "2");
    });

    it("is the leader when no other pod is outdated", () => {
        assert.equal(next(1, ["new", "old", "new"]), "1");
    });

    it("is none when no pod is outdated", () => {
        assert.equal(next(1, ["new", "new", "new"]), "");
    });

    it("may be a member whose role is unknown", () => {
        assert.equal(next(1, old, "etcd_http_get() { return 1; }"), "2");
    });
});

describe("stopping a healthy pod", () => {
    const evict = (replicas: number, status = 0) => {
        const shell = new Shell(ROLLOUT).has("state/pods", "0 u0 new True\n1 u1 old True");
        const { out } = shell.run(
            `kube() { echo "$*" >&3; echo noise; return ${status}; }
            STS_REPLICAS=${replicas}
            if restart_evict 1 3>&1; then echo stopped; else echo not; fi`,
        );
        return { out, body: shell.file("state/scratch/eviction") };
    };

    it("evicts exactly the pod that was read, which the disruption budget may refuse", () => {
        const { out, body } = evict(3);
        const path = "/api/v1/namespaces/default/pods/set-1/eviction";
        assert.match(out.join(" "), new RegExp(`^create --raw ${path} -f \\S+/eviction stopped$`));
        assert.deepEqual(JSON.parse(body ?? ""), {
            apiVersion: "policy/v1",
            kind: "Eviction",
            metadata: { name: "set-1", namespace: "default" },
            deleteOptions: { preconditions: { uid: "u1" } },
        });
        assert.equal(evict(3, 1).out.at(-1), "not");
    });

    it("deletes the pod where the budget would never allow an eviction", () => {
        for (const replicas of [1, 2]) {
            const { out, body } = evict(replicas);
            assert.deepEqual([out, body], [["delete pod set-1 --wait=false", "stopped"], undefined]);
        }
        assert.equal(evict(2, 1).out.at(-1), "not");
    });
});
