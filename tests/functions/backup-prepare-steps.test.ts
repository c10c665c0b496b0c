// backup/prepare.sh: single steps, with etcd and the steps around them stubbed.
import assert from "node:assert/strict";

import { step } from "../support/shell/backup-step";

/** Each request that is sent to etcd is printed by its method. */
function run(code: string, facts: Record<string, string> = {}) {
    const shell = step("backup/prepare", { request: "1 nonce b.db", fetched: "yes", ...facts });
    const { out } = shell.with({ QUOTA_BYTES: "1000", DESIRED_VERSION: "3.6.1" }).run(`
        : >"$SOURCE_RECORDS"; : >"$CLUSTER_RECORDS"; : >"$CLIENT_RECORDS"
        gateway_send() { cut -d ' ' -f 1 "$1"; }
        ${code}`);
    return { out: out.join(", "), verdict: shell.file("verdict") ?? "" };
}

describe("the users of a restore into a serving cluster", () => {
    const usersFrom = (keys: string, own: string, stubs = "") =>
        run(
            `users_read_clients() { :; }; users_read_database() { :; }; users_names_beyond() { :; }
            read_cluster_names() { :; }
            users_added_by_hand() { printf '${own}'; }
            live_read_users() { echo snapshot; }
            ${stubs}
            choose_users
            facts_get users-from`,
            { serving: "live", "current-keys": keys },
        ).out;

    it("stay if it has keys or users of its own, and only the latter need a snapshot", () => {
        assert.equal(usersFrom("5", ""), "cluster");
        assert.equal(usersFrom("0", "user ops"), "snapshot, cluster");
    });

    it("come from the source if it is new, or on request", () => {
        assert.equal(usersFrom("0", ""), "source");
        assert.equal(usersFrom("5", "user ops", "SOURCE_USERS=yes"), "source");
    });

    it("are blamed on the side that they came from if etcd stores them differently", () => {
        const check = "users_read_database() { :; }; users_differing() { echo ops; }; check_stored_users";
        assert.match(run(check, { "users-from": "source" }).verdict, /did not accept the changes to ops/);
        assert.match(run(check, { "users-from": "cluster" }).verdict, /cannot keep ops as in the cluster/);
    });
});

describe("root in the prepared data", () => {
    const REPLACE = "password_problem() { :; }; password_login_json() { echo {}; }; replace_root";
    const ADDED = "auth/user/add, auth/user/grant, auth/enable";

    it("replaces the source's root, and gets its role if that is missing", () => {
        const known = `printf '%s\\n' 'user "root" hash' 'role "root"' >"$SOURCE_RECORDS"`;
        assert.equal(run(`${known}; ${REPLACE}`).out, `auth/disable, auth/user/delete, ${ADDED}`);
        assert.equal(run(REPLACE).out, `auth/disable, auth/role/add, ${ADDED}`);
    });

    it("fails the restore if etcd refuses it", () => {
        const { verdict } = run(`gateway_send() { CTL_ERROR=refused; false; }; ${REPLACE}`);
        assert.equal(verdict, "login: cannot give root this stack's password: refused");
    });

    it("stays with auth off only if the cluster has one", () => {
        const off = 'start_etcd() { :; }; stop_etcd() { :; }; mkdir "$WORK_DIR/proof"; turn_auth_off';
        assert.equal(run(off).out, "auth/disable, auth/user/delete");
        assert.equal(run(`echo 'user "root"' >"$CLUSTER_RECORDS"; ${off}`).out, "auth/disable");
    });
});

describe("a source that the temporary etcd cannot use", () => {
    it("is refused with the tested release of its minor version", () => {
        const { verdict } = run(
            "TESTED_VERSIONS='3.6.18 3.7.5'; bolt_minor_version() { echo 3.7; }; check_source_version",
        );
        assert.match(verdict, /Set version to 3\.7\.5 /);
    });

    it("is refused with its minor version if no release of that is tested", () => {
        const { verdict } = run("bolt_minor_version() { echo 3.99; }; check_source_version");
        assert.match(verdict, /Set version to a release of 3\.99 /);
    });

    it("is refused if that etcd does not start", () => {
        const stubs =
            "scratch_launch() { :; }; root_token_flag() { :; }; scratch_await() { SCRATCH_ERROR=panic; false; }";
        assert.equal(run(`${stubs}; start_etcd`).verdict, "restore: panic. Choose another source");
    });

    it("is not refused because its compaction has already happened", () => {
        const { verdict } = run(`size=2000
            measure_database() { facts_set bytes "$size"; size=500; }
            gateway_number() { echo 7; }
            gateway_call() { CTL_ERROR='revision has been compacted'; [ "$1" != kv/compaction ]; }
            fit_into_quota`);
        assert.equal(verdict, "");
    });
});
