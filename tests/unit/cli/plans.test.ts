// The plans of the commands that change something. They are pure, so any view can be tried.
import assert from "node:assert/strict";

import * as fc from "fast-check";

import type { View } from "../../../cli/cluster/view";
import { diagnose } from "../../../cli/diagnosis/diagnose";
import { advise } from "../../../cli/features/doctor/accepted-advice";
import { planReplacement } from "../../../cli/features/member/plan";
import { planReclaim } from "../../../cli/features/reclaim/plan";
import { planRecovery } from "../../../cli/features/recover/plan";
import { planRestart } from "../../../cli/features/restart/plan";
import { buildStatus } from "../../../cli/features/status/status";
import { planContinuation, resumable } from "../../../cli/recovery/plan";
import { Refusal, UsageError } from "../../../cli/terminal/errors";
import { refuseIfChanged, type Plan } from "../../../cli/terminal/plan";
import {
    deleting,
    KINDS,
    LEADERLESS,
    member,
    silent,
    supported,
    unseen,
    view,
    type Kind,
} from "../../support/unit/cli-view";
import { restorePlan } from "../../support/unit/restore-plan";

const healthy = () => [0, 1, 2].map((n) => member(n));

describe("any plan", () => {
    const ordinal = fc.nat(4);
    const situations = fc.record({
        kinds: fc.array(fc.oneof(fc.constant<Kind>("serving"), fc.constantFrom(...(Object.keys(KINDS) as Kind[]))), {
            minLength: 1,
            maxLength: 5,
        }),
        isBroken: fc.boolean(),
        votersWithoutPod: fc.oneof(fc.constant(0), fc.nat(2)),
        hasList: fc.oneof(fc.constant(true), fc.boolean()),
        target: fc.option(ordinal, { nil: undefined }),
        replace: fc.uniqueArray(ordinal, { maxLength: 3 }),
    });

    it("stops a member or deletes a volume only if a quorum is known to remain, or if it names the risk", async () => {
        const seen = new Set<string>();
        const holds = fc.property(situations, ({ isBroken, votersWithoutPod, hasList, target, replace, ...given }) => {
            const kinds = given.kinds.map((kind): Kind =>
                isBroken && kind.startsWith("serving") ? "unknown, not Ready" : kind,
            );
            const reading = supported(kinds.map((kind, n) => KINDS[kind](n)));
            reading.membership?.members.push(
                ...Array.from({ length: votersWithoutPod }, (_, n) => ({ id: `b${n}`, name: "", isLearner: false })),
            );
            reading.membership = hasList ? reading.membership : undefined;
            const remainsWithout = (n: number) =>
                hasList &&
                kinds.filter((kind, other) => other !== n && kind === "serving").length >
                    (kinds.length + votersWithoutPod) / 2;
            const planners = {
                restart: () => planRestart(reading, target),
                replace: () => planReplacement(reading, target ?? 0),
                reclaim: () => planReclaim(reading),
                recover: () => planRecovery(reading, { member: target, replace }),
                restore: () => restorePlan(reading, { member: target, replace }),
            };
            for (const [command, planner] of Object.entries(planners)) {
                let plan: Plan;
                try {
                    plan = planner();
                } catch (error) {
                    assert.ok(error instanceof Refusal || error instanceof UsageError, error as Error);
                    continue;
                }
                assert.ok(plan.risks.length === 0 || !plan.isHarmless, "a risk needs a question");
                for (const { action, member: name } of plan.steps) {
                    const n = Number(name?.at(-1));
                    seen.add(`${command} ${action}`);
                    if (command === "replace" && plan.risks.includes("outage")) {
                        const running = kinds.filter((kind) => kind === "serving" || kind === "serving, PVC deleted");
                        assert.ok(
                            running.includes("serving") && running.length > (kinds.length + votersWithoutPod) / 2,
                        );
                        assert.ok(!reading.members[n]!.isReady && !kinds[n]!.startsWith("serving"));
                    } else if (action === "delete-volume" && !remainsWithout(n)) {
                        assert.ok(
                            plan.risks.includes("data-loss") && replace.includes(n),
                            `${command} deletes ${name}`,
                        );
                        assert.ok(
                            !(kinds[n]!.startsWith("unknown") && reading.members[n]!.isReady),
                            `${name} is Ready`,
                        );
                    } else if (action === "restart" || action === "defragment") {
                        assert.ok(
                            remainsWithout(n) || kinds[n]!.startsWith("down") || plan.risks.includes("outage"),
                            `${command} stops ${name}`,
                        );
                        assert.notEqual(kinds[n], "serving, PVC deleted");
                    } else if (action === "recover" || action === "restore") {
                        assert.ok(
                            !reading.members.some(({ isReady }) => isReady),
                            `${command} although a pod is Ready`,
                        );
                    }
                }
            }
        });
        await fc.assert(holds, { seed: 1, numRuns: 5000 });
        assert.equal(seen.size, 9, `some kind of step was never planned: ${[...seen].join()}`);
    });

    it("is refused if its member has got another PVC, or if it has become riskier", () => {
        const plan = planReplacement(view(healthy()), 1);
        refuseIfChanged(plan, planReplacement(view(healthy()), 1));
        const other = view([member(0), { ...member(1), claim: { metadata: { uid: "new" } } }, member(2)]);
        assert.throws(() => refuseIfChanged(plan, planReplacement(other, 1)), /has changed since the plan/);
        assert.throws(() => refuseIfChanged(plan, { ...plan, risks: ["outage"] }), /has changed since the plan/);
    });
});

describe("the replacement of a member with an unsaved safety copy", () => {
    it("risks data, also if that member does not answer", () => {
        const state = { rollback: "1 n backup-n.db", "safety-copy": "n file" };
        const risks = (target: ReturnType<typeof member>, ordinal = 1) =>
            planReplacement(view([member(0), target, member(2)], { state }), ordinal).risks;
        assert.deepEqual(
            [member(1, { safetyCopies: ["n"] }), silent(1)].map((each) => risks(each)),
            [["data-loss"], ["data-loss"]],
        );
        assert.deepEqual(risks(member(1, { safetyCopies: ["n"] }), 0), []);
    });
});

describe("Ready members that cannot be asked", () => {
    const blind = supported([0, 1, 2].map(unseen));

    it("are not taken for a lost quorum", () => {
        assert.deepEqual(
            diagnose(blind, []).map(({ id }) => id),
            ["cannot-see"],
        );
        assert.equal(buildStatus(blind).quorum, "unknown");
        assert.throws(() => restorePlan(blind, { replace: [0, 1, 2] }), /Cannot see the members/);
        assert.throws(() => planRecovery(blind, {}), /Cannot see the members/);
        assert.throws(() => planReplacement(blind, 0), /Cannot see the members/);
    });

    it("are not restarted while another member is down", () =>
        assert.throws(
            () => planRestart(view([member(0), unseen(1), silent(2)]), 1),
            /cannot confirm a quorum without db-1/,
        ));

    it("can be replaced once Kubernetes has noticed that their nodes are dead", () => {
        const { steps } = restorePlan(supported([0, 1, 2].map(silent)), { replace: [0, 1, 2] });
        assert.deepEqual(
            steps.map(({ action, member: name }) => `${action} ${name}`),
            ["delete-volume db-0", "restore db-0", "delete-volume db-1", "delete-volume db-2"],
        );
        planReplacement(view([member(0), silent(1), member(2)]), 1);
    });
});

describe("the replacement of a member", () => {
    it("counts a half-replaced member as missing, but can finish that member", () => {
        const reading = view([member(0), deleting(member(1), "claim"), member(2)]);
        assert.throws(() => planReplacement(reading, 2), /cannot confirm a quorum without db-2/);
        planReplacement(reading, 1);
        assert.match(diagnose(reading, [])[0]!.next, /member replace 1/);
    });

    it("needs to know whose data is wrong under alarm CORRUPT", () => {
        const plan = (hashes: (string | undefined)[]) => () => {
            const reading = view(hashes.map((hash, n) => ({ ...member(n), hash })));
            reading.membership!.alarms.push({ memberId: "a2", type: "CORRUPT" });
            return planReplacement(reading, 0);
        };
        assert.throws(plan(["a", "a", undefined]), /db-2 gave no hash/);
        assert.throws(plan(["a", "a", "b"]), /not on db-0, but on db-2/);
        plan(["b", "a", "a"])();
        plan([undefined, "a", "a"])();
    });
});

describe("a recovery while members with data have crashed", () => {
    const crashed = (n: number) =>
        member(n, {
            hasQuorum: false,
            metrics: undefined,
            status: "CRASHED: etcd was killed\nreason-code: crash-memory",
        });
    const reading = supported([crashed(0), crashed(1), member(2, LEADERLESS)]);

    it("names their repair, and warns of their writes if the user insists", () => {
        assert.throws(() => planRecovery(reading, {}), /resources\.limits\.memory[^]*--member/);
        assert.match(planRecovery(reading, { member: 2 }).text.join(), /Newer writes may be on db-0 and db-1/);
    });
});

describe("kept volumes without a quorum", () => {
    const copy = (n: number) =>
        member(n, { hasQuorum: false, metrics: undefined, status: "HELD\nreason-code: held-other-namespace" });
    const empty = [1, 2].map(KINDS["down, empty"]);
    const copies = [supported([0, 1, 2].map(copy)), supported([copy(0), ...empty])];

    it("get a recovery from the doctor, unless they come from another namespace", () => {
        const next = (reading: View) => advise(reading, [])[0]!.next;
        assert.match(next(supported([member(0, LEADERLESS), ...empty])), /^etcd-cluster recover/);
        copies.forEach((reading) => assert.match(next(reading), /^etcd-cluster snapshot save/));
    });

    it("are refused by a recovery if they come from another namespace", () => {
        for (const reading of copies) {
            assert.throws(() => planRecovery(reading, {}), /'Volumes from another namespace'/);
            assert.throws(() => planRecovery(reading, { member: 0 }), /'Volumes from another namespace'/);
        }
        assert.equal(planRecovery(supported([copy(0), member(1, LEADERLESS), copy(2)]), {}).target.name, "db-1");
    });

    it("are not offered for a recovery by the plan of a restore if they come from another namespace", () => {
        const plan = (reading: View) => restorePlan(reading).text.join();
        assert.match(plan(supported([copy(0), member(1, LEADERLESS)])), /db-1 still has data.*etcd-cluster recover/);
        copies.forEach((reading) => assert.doesNotMatch(plan(reading), /etcd-cluster recover/));
    });
});

describe("a member that does not answer while there is no quorum", () => {
    const reading = supported([silent(0), KINDS["down, empty"](1), KINDS["down, empty"](2)]);

    it("is not taken for an empty one by a recovery", () => {
        assert.throws(() => planRecovery(reading, {}), /may still be data on db-0\. Next: etcd-cluster doctor/);
        assert.throws(() => planRecovery(supported([0, 1, 2].map(KINDS["down, empty"])), {}), /To go on, restore a/);
    });

    it("does not hide that a member whose etcd is down can be chosen", () => {
        const stopped = member(1, { hasQuorum: false, metrics: undefined });
        assert.throws(
            () => planRecovery(supported([silent(0), stopped, KINDS["down, empty"](2)]), {}),
            /for good, choose a member with data by --member ORDINAL, or restore a backup/,
        );
    });

    it("is named in the plan of a restore", () =>
        assert.match(restorePlan(reading).text.join(), /Newer writes may be on db-0/));
});

describe("an earlier request", () => {
    const REQUEST = "0 n backup-n.db";
    const PURPOSE = "restore backup:latest";
    const own = (data: object) => ({
        kind: "ConfigMap",
        metadata: { name: "db-recovery-command" },
        data: { "valid-for": "7", ...data },
    });
    const restore = own({ request: REQUEST, purpose: PURPOSE, backup: "old" });
    const job = (suspend: boolean) => ({
        kind: "Job",
        metadata: { name: "db-restore-now", annotations: { "etcd-cluster/request": REQUEST } },
        spec: { suspend },
    });
    const vetoed = { "recovery-refused": REQUEST };

    it("for a backup is never continued if its Job was not started", () => {
        for (const objects of [[restore], [restore, job(true)]]) {
            assert.equal(resumable(supported(healthy(), { objects, state: vetoed }), PURPOSE, {}), undefined);
            assert.equal(diagnose(supported([member(0, LEADERLESS)], { objects }), [])[0]!.id, "request-abandoned");
        }
    });

    it("is shown while its Job runs, blocks other disruptions, and is continued only after a question", () => {
        const reading = supported(healthy(), { objects: [restore, job(false)], state: vetoed });
        const plan = planContinuation(reading, resumable(reading, PURPOSE, {})!, {});
        assert.ok(!plan.isHarmless && plan.text.join().includes("a restore of old"));
        assert.deepEqual(
            [buildStatus(reading).request, diagnose(reading, [])[0]!.id],
            ["a restore of old", "request-pending"],
        );
        assert.throws(() => planRestart(reading, 1), /a recovery or restore is under way/);
        assert.throws(() => restorePlan(reading), /follow it: etcd-cluster restore backup:old .*\nTo stop it: kubectl/);
    });

    it("does not stand in for a new restore once it has finished", () =>
        assert.equal(
            resumable(
                supported(healthy(), { objects: [restore, job(false)], state: { recovered: REQUEST } }),
                PURPOSE,
                {},
            ),
            undefined,
        ));

    it("expires by the pods' clock, unless it has begun", () => {
        const at = (time: number, state = {}) => {
            const objects = [own({ request: "0 n", purpose: "recover", expires: "2000" })];
            return resumable(supported([member(0, { ...LEADERLESS, time })], { objects, state }), "recover", {})
                ?.request;
        };
        assert.deepEqual([at(2000), at(2001), at(2001, { "recovery-begun": "0 n" })], ["0 n", undefined, "0 n"]);
    });
});
