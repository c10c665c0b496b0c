// What counts as slow, and what doctor, status and check say about it.
import assert from "node:assert/strict";

import type { Member, View } from "../../../cli/cluster/view";
import { findSlowness } from "../../../cli/diagnosis/slow";
import { judgeDisks } from "../../../cli/features/check/journey";
import { summarize } from "../../../cli/features/check/summary";
import { advise } from "../../../cli/features/doctor/accepted-advice";
import { buildStatus, describe as describeStatus } from "../../../cli/features/status/status";
import { cluster, member, silent, view } from "../../support/unit/cli-view";
import { repeated, sampled, syncs, type Period } from "../../support/unit/samples";

const FAST = syncs(100, 2);
const SLOW = syncs(20, 300);
const SLOW_MINUTE = repeated(4, SLOW);
const STARVED = { ran: 0.3, waited: 1.5 };

const three = (periods: Period[], last: Member = member(2)): View => view([member(0), sampled(1, periods), last]);
const causes = (reading: View) => findSlowness(reading).map(({ id, verdict }) => [id, verdict].join(" ").trim());
const causesOf = (...periods: Period[]) => causes(three(periods));
const findings = (reading: View) => advise(reading, []).filter(({ id }) => id.startsWith("slow-"));

describe("a slow disk", () => {
    it("is a finding with the member, the figure, the limit and a remedy", () => {
        const [finding] = findings(three([FAST, ...SLOW_MINUTE]));
        assert.equal(
            finding!.problem,
            "The disk of db-1 is slow: over 60 s, its WAL syncs took 300 ms on average, and 100% exceeded etcd's recommended limit of 10 ms.",
        );
        assert.equal(finding!.next, cluster.command("member replace 1"));
    });

    it("needs another StorageClass if most members have one, even if only one has had it for long", () => {
        const [finding] = findings(three(SLOW_MINUTE, sampled(2, [SLOW])));
        assert.equal(finding!.next, cluster.command("migrate storage --class CLASS"));
        assert.match(findings(view([sampled(0, SLOW_MINUTE)]))[0]!.advice!, /Set replicas to 3 first/);
    });

    it("is also found by its commits, which have a higher limit", () => {
        const commits = (milliseconds: number) => repeated(4, { durations: { commit: repeated(9, milliseconds) } });
        assert.deepEqual(causesOf(...commits(20)), []);
        assert.match(findings(three(commits(50)))[0]!.problem, /commits took 50 ms .* limit of 25 ms/);
    });

    it("is found in a cluster that rarely writes", () => {
        assert.deepEqual(causesOf(syncs(5, 300), {}, {}, syncs(5, 300), {}), ["slow-disk sustained"]);
    });

    it("is only a note after one slow moment, with few operations, or once it is over", () => {
        const cases: [Period[], string][] = [
            [[FAST, SLOW, SLOW, SLOW], "new"],
            [repeated(8, syncs(1, 300)), "new"],
            [[...SLOW_MINUTE, FAST], "occasional"],
            [[...SLOW_MINUTE, ...repeated(4, {})], "occasional"],
            [repeated(8, { durations: { wal: [...repeated(90, 2), ...repeated(10, 300)] } }), "occasional"],
        ];
        for (const [periods, verdict] of cases) {
            assert.deepEqual(causesOf(...periods), [`slow-disk ${verdict}`]);
            assert.deepEqual(findings(three(periods)), []);
        }
    });

    it("is not mentioned for under 1% of the syncs, for two syncs, or for what happened long ago", () => {
        assert.deepEqual(causesOf(syncs(5, 300), ...repeated(6, FAST)), []);
        assert.deepEqual(causesOf(syncs(2, 300)), []);
        assert.deepEqual(causesOf(...SLOW_MINUTE, ...repeated(24, {})), []);
    });

    it("is not blamed for a lack of CPU, unless most syncs are far slower than that explains", () => {
        assert.deepEqual(causesOf(...repeated(8, syncs(20, 60, STARVED))), ["cpu-starved"]);
        const withStalls = { durations: { wal: [...repeated(15, 2), ...repeated(5, 900)] }, ...STARVED };
        assert.deepEqual(causesOf(...repeated(8, withStalls)), ["cpu-starved"]);
        assert.deepEqual(causesOf(...repeated(8, syncs(20, 2, STARVED))), []);
        assert.deepEqual(causesOf(...repeated(8, syncs(20, 300, STARVED))), ["slow-disk sustained"]);
    });

    it("is blamed although an idle etcd waits a little longer than it runs", () => {
        assert.deepEqual(causesOf(...repeated(4, syncs(5, 60, { ran: 0.02, waited: 0.05 }))), ["slow-disk sustained"]);
    });

    it("shows in the status", () => {
        const text = describeStatus(buildStatus(three(SLOW_MINUTE)), cluster);
        assert.match(text, /^db-0 .* healthy\ndb-1 .* slow$/m);
        assert.match(text, /^The disk of db-1 is slow: .* 300 ms .* 10 ms\.\nNext: etcd-cluster doctor/m);
        assert.match(describeStatus(buildStatus(three([SLOW])), cluster), /db-1 .* healthy$[^]*slow just now/m);
    });

    it("fails the check once it is sustained, and is a warning if it passes", async () => {
        const judge = (...readings: Period[][]) => judgeDisks(async () => three(readings.shift()!));
        assert.deepEqual(await judge([FAST]), {});
        await assert.rejects(judge([SLOW], SLOW_MINUTE), /The disk of db-1 is slow: .* --set storageClass=CLASS/);
        const step = { step: "disk speed", result: "passed", ...(await judge([SLOW], [SLOW, FAST])) } as const;
        assert.match(summarize([step], "").text, /warning: The disk of db-1 was slow at times[^]*has passed/);
    });
});

describe("other causes of slowness", () => {
    const FAR = repeated(4, { durations: { "peer-a2": repeated(3, 180) } });

    it("include round trips above the heartbeat interval, but not those to a member that is down", () => {
        assert.match(findings(three(FAR))[0]!.problem, /network of db-1 .* to db-2 took 180 ms .* limit of 100 ms/);
        assert.deepEqual(causes(three(FAR, silent(2))), []);
        const tuned = three(FAR);
        tuned.statefulSet!.spec!.template.spec!.containers[0]!.env = [
            { name: "ETCD_HEARTBEAT_INTERVAL", value: "500" },
        ];
        assert.deepEqual(causes(tuned), []);
    });

    it("include a CPU limit that is often reached", () => {
        assert.deepEqual(causesOf({ periods: 150, throttledPeriods: 60 }), ["cpu-throttled"]);
        assert.deepEqual(causesOf({ periods: 150, throttledPeriods: 10 }), []);
        assert.deepEqual(causesOf({ periods: 10, throttledPeriods: 10 }), []);
    });

    it("include frequent leader changes, and watchers that stay behind", () => {
        assert.deepEqual(causesOf(...repeated(3, { leaderChanges: 1 })), ["leader-changes"]);
        assert.deepEqual(causesOf({ leaderChanges: 2 }), []);
        assert.deepEqual(causesOf(...repeated(3, { slowWatchers: 2 })), ["slow-watchers"]);
        assert.deepEqual(causesOf({}, {}, { slowWatchers: 2 }), []);
    });
});
