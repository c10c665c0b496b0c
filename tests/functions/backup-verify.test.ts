// backup/verify.sh, with a stubbed restored etcd and stubbed members.
import assert from "node:assert/strict";

import { clock, FAILURE_HINT, SAVED, STEM, step } from "../support/shell/backup-step";

/** Everything succeeds, except for the stubs that `code` replaces. `login` and `anonymous` are reads from the restored etcd. */
function runVerify(code = "") {
    const shell = step("backup/verify", { ...SAVED, keys: "5", stored: "11" }).has("secrets/root-password/password");
    const { status, out } = shell.run(`${clock(150)}
        timeout() { shift 3; "$@"; }
        no() { echo "$1" >&2; return 1; }
        etcdutl() { :; }
        etcd() { echo 'panic: bad page'; }
        kill() { :; }
        etcdctl() { if [ -n "\${ETCDCTL_USER:-}" ]; then login; else anonymous; fi; }
        login() { :; }
        anonymous() { no 'user name is empty'; }
        compare_read_revision() { REVISION=27; }
        etcd_serving() { echo 0 1; }
        etcd_read_members() { CLUSTER=a1; }
        agree() { HASH=77 COMPACTED=0 AGREED=2 ANSWERED=3; }
        compare_hashes() { agree; }
        ${code}
        main`);
    const isVerified = shell.file("work/facts")!.endsWith(`proven ${SAVED.sha256}`);
    const { file, hash } = JSON.parse(shell.file("work/manifest.json") ?? "{}") as { file?: string; hash?: number };
    return { status, sleeps: out.length, verdict: shell.file("verdict"), isVerified, file, hash };
}
const verified = (sleeps = 0) => ({
    status: 0,
    sleeps,
    verdict: undefined,
    isVerified: true,
    file: `${STEM}.db`,
    hash: 77,
});
const refused = (why: string, sleeps = 0) => ({
    status: 1,
    sleeps,
    verdict: `${why}. The file does not count as a backup. ${FAILURE_HINT}`,
    isVerified: false,
    file: undefined,
    hash: undefined,
});

describe("verifying the restored etcd", () => {
    it("waits until root can log in", () => {
        assert.deepEqual(runVerify('login() { [ "$slept" = 1 ]; }'), verified(1));
    });

    it("fails when the snapshot cannot be restored", () => {
        assert.deepEqual(
            runVerify("etcdutl() { no 'Error: bad hash'; }"),
            refused("restore: cannot restore the downloaded snapshot: Error: bad hash"),
        );
    });

    it("fails at once when the password is rejected", () => {
        assert.deepEqual(
            runVerify("login() { no 'authentication failed'; }"),
            refused(
                "login: the restored etcd rejects the root password in Secret set-root-password, or the one that rootPasswordSecret names: authentication failed. If the password was rotated during this backup, the next backup will succeed",
            ),
        );
    });

    it("fails at once with the last log line when etcd has exited", () => {
        assert.deepEqual(
            runVerify("login() { no unreachable; }; kill() { wait; return 1; }"),
            refused("restore: the restored etcd failed to start: panic: bad page"),
        );
    });

    it("allows five minutes for an answer", () => {
        assert.deepEqual(
            runVerify("login() { no unreachable; }"),
            refused("restore: the restored etcd did not answer within 300 s: unreachable", 2),
        );
    });

    it("requires that an anonymous read is rejected", () => {
        assert.deepEqual(
            runVerify("anonymous() { :; }"),
            refused(
                "auth-off: auth is disabled in the snapshot, so a cluster restored from it would be unprotected. If that is intended, set auth to false",
            ),
        );
    });

    it("accepts an anonymous read if auth is turned off", () => {
        assert.deepEqual(runVerify("AUTH=off; anonymous() { :; }"), verified());
    });

    it("does not count a timeout as a rejection of that read", () => {
        assert.deepEqual(
            runVerify("anonymous() { return 143; }"),
            refused("restore: cannot check whether auth is enabled in the restored etcd: no answer from etcd in time"),
        );
    });

    it("fails when etcd reports no hash", () => {
        assert.deepEqual(
            runVerify("compare_read_revision() { CTL_ERROR=unreachable; return 1; }"),
            refused("restore: cannot read the hash of the restored etcd: unreachable"),
        );
    });
});

describe("comparing a backup with the members", () => {
    it("makes three attempts, and pauses only between them", () => {
        const agreeAfter = (sleeps: number) =>
            runVerify(`compare_hashes() { CAUSE=hash WHY='they differ'; [ "$slept" = ${sleeps} ] && agree; }`);
        assert.deepEqual(agreeAfter(2), verified(2));
        assert.deepEqual(agreeAfter(3), refused("hash: they differ", 2));
    });

    it("uses the first member that returns the member list", () => {
        assert.deepEqual(
            runVerify('etcd_read_members() { [ "$1" = "$(pod_client_url 1)" ] && CLUSTER=a1; }'),
            verified(),
        );
    });

    it("fails when no member is serving or returns the member list", () => {
        assert.deepEqual(runVerify("etcd_serving() { :; }"), refused("no-quorum: no member is serving", 2));
        assert.deepEqual(
            runVerify("etcd_read_members() { CTL_ERROR=unreachable; return 1; }"),
            refused("no-quorum: cannot read the member list from set-1: unreachable", 2),
        );
    });

    it("fails when the members belong to a different cluster", () => {
        assert.deepEqual(
            runVerify("etcd_read_members() { CLUSTER=b2; }"),
            refused("hash: the members belong to cluster b2, but the snapshot belongs to a1", 2),
        );
    });
});
