// What `restore` shows before it asks, and when it needs a source.
import assert from "node:assert/strict";

import { checkRestore, refuseIfRestoring } from "../../../cli/features/restore/plan";
import { openSource } from "../../../cli/features/restore/source";
import { UsageError } from "../../../cli/terminal/errors";
import { cluster, KINDS, LEADERLESS, member, silent, supported } from "../../support/unit/cli-view";
import { POINT, restorePlan } from "../../support/unit/restore-plan";

const empty = KINDS["down, empty"];
const serving = supported([member(0)], { state: { formed: POINT.clusterId } });

describe("a restore without a source", () => {
    const check = (members: ReturnType<typeof member>[], replace?: number[]) => () =>
        checkRestore(supported(members), { isFile: false }, { replace });

    it("is accepted once every volume is empty", () => assert.equal(check([0, 1, 2].map(empty))().name, "db-0"));

    it("is refused on a serving cluster", () => assert.throws(check([member(0)]), /name the source/));

    it("names recover if a disk has data", () =>
        assert.throws(check([empty(0), member(1, LEADERLESS)]), {
            next: "etcd-cluster recover --context 'my context'",
        }));

    it("is refused while a disk may hold newer data, until --replace names it", () => {
        assert.throws(check([empty(0), silent(1), silent(2)], [2]), /db-1, whose disk [^]* restore --replace 1,2/);
        check([empty(0), silent(1), silent(2)], [1, 2])();
    });
});

describe("the plan of a restore", () => {
    it("is refused while the Job of an earlier one takes its safety backup", () => {
        const request = "0 n backup-n.db";
        const data = { request, "valid-for": "7", backup: "b1" };
        const annotations = { "etcd-cluster/request": request };
        const objects = [
            { kind: "ConfigMap", metadata: { name: "db-recovery-command" }, data },
            { kind: "Job", metadata: { name: "db-restore-now", annotations }, spec: { suspend: false } },
        ];
        const busy = supported([member(0)], {
            objects,
            state: { rollback: request, recovered: request, "safety-copy": "n store" },
        });
        assert.throws(
            () => checkRestore(busy, { given: "backup:b2", isFile: false }, {}),
            /another request is running/,
        );
    });

    it("is refused to a dry run while another restore waits at its prompt, which a real one replaces", () => {
        const objects = [{ kind: "Job", metadata: { name: "db-restore-now" }, spec: { suspend: false } }];
        const check = (dryRun: boolean) => refuseIfRestoring(supported([member(0)], { objects }), { dryRun });
        assert.throws(() => check(true), /a dry run would end it/);
        check(false);
    });

    it("says whose data it is, how old, how much beside the current data, and what is lost", () =>
        assert.deepEqual(restorePlan(serving).text, [
            "This replaces all data with backup:b1.",
            "  Origin:      this cluster db with ID c1, namespace infra, stack etcd/prod",
            "  As of:       1970-01-01T00:06:40Z, 10 min ago, revision 40",
            "  Keys:        1,200 in 3.0MB; the cluster now has 1,300 in 4.0MB",
            "  Lost:        all writes after revision 40; the cluster is at 90",
            "  Logins:      root and the users in the setting clients, with this stack's passwords and access",
            "The cluster is serving. Client writes are stopped, and all members restart. Its current data then becomes a safety backup.",
        ]));

    it("lists the users that come and that are left out, and lets no text from the store steer the terminal", () => {
        const users = { from: "cluster" as const, coming: ["ops"], leftOut: ["evil\x1b[2J"] };
        const source = { ...POINT, isOwn: false, stack: "x\x1b[2J" };
        const text = restorePlan(serving, {}, { users, source }).text.join("\n");
        assert.match(
            text,
            /Origin: +cluster db [^]*Lost: +all current keys[^]*ops, as they are now\n +Left out: +\S*evil/,
        );
        assert.ok(!text.includes("\x1b"));
    });

    it("compares no revisions across a restore", () =>
        assert.match(
            restorePlan(supported([member(0)], { state: { formed: "c2" } })).text.join("\n"),
            /Lost: +all changes after 1970-01-01T00:06:40Z/,
        ));

    it("names the local file that keeps the keys of a cluster without a store", () =>
        assert.match(restorePlan(serving, {}, { safety: "file" }).text.at(-1)!, /saved to db-before-restore-new\.db/));

    it("is refused if the cluster has gained a quorum since the Job read it", () =>
        assert.throws(() => restorePlan(serving, {}, { current: undefined }), /has gained its quorum/));
});

describe("the source of a restore", () => {
    const variable = async (given?: string) => (await openSource(cluster, given, Infinity)).variable;

    it("is the newest point by default, and the same for every ordinary spelling", async () => {
        for (const given of [undefined, "backup:latest", "Backup: LATEST ", "backup:now"]) {
            assert.equal(await variable(given), "backup:latest");
        }
        assert.equal(await variable("backup:2027-01-06 00:00:00+0100"), "backup:2027-01-05T23:00:00.000Z");
        assert.equal(await variable("archive:2 hours ago"), "archive:-7200000");
    });

    it("is refused for a day that does not exist", () =>
        assert.rejects(variable("backup:2027-02-30T00:00Z"), UsageError));
});
