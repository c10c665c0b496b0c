// What a preview says that the update will do to the members.
import assert from "node:assert/strict";

import type { V1PodTemplateSpec } from "@kubernetes/client-node";

import { findOutdated } from "../../../components/etcd-cluster/update/preflight/outdated";
import { statementOf, type Effect } from "../../../components/etcd-cluster/update/preflight/statement";

const UNCHANGED: Effect = { name: "db", from: 3, to: 3, outdated: 0, fields: [], losses: [] };
const NO_RESTART = "No member restarts, and service continues.";
const RESTARTS = "Restarts 3 members one at a time, without a backup. Service continues.";

const image = (from: string, to: string): Partial<Effect> => ({ outdated: 3, fields: ["image"], image: { from, to } });

const STATEMENTS: [title: string, effect: Partial<Effect>, statement: string][] = [
    ["a new cluster", { from: 0, version: "3.6.18" }, "Starts 3 members with etcd 3.6.18."],
    ["a scale-up", { from: 1 }, `Adds db-1 and db-2, for 3 members. ${NO_RESTART}`],
    [
        "a scale-down",
        { to: 1, backup: "require" },
        `Removes db-1 and db-2 after a backup, which leaves 1 member. The PVCs are kept. ${NO_RESTART}`,
    ],
    [
        "a new version",
        { ...image("etcd:v3.6.9", "etcd:v3.6.18"), backup: "require" },
        "Upgrades etcd from 3.6.9 to 3.6.18. Restarts 3 members one at a time, after a backup. Service continues.",
    ],
    [
        "an older version, with a backup that is only tried",
        { ...image("etcd:v3.7.5", "etcd:v3.6.18"), backup: "try" },
        "Downgrades etcd from 3.7.5 to 3.6.18. Restarts 3 members one at a time, after a backup that may fail. Service continues.",
    ],
    [
        "another registry",
        image("a/etcd:v3.6.18", "b/etcd:v3.6.18"),
        `Changes the etcd image from a/etcd:v3.6.18 to b/etcd:v3.6.18. ${RESTARTS}`,
    ],
    ["new labels", { outdated: 3, fields: ["labels"] }, `Changes the pods' labels. ${RESTARTS}`],
    [
        "many fields",
        { outdated: 3, fields: ["volumes", "volumeMounts", "A", "B", "C", "D", "E"] },
        `Changes the pods' mounted files, A, B, C and 2 more. ${RESTARTS}`,
    ],
    [
        "the restart of a single member",
        { from: 1, to: 1, outdated: 1, fields: ["resources"] },
        "Changes the pods' resources. Restarts 1 member, without a backup. Each restart interrupts service.",
    ],
    [
        "revoked access",
        { losses: ["the user a is deleted"] },
        `Ends the open watches of revoked access: the user a is deleted. ${RESTARTS}`,
    ],
    [
        "a storage migration",
        { volumes: "8Gi@fast" },
        `Moves the members that are not there yet to volumes of 8Gi@fast. ${RESTARTS}`,
    ],
    [
        "an unknown template",
        { outdated: 3, fields: undefined },
        "If a value that is not known yet changes the pods, restarts 3 members one at a time, without a backup. Service continues.",
    ],
    [
        "a new recovery",
        { recovery: { source: "backup:latest", isNew: true } },
        "Recovers the cluster from backup:latest, with 3 members. There is no service until that is done.",
    ],
    [
        "an unfinished recovery",
        { recovery: { source: "backup:latest", isNew: false } },
        `${NO_RESTART} But if the recovery from backup:latest is still pending, it runs, and interrupts service.`,
    ],
];

describe("the preview's statement", () => {
    for (const [title, effect, statement] of STATEMENTS) {
        it(`describes ${title}`, () => assert.equal(statementOf({ ...UNCHANGED, ...effect }), statement));
    }
});

describe("the members that a preview expects to restart", () => {
    const template = (image: string, defaults = {}): V1PodTemplateSpec => ({
        metadata: { labels: { "app.kubernetes.io/version": image } },
        spec: { containers: [{ name: "etcd", image }], ...defaults },
    });
    const live = (image: string): V1PodTemplateSpec => template(image, { dnsPolicy: "ClusterFirst" });
    const NONE = { outdated: 0, fields: [], image: undefined };
    const upgrade = (outdated: number, from = "a", to = "b") => ({ outdated, fields: ["image"], image: { from, to } });
    const ALL_OLD = { newest: live("a"), running: [live("a"), live("a"), live("a")] };
    const HALF_DONE = { newest: live("b"), running: [live("a"), live("a"), live("b")] };

    it("are all, if the template changes, also without a dry run or a connection", () => {
        const change = { recorded: template("a"), desired: template("b") };
        assert.deepEqual(findOutdated(3, { ...change, dryRun: live("b") }, ALL_OLD), upgrade(3));
        assert.deepEqual(findOutdated(3, change, ALL_OLD), upgrade(3));
        assert.deepEqual(findOutdated(3, change), upgrade(3));
    });

    it("are none, if only the size changes", () => {
        const change = { recorded: template("a"), desired: template("a") };
        assert.deepEqual(findOutdated(3, change, ALL_OLD), NONE);
        assert.deepEqual(findOutdated(3, change), NONE);
        assert.deepEqual(findOutdated(3), NONE);
    });

    it("are those that a failed update has left, or has changed if it is reverted", () => {
        assert.deepEqual(findOutdated(3, undefined, HALF_DONE), upgrade(2));
        const revert = { recorded: template("b"), desired: template("a"), dryRun: live("a") };
        assert.deepEqual(findOutdated(3, revert, HALF_DONE), upgrade(1, "b", "a"));
    });

    it("may be all, if the template is unknown", () => {
        assert.deepEqual(findOutdated(3, { recorded: template("a") }, ALL_OLD), { outdated: 3 });
    });
});
