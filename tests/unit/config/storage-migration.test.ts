// Which changes of the storage settings a running cluster accepts, and the validation of confirmStorageMigration.
import assert from "node:assert/strict";

import type { EtcdClusterArgs } from "../../../components";
import { confirmationOf } from "../../../components/etcd-cluster/settings/formats/storage-target";
import { FAILED, SUCCEEDED, verdictOn } from "../../support/unit/change-hook";
import { validated, warningsOf } from "../../support/unit/validation";

type Args = EtcdClusterArgs;

const confirmed = (args: Args): Args => ({ ...args, confirmStorageMigration: confirmationOf(validated(args)) });

const SLOW: Args = { storageClass: "slow", storageSize: "2Gi" };
const FAST: Args = { ...SLOW, storageClass: "fast" };
const SMALL: Args = { ...SLOW, storageSize: "1Gi" };
const SELECTED: Args = { ...SLOW, storageSelector: { a: "1", b: "2" } };
const RUNNING: Args = { version: SUCCEEDED.version };
const DOWNGRADE: Args = { version: "3.6.18", allowDowngrade: true };
const PATCH: Args = { version: "3.7.99" };

const CONFIRM = /which needs new volumes.* To confirm:/;
const UNFINISHED = /confirmStorageMigration cannot be removed yet/;
const VERSION = /version cannot change together with the volumes/;

describe("the guard on storage changes", () => {
    /** The refusal after an update that succeeded, and after one that failed. */
    const TRANSITIONS: [title: string, before: Args, after: Args, succeeded?: RegExp, failed?: RegExp][] = [
        ["no change", SLOW, SLOW],
        ["a larger size", SMALL, SLOW],
        ["another spelling of the size", SMALL, { ...SMALL, storageSize: "1024Mi" }],
        ["another order of the selector", SELECTED, { ...SLOW, storageSelector: { b: "2", a: "1" } }],
        ["another class", SLOW, FAST, CONFIRM, CONFIRM],
        ["a class instead of the default", { storageSize: "2Gi" }, SLOW, CONFIRM, CONFIRM],
        ["the default instead of a class", SLOW, { storageSize: "2Gi" }, CONFIRM, CONFIRM],
        ["a new selector", SLOW, SELECTED, CONFIRM, CONFIRM],
        ["another selector", SELECTED, { ...SLOW, storageSelector: { a: "1" } }, CONFIRM, CONFIRM],
        ["a smaller size", SLOW, SMALL, CONFIRM, undefined],
        ["a confirmed class", SLOW, confirmed(FAST)],
        ["a confirmed selector", SLOW, confirmed(SELECTED)],
        ["a confirmed smaller size", SLOW, confirmed(SMALL)],
        ["a migration with a scale-up", { ...SLOW, replicas: 1 }, confirmed(FAST)],
        ["a repeated migration", confirmed(FAST), confirmed(FAST)],
        ["a confirmed way back", confirmed(FAST), confirmed(SLOW)],
        ["the removal of the confirmation", confirmed(FAST), FAST, undefined, UNFINISHED],
        ["an unconfirmed way back", confirmed(FAST), SLOW, CONFIRM, undefined],
        ["an unconfirmed way back to a larger size", confirmed(SMALL), SLOW],
        ["a downgrade with a new migration", SLOW, confirmed({ ...FAST, ...DOWNGRADE }), VERSION, VERSION],
        ["a patch with a new migration", { ...SLOW, ...RUNNING }, confirmed({ ...FAST, ...PATCH }), VERSION, VERSION],
        ["a patch of the default with a new migration", SLOW, confirmed({ ...FAST, ...PATCH }), VERSION, undefined],
        ["a migration that sets the running version", SLOW, confirmed({ ...FAST, ...RUNNING })],
        ["a downgrade with the way back", confirmed(FAST), confirmed({ ...SLOW, ...DOWNGRADE }), VERSION, VERSION],
        ["an upgrade with the same confirmation", confirmed(FAST), confirmed({ ...FAST, ...PATCH })],
    ];

    for (const [title, before, after, ...expected] of TRANSITIONS) {
        for (const [index, outputs] of [SUCCEEDED, FAILED].entries()) {
            const pattern = expected[index];
            it(`${pattern ? "refuses" : "allows"} ${title} after a ${index ? "failed" : "successful"} update`, async () => {
                const { refusal } = await verdictOn(before, after, outputs);
                assert.match(refusal ?? "allowed", pattern ?? /^allowed$/);
            });
        }
    }

    it("lists the changes, and prints the value to confirm", async () => {
        const { refusal } = await verdictOn(SLOW, {}, SUCCEEDED);
        assert.match(
            refusal!,
            /storageClass changes from "slow" to the default, and storageSize changes from "2Gi" to "1Gi", which .*\n {4}pulumi config set --plaintext confirmStorageMigration 1Gi$/,
        );
    });

    it("says what a migration does only when it is newly confirmed", async () => {
        const warnings = async (before: Args, after: Args) => (await verdictOn(before, after, FAILED)).warnings.join();
        assert.match(await warnings(SLOW, confirmed(SMALL)), /^the members move to volumes of 1Gi@slow: .*volumes\.$/);
        assert.equal(await warnings(confirmed(FAST), confirmed(FAST)), "");
        assert.equal(await warnings(confirmed(SMALL), SLOW), "");
    });
});

describe("confirmStorageMigration", () => {
    // The PVC template stores this value, so another format would replace the StatefulSet of a migrated stack.
    it("names the size, the class and a hash of the selector", () => {
        assert.deepEqual(
            [{}, FAST, SELECTED, { storageSelector: { b: "2", a: "1" } }].map((args) =>
                confirmationOf(validated(args)),
            ),
            ["1Gi", "2Gi@fast", "2Gi@slow+5f13ef", "1Gi+5f13ef"],
        );
    });

    it("must match the settings, and needs three members of an established cluster", () => {
        const migration = { ...confirmed(FAST), tls: "off" } as const;
        for (const [args, problem] of [
            [{ storageClass: "slow" }, /does not match .* set it to 2Gi@slow\./],
            [{ storageSize: "3Gi" }, /does not match .* set it to 3Gi@fast\./],
            [{ storageSelector: { a: "1" } }, /does not match/],
            [{ replicas: 1 }, /With 1 replicas.* Set replicas to 3/],
            [{ replicas: 2 }, /With 2 replicas.* Set replicas to 3/],
            [{ adopt: true, initialClusterToken: "token" }, /Finish the adoption or the join first/],
            [{ joinExisting: ["http://old-0.example:2379"] }, /Finish the adoption or the join first/],
        ] satisfies [Args, RegExp][]) {
            assert.throws(() => validated({ ...migration, ...args }), problem);
        }
    });

    it("warns until it is unset", () => {
        const warns = (args: Args) => warningsOf(args).some((text) => /^confirmStorageMigration is set/.test(text));
        assert.deepEqual([confirmed(FAST), FAST].map(warns), [true, false]);
    });
});

describe("pvcLabels", () => {
    it("cannot override the selector labels", () => {
        assert.throws(() => validated({ pvcLabels: { app: "mine" } }), /pvcLabels/);
    });
});
