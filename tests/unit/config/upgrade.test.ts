// The guard on changes of version.
import assert from "node:assert/strict";

import { resolve } from "../../../components/etcd-cluster/settings/options/resolve";
import { VERSION_GUARD } from "../../../components/etcd-cluster/update/guards/version";

type Versions = Record<string, unknown>;

const versionRefusals = ({ running, attempted, desired, allowDowngrade, allowedDowngrade }: Versions) =>
    VERSION_GUARD.refusals({
        before: { version: attempted, allowDowngrade: allowedDowngrade },
        after: { version: desired, allowDowngrade },
        outputs: { version: running },
        succeeded: running !== undefined,
        kubectl: "",
        cleanup: "",
    });

const from = (running: string, desired: string): Versions => ({ running, attempted: running, desired });
/** The last `pulumi up`, to that version, failed. */
const failed = (attempted: string, desired: string): Versions => ({ attempted, desired });

describe("a change of version", () => {
    it("is allowed within a minor version and up by one", () => {
        const valid = [
            from("3.5.32", "3.5.40"),
            from("3.6.16", "3.6.12"),
            from("3.5.32", "3.6.16"),
            from("3.6.16", "3.7.1"),
        ];
        for (const versions of [...valid, from("3.6.16", "3.6.16"), from("v3.6.16", "3.6.16")]) {
            assert.deepEqual(versionRefusals(versions), [], JSON.stringify(versions));
        }
    });

    it("is refused if it skips a minor version", () => {
        for (const versions of [from("3.4.42", "3.6.16"), from("3.5.32", "3.7.1"), from("3.6.16", "4.6.16")]) {
            assert.match(
                versionRefusals(versions).join(),
                /^ {2}version cannot be changed from .* one minor version at a time/,
            );
        }
    });

    it("is refused if etcd cannot downgrade to it, even with allowDowngrade", () => {
        for (const versions of [from("3.5.32", "3.4.42"), from("3.7.1", "3.5.32")]) {
            const allowed = { ...versions, allowDowngrade: true };
            assert.match(
                versionRefusals(allowed).join(),
                /^ {2}version cannot be changed from .* the older etcd cannot read/,
            );
        }
        // The running version decides, even if a later update failed or is unfinished.
        assert.equal(versionRefusals({ running: "3.6.16", attempted: "3.6.20", desired: "3.5.32" }).length, 1);
    });

    it("may go down by one minor version with allowDowngrade", () => {
        for (const versions of [from("3.7.1", "3.6.16"), from("3.6.16", "3.5.33")]) {
            assert.match(versionRefusals(versions).join(), /set allowDowngrade to true/);
            assert.deepEqual(versionRefusals({ ...versions, allowDowngrade: true }), []);
        }
    });

    it("can be reverted after a failed downgrade", () => {
        assert.equal(versionRefusals(failed("3.6.16", "3.7.1")).length, 1);
        assert.deepEqual(versionRefusals({ ...failed("3.6.16", "3.7.1"), allowedDowngrade: true }), []);
    });

    it("can be reverted or finished after a failed upgrade, but not extended", () => {
        assert.deepEqual(versionRefusals(failed("3.6.16", "3.5.32")), []);
        assert.deepEqual(versionRefusals(failed("3.6.16", "3.6.17")), []);
        assert.match(versionRefusals(failed("3.6.16", "3.7.1")).join(), /the last pulumi up failed/);
        assert.match(versionRefusals(failed("3.6.16", "3.4.42")).join(), /the last pulumi up failed/);
    });

    it("to the stack's default is allowed only if that is safe for a default of any release", () => {
        const { version: unset } = VERSION_GUARD.record!(resolve({}), {});
        const from = (running?: string, attempted: unknown = running) =>
            versionRefusals({ running, attempted, desired: unset }).join();
        assert.deepEqual([from("3.6.18", "3.6.x"), from("3.7.5", unset), from("3.6.19")], ["", "", ""]);
        assert.equal(from(undefined, "3.7.5"), "", "an unfinished upgrade can be reverted");
        assert.match(from("3.7.5"), /cannot be unset.* Set version to 3\.7\.5/);
        assert.match(from("3.5.37"), /cannot be unset/);
    });

    it("from the stack's default is judged by the version that runs", () => {
        const { version: attempted } = VERSION_GUARD.record!(resolve({}), {});
        assert.deepEqual(versionRefusals({ attempted, running: "3.6.18", desired: "3.7.5" }), []);
        assert.match(versionRefusals({ attempted, running: "3.7.5", desired: "3.6.18" }).join(), /is a downgrade/);
        assert.match(versionRefusals({ attempted, desired: "3.5.37" }).join(), /the last pulumi up failed/);
    });

    it("is left to etcd if the stack recorded no version", () => {
        assert.deepEqual(versionRefusals({ desired: "3.6.16" }), []);
        assert.deepEqual(versionRefusals({ running: "3.6.16" }), []);
    });
});
