// What the config keys may replace without confirmRollback.
import assert from "node:assert/strict";

import { createPlan, refuseUnconfirmedKeys } from "../../../backup-restore/restore/approval";
import type { Survivor } from "../../../backup-restore/restore/situation";
import type { Source } from "../../../backup-restore/restore/source";
import { noAccounts } from "../../../backup-restore/restore/users";

const SITUATION = { clusterId: "a1", previousIds: [], hadHighRevisions: false };
const NEWER = { name: "NEWER", clusterId: "b2" };

function check({ keys, survivor, newer }: { keys?: number; survivor?: Survivor; newer?: object }, confirmation = "") {
    Object.assign(process.env, { SET_NAME: "set", SAFETY_STORE: "yes", CONFIRMATION: confirmation });
    const source = { name: "NAME", description: "backup:NAME", newer } as Source;
    const cluster = keys === undefined ? undefined : { size: { keys, bytes: 1, revision: 1 }, accounts: noAccounts() };
    const data = { keys: 1, bytes: 1, users: { from: "source" as const, coming: [], leftOut: [] }, cluster };
    refuseUnconfirmedKeys(createPlan(SITUATION, source, data, survivor), source, survivor);
}

describe("a restore by the config keys", () => {
    const environment = process.env;
    beforeEach(() => (process.env = { ...environment }));
    after(() => (process.env = environment));

    it("needs no confirmation for a lost cluster, or for one that serves without keys", () => {
        assert.doesNotThrow(() => check({}));
        assert.doesNotThrow(() => check({ keys: 0, newer: NEWER }));
    });

    for (const [what, found, confirmation] of [
        ["a serving cluster's keys", { keys: 1 }, "NAME@a1"],
        ["the data of a member without a quorum", { survivor: { ordinal: 1, memberId: "f0" } }, "NAME@member-f0"],
        ["a newer history in the store", { newer: NEWER }, "NAME@b2"],
    ] as const) {
        it(`replaces ${what} only with the confirmation that it prints`, () => {
            assert.throws(() => check(found, "NAME@none"), new RegExp(`confirmRollback ${confirmation}'`));
            assert.doesNotThrow(() => check(found, confirmation));
        });
    }
});
