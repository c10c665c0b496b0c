// Tests the explorer's checker on synthetic histories.
import assert from "node:assert/strict";
import { byDesign, wasDisturbed } from "../../chaos/explore/manual-states";
import { History, type Ack, type ListSeen } from "../../chaos/explore/history";
import {
    refusedRequest,
    unjustifiedQuarantine,
    staleRequest,
    unwritableJoin,
    desiredMemberRemoved,
} from "../../chaos/explore/oracle-members";
import { divergence, lostWrites, secondCluster } from "../../chaos/explore/oracle-writes";
import type { Violation } from "../../chaos/explore/violation";

const rules = (found: Violation[]) => found.map(({ rule }) => rule);
const SECOND = 1000;
const rollback = (at: number, pod: number, member: string) => ({ at, pod, member, epoch: 1, unseen: false });
const ack = (key: string, seconds: number, more: Partial<Ack> = {}): Ack => ({
    key,
    pod: 0,
    begin: seconds * SECOND - 10,
    end: seconds * SECOND,
    cluster: "c1",
    revision: seconds,
    ...more,
});
const reading = (keys: Set<string>, seconds = 1000) => ({ from: seconds * SECOND, keys });
const list = (seconds: number, pod: number, ids: string[], cluster = "c1"): ListSeen => ({
    at: seconds * SECOND,
    pod,
    cluster,
    members: ids.map((id) => ({ id, ordinal: Number(id.slice(1)) % 10, learner: false })),
});

/** The history of three serving members: m0, m1 and m2. */
function seen(): History {
    const history = new History();
    history.wanted.push({ at: 0, replicas: 3, up: [0, 1, 2] });
    for (const pod of [0, 1, 2]) {
        history.disks.push({ at: 0, pod, member: `m${pod}`, wal: true, generation: "" });
        history.lists.push(list(10, pod, ["m0", "m1", "m2"]));
    }
    return history;
}

/** Adds a completed recovery from pod 2. */
function recovered(history: History, seconds: number, more: { snapshot?: number; stale?: boolean } = {}): void {
    const request = `2 r1${more.snapshot === undefined ? "" : " file"}`;
    history.asked.push({ at: (seconds - 20) * SECOND, pod: 2, request, stale: false, ...more });
    history.disks.push({ at: seconds * SECOND, pod: 2, member: "m2", wal: true, generation: request });
}

describe("acknowledged writes", () => {
    it("are reported as lost when they are missing", () => {
        const history = seen();
        history.acks.push(ack("a", 1), ack("b", 2));
        assert.deepEqual(lostWrites(history, reading(new Set(["a", "b"]))), []);
        assert.deepEqual(rules(lostWrites(history, reading(new Set(["a"])))), ["lost writes"]);
    });

    it("need not appear in a read that began earlier", () => {
        const history = seen();
        history.acks.push(ack("a", 1), ack("while it was read", 5));
        assert.deepEqual(lostWrites(history, reading(new Set(["a"]), 4)), []);
        assert.deepEqual(rules(lostWrites(history, reading(new Set(["a"]), 6))), ["lost writes"]);
    });

    it("may be lost with a quorum's disks, unless they were written later", () => {
        const history = seen();
        history.acks.push(ack("a", 1), ack("b", 50));
        history.gone.push({ at: 20 * SECOND, why: "test" });
        assert.deepEqual(lostWrites(history, reading(new Set(["b"]))), []);
        assert.deepEqual(rules(lostWrites(history, reading(new Set(["a"])))), ["lost writes"]);
    });

    it("may be lost in a recovery, unless the survivor had them or they were written later", () => {
        const history = seen();
        recovered(history, 40);
        history.acks.push(ack("other", 30), ack("survivor", 30, { pod: 2 }), ack("later", 50, { pod: 2 }));
        assert.deepEqual(lostWrites(history, reading(new Set(["survivor", "later"]))), []);
        assert.deepEqual(rules(lostWrites(history, reading(new Set(["later"])))), ["lost writes"]);
        assert.deepEqual(rules(lostWrites(history, reading(new Set(["survivor"])))), ["lost writes"]);
    });

    it("must survive a restore if they are older than the snapshot", () => {
        const history = seen();
        recovered(history, 40, { snapshot: 20 * SECOND });
        history.acks.push(ack("before", 10), ack("after", 30));
        assert.deepEqual(lostWrites(history, reading(new Set(["before"]))), []);
        assert.deepEqual(rules(lostWrites(history, reading(new Set([])))), ["lost writes"]);
    });

    it("may be lost if a superseded generation accepted them before it could know", () => {
        const history = seen();
        recovered(history, 40);
        history.spans.push({ pod: 0, how: "frozen", from: 10 * SECOND, to: 60 * SECOND });
        history.acks.push(ack("soon", 70));
        assert.deepEqual(lostWrites(history, reading(new Set())), []);
        history.acks.push(ack("late", 200));
        assert.deepEqual(rules(lostWrites(history, reading(new Set()))), ["lost writes"]);
    });
});

describe("the split-brain checks", () => {
    it("report two cluster IDs that acknowledge writes at the same time", () => {
        const history = seen();
        history.acks.push(ack("a", 1), ack("b", 5, { cluster: "c2" }), ack("c", 9, { cluster: "c2" }));
        assert.deepEqual(secondCluster(history), []);
        history.acks.push(ack("d", 10));
        assert.deepEqual(rules(secondCluster(history)), ["two clusters"]);
        const disk = { at: 9.5 * SECOND, pod: 0, member: "m0", epoch: 1 };
        history.rolledBack.push({ ...disk, unseen: false });
        assert.deepEqual(rules(secondCluster(history)), ["two clusters"]);
        history.rolledBack.push({ ...disk, unseen: true });
        assert.deepEqual(secondCluster(history), [], "the rollback is undetectable");
    });

    it("tolerate a superseded generation until it can know about the recovery", () => {
        const history = seen();
        recovered(history, 40, { snapshot: SECOND });
        history.spans.push({ pod: 0, how: "frozen", from: 10 * SECOND, to: 60 * SECOND });
        history.acks.push(ack("a", 1), ack("b", 45, { pod: 2, cluster: "c2" }), ack("c", 70));
        assert.deepEqual(secondCluster(history), []);
        history.acks.push(ack("d", 92));
        assert.deepEqual(rules(secondCluster(history)), ["two clusters"]);
    });

    it("tolerate a brief return of the old generation if only the cluster state records the recovery", () => {
        const history = seen();
        recovered(history, 40, { snapshot: SECOND });
        history.acks.push(ack("a", 1), ack("b", 68, { pod: 2, cluster: "c2" }), ack("c", 70));
        history.killed.push({ at: 41 * SECOND, pod: 2 });
        assert.deepEqual(rules(secondCluster(history)), ["two clusters"], "the request reveals the recovery");
        history.withdrawn.push(42 * SECOND);
        assert.deepEqual(secondCluster(history), []);
        const killed = history.killed.pop()!;
        assert.deepEqual(rules(secondCluster(history)), ["two clusters"], "the recovered pod reveals the recovery");
        history.killed.push(killed);
        history.acks.push(ack("d", 102));
        assert.deepEqual(rules(secondCluster(history)), ["two clusters"], "the grace period is over");
    });

    it("report a revision that was acknowledged twice", () => {
        const history = seen();
        history.acks.push(ack("a", 1), ack("b", 2));
        assert.deepEqual(divergence(history), []);
        history.acks.push(ack("c", 9, { revision: 2 }));
        assert.deepEqual(rules(divergence(history)), ["divergence"]);
        const disk = { at: 5 * SECOND, pod: 0, member: "m0", epoch: 1 };
        history.rolledBack.push({ ...disk, unseen: false });
        assert.deepEqual(rules(divergence(history)), ["divergence"]);
        history.rolledBack.push({ ...disk, unseen: true });
        assert.deepEqual(divergence(history), [], "the rollback is undetectable");
    });
});

describe("the membership checks", () => {
    it("report a member that joins with an unwritable disk", () => {
        const history = seen();
        history.spans.push({ pod: 2, how: "unwritable", from: 20 * SECOND, to: 60 * SECOND });
        history.lists.push(list(30, 0, ["m0", "m1", "m2"]), list(32, 0, ["m0", "m1"]));
        assert.deepEqual(unwritableJoin(history), []);
        history.lists.push(list(34, 0, ["m0", "m1", "m12"]));
        assert.deepEqual(rules(unwritableJoin(history)), ["joined with an unwritable disk"]);
    });

    it("report the removal of a desired member that has its data", () => {
        const gone = (change: (history: History) => void) => {
            const history = seen();
            change(history);
            history.lists.push(list(20, 0, ["m0", "m1"]));
            return rules(desiredMemberRemoved(history));
        };
        assert.deepEqual(
            gone(() => undefined),
            ["desired member removed"],
        );
        assert.deepEqual(
            gone(({ disks }) => disks.push({ at: 15 * SECOND, pod: 2, member: "", wal: false, generation: "" })),
            [],
        );
        assert.deepEqual(
            gone(({ wanted }) => wanted.push({ at: 12 * SECOND, replicas: 2, up: [0, 1, 2] })),
            [],
        );
        assert.deepEqual(
            gone(({ rolledBack }) => rolledBack.push(rollback(12 * SECOND, 2, "m2"))),
            [],
        );
    });

    it("report quarantined data unless another member's list lacks the member", () => {
        const history = seen();
        history.quarantines.push({ at: 20 * SECOND, pod: 2, member: "m2" });
        assert.deepEqual(rules(unjustifiedQuarantine(history)), ["quarantined without evidence"]);
        history.lists.push(list(18, 2, ["m0", "m1"]));
        assert.deepEqual(rules(unjustifiedQuarantine(history)), ["quarantined without evidence"]);
        history.lists.push(list(19, 1, ["m0", "m1"]));
        assert.deepEqual(unjustifiedQuarantine(history), []);
    });

    it("allow quarantining a rolled-back volume while other members serve", () => {
        const history = seen();
        history.quarantines.push({ at: 20 * SECOND, pod: 2, member: "m2" });
        history.rolledBack.push(rollback(19 * SECOND, 2, "m2"));
        assert.deepEqual(unjustifiedQuarantine(history), []);
        history.lists.splice(0);
        assert.deepEqual(rules(unjustifiedQuarantine(history)), ["quarantined without evidence"]);
    });

    it("allow quarantining after a recovery, even if no other member joined it", () => {
        const history = seen();
        history.quarantines.push({ at: 42 * SECOND, pod: 0, member: "m0" });
        recovered(history, 50);
        assert.deepEqual(
            rules(unjustifiedQuarantine(history)),
            ["quarantined without evidence"],
            "the recovery came later",
        );
        const earlier = seen();
        earlier.quarantines.push({ at: 42 * SECOND, pod: 0, member: "m0" });
        recovered(earlier, 40);
        assert.deepEqual(unjustifiedQuarantine(earlier), []);
    });

    it("report a recovery from a stale request", () => {
        const history = seen();
        recovered(history, 40);
        assert.deepEqual(staleRequest(history), []);
        history.asked[0]!.stale = true;
        assert.deepEqual(rules(staleRequest(history)), ["stale request"]);
    });

    it("allow a stale snapshot request if no disk has data", () => {
        const rulesFor = (request: string, { wal = false, isQuarantined = false } = {}) => {
            const history = new History();
            history.asked.push({ at: SECOND, pod: 0, request, stale: true });
            history.disks.push({ at: 0, pod: 1, member: "", wal, generation: "" });
            history.disks.push({ at: 3 * SECOND, pod: 0, member: "", wal: true, generation: request });
            history.quarantines.push({ at: isQuarantined ? 2 * SECOND : 0, pod: 0, member: "m0" });
            return rules(staleRequest(history));
        };
        assert.deepEqual(rulesFor("0 r1 snapshot.db"), []);
        assert.deepEqual(rulesFor("0 r1 snapshot.db", { wal: true }), ["stale request"]);
        assert.deepEqual(rulesFor("0 r1 snapshot.db", { isQuarantined: true }), ["stale request"]);
        assert.deepEqual(rulesFor("0 r1"), ["stale request"]);
    });

    it("report a recovery after a veto, unless the cluster state was changed", () => {
        const history = seen();
        recovered(history, 40);
        const [{ request } = { request: "" }] = history.asked;
        history.refused.set(request, 41 * SECOND);
        assert.deepEqual(refusedRequest(history), []);
        history.refused.set(request, 30 * SECOND);
        assert.deepEqual(rules(refusedRequest(history)), ["refused request"]);
        history.clusterStateChanged = true;
        assert.deepEqual(refusedRequest(history), []);
    });
});

describe("manual remediation", () => {
    const rest = (statuses: string[], held: string[], change: (history: History) => void = () => undefined) => {
        const history = seen();
        change(history);
        return byDesign({ history, statuses, holds: (_ordinal, member) => held.includes(member) });
    };

    it("is expected for one lost disk of three only if another member had left unobserved", () => {
        const hasLeft = ({ voted, lastList }: History) => voted.set(lastList!, lastList!.members.slice(0, 2));
        assert.equal(rest([], ["m1", "m2"]), undefined);
        assert.match(rest([], ["m1", "m2"], hasLeft) ?? "", /disks of a quorum/);
        assert.equal(rest([], ["m0", "m1"], hasLeft), undefined);
    });

    it("is expected after quorum loss, or for data of another cluster", () => {
        assert.match(rest(["2: REFUSED: the volume of x"], ["m0", "m1", "m2"]) ?? "", /another cluster/);
        assert.match(rest([], ["m0"]) ?? "", /disks of a quorum/);
        assert.match(
            rest([], ["m0", "m1", "m2"], ({ rolledBack }) =>
                rolledBack.push(rollback(0, 0, "m0"), rollback(0, 1, "m1")),
            ) ?? "",
            /rolled back/,
        );
    });

    it("is expected if the last of two members is killed in the second in which the other leaves", () => {
        const alone = "0: NOT READY: member m0 has no leader; see 'No leader'.";
        const killed = (second: number, replicas = 1, status = alone) =>
            rest([status], ["m0", "m1"], (history) => {
                const last = history.lastList!;
                history.wanted.push({ at: 90 * SECOND, replicas, up: [0, 1, 2] });
                history.lists.push({ ...last, at: 100 * SECOND, members: last.members.slice(0, 2) });
                history.killed.push({ at: second * SECOND, pod: 0 });
            });
        assert.match(killed(101) ?? "", /the only other one left/);
        assert.equal(killed(95), undefined);
        assert.equal(killed(105), undefined);
        assert.equal(killed(101, 2), undefined);
        assert.equal(killed(101, 1, "0: WAITING"), undefined);
    });

    it("is expected if one of four members loses its disk and the others are killed in the second in which one leaves", () => {
        const killed = (pods: number[], { held = ["m0", "m2", "m3"], replicas = 3, second = 101 } = {}) =>
            rest(["0: NOT READY: member m0 has no leader; see 'No leader'."], held, (history) => {
                history.wanted.push({ at: 90 * SECOND, replicas, up: [0, 1, 2, 3] });
                history.lists.push(list(100, 0, ["m0", "m1", "m2", "m3"]));
                history.killed.push(...pods.map((pod) => ({ at: second * SECOND, pod })));
            });
        assert.match(killed([0, 2]) ?? "", /all others were killed/);
        assert.equal(killed([0]), undefined);
        assert.equal(killed([0, 2], { second: 110 }), undefined);
        assert.equal(killed([0, 2], { replicas: 4 }), undefined);
        assert.equal(killed([0, 1, 2], { held: ["m0", "m1", "m2", "m3"] }), undefined);
    });

    it("is expected if all desired members were rolled back, whichever others are in the last list", () => {
        const held = "HELD: the volume of set-0 was rolled back";
        assert.match(rest([held], ["m0", "m1", "m2"]) ?? "", /rolled back/);
        assert.equal(rest([held, "member m1 is up"], ["m0", "m1", "m2"]), undefined);
    });

    it("is not expected once a rolled-back disk holds another member's data", () => {
        const change = ({ rolledBack }: History) => rolledBack.push(rollback(0, 0, "m9"), rollback(0, 1, "m9"));
        assert.equal(
            rest([], ["m0", "m1", "m2"], (history) => void change(history)),
            undefined,
        );
    });

    it("is not expected while a quorum has its data", () => {
        assert.equal(rest(["2: NOT READY: no leader"], ["m0", "m1"]), undefined);
    });
});

describe("a scale-down", () => {
    const disturbed = (up: number, change: (history: History) => void = () => undefined) => {
        const history = seen();
        history.wanted.push({ at: 20 * SECOND, replicas: 1, up: [0, 1, 2].slice(0, up) });
        change(history);
        return wasDisturbed(history);
    };

    it("counts as undisturbed while a majority runs and no fault occurs", () => {
        assert.equal(disturbed(2), false);
        assert.equal(
            disturbed(2, ({ killed }) => killed.push({ at: 18 * SECOND, pod: 2 })),
            false,
            "a dead departing member is not a disturbance",
        );
        assert.equal(
            disturbed(2, ({ killed }) => killed.push({ at: 14 * SECOND, pod: 0 })),
            false,
        );
        const over = { pod: 0, how: "frozen", from: 0, to: 19 * SECOND };
        assert.equal(
            disturbed(2, ({ spans }) => spans.push(over)),
            false,
        );
        assert.equal(
            disturbed(0, ({ wanted }) => void wanted.pop()),
            false,
            "there is no scale-down",
        );
    });

    it("counts as disturbed without a majority, or if a pod is killed or cut off", () => {
        assert.equal(disturbed(1), true);
        assert.equal(
            disturbed(2, ({ killed }) => killed.push({ at: 19 * SECOND, pod: 0 })),
            true,
            "the killed member is not serving again yet",
        );
        assert.equal(
            disturbed(3, ({ killed }) => killed.push({ at: 21 * SECOND, pod: 0 })),
            true,
        );
        assert.equal(
            disturbed(3, ({ spans }) => spans.push({ pod: 0, how: "frozen", from: 0 })),
            true,
        );
        assert.equal(
            disturbed(3, ({ spans }) => spans.push({ pod: 0, how: "cut", from: 0, to: 21 * SECOND })),
            true,
        );
    });
});
