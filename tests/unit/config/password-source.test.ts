// Which moves of the root password between the generated one, rootPassword and rootPasswordSecret a running cluster accepts.
import assert from "node:assert/strict";

import type { EtcdClusterArgs } from "../../../components";
import { FAILED, SUCCEEDED, verdictOn } from "../../support/unit/change-hook";

type Args = EtcdClusterArgs;

const CURRENT = "current-password";
const GENERATED: Args = {};
const GIVEN: Args = { rootPassword: CURRENT };
const OTHER: Args = { rootPassword: "other-password" };
const SECRET: Args = { rootPasswordSecret: "mine" };
const ROTATING: Args = { ...GIVEN, previousRootPassword: "older-password" };

const CHANGED = /rootPassword cannot be changed/;
const ALONE = /rootPasswordSecret cannot be removed by itself/;
const OWN = /Pulumi deletes that Secret/;
const ROTATION = /rootPasswordSecret cannot be changed during a rotation/;

/** The program does not read the user's Secret, so it has no password to output. */
const outputsOf = (args: Args) => ({ ...SUCCEEDED, rootPassword: args.rootPasswordSecret ? undefined : CURRENT });

describe("the guard on moves of the root password", () => {
    /** The refusal after an update that succeeded, and after one that failed. */
    const TRANSITIONS: [title: string, before: Args, after: Args, succeeded?: RegExp, failed?: RegExp][] = [
        ["generated to the same rootPassword", GENERATED, GIVEN, undefined, CHANGED],
        ["generated to another rootPassword", GENERATED, OTHER, CHANGED, CHANGED],
        ["generated to a Secret", GENERATED, SECRET],
        [
            "generated to Pulumi's Secret",
            GENERATED,
            { rootPasswordSecret: "infra-etcd-cluster-root-password" },
            OWN,
            OWN,
        ],
        ["rootPassword to generated", GIVEN, GENERATED, CHANGED, CHANGED],
        ["rootPassword to another", GIVEN, OTHER, CHANGED, CHANGED],
        ["rootPassword to a Secret", GIVEN, SECRET],
        ["a Secret to another", SECRET, { rootPasswordSecret: "other" }],
        ["a Secret to rootPassword", SECRET, GIVEN],
        ["a Secret to generated", SECRET, GENERATED, ALONE, undefined],
        ["a rotation to a Secret", ROTATING, SECRET, ROTATION, ROTATION],
        ["a Secret to a rotation", SECRET, ROTATING, ROTATION, ROTATION],
    ];

    for (const [title, before, after, ...expected] of TRANSITIONS) {
        for (const [index, outputs] of [outputsOf(before), FAILED].entries()) {
            const pattern = expected[index];
            it(`${pattern ? "refuses" : "allows"} ${title} after a ${index ? "failed" : "successful"} update`, async () => {
                const { refusal = "allowed" } = await verdictOn(before, after, outputs);
                assert.match(refusal, pattern ?? /^allowed$/);
                assert.doesNotMatch(refusal, /(other|older)-password/);
            });
        }
    }

    it("warns that the new place must hold the current password", async () => {
        const warning = async (before: Args, after: Args) =>
            (await verdictOn(before, after, outputsOf(before))).warnings.join();
        assert.match(await warning(GIVEN, SECRET), /^the root password moves to Secret mine, which must hold/);
        assert.match(await warning(SECRET, GIVEN), /^the root password moves to rootPassword, which must hold/);
        assert.equal(await warning(SECRET, SECRET), "");
    });
});
