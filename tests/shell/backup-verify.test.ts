// The proof of a backup: backup/verify.sh, with a restored etcd and members that are made up.
import assert from "assert";

import { clock, SAVED, STEM, step } from "../support/shell/backup-step";

/** All is well, but for what `code` replaces. `login` and `anonymous` are reads of the restored etcd. */
function verifies(code = "") {
    const shell = step("backup/verify", { ...SAVED, keys: "5" }).has("secrets/root-password/password");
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
    const isProven = shell.file("work/facts")!.endsWith(`proven ${SAVED.sha256}`);
    const { file, hash } = JSON.parse(shell.file("work/manifest.json") ?? "{}") as { file?: string; hash?: number };
    return { status, sleeps: out.length, verdict: shell.file("verdict"), isProven, file, hash };
}
const proven = (sleeps = 0) => ({
    status: 0,
    sleeps,
    verdict: undefined,
    isProven: true,
    file: `${STEM}.db`,
    hash: 77,
});
const refused = (why: string, sleeps = 0) => ({
    status: 1,
    sleeps,
    verdict: `${why}. It is no backup, and has no manifest; backups of before are untouched`,
    isProven: false,
    file: undefined,
    hash: undefined,
});

describe("the etcd that is restored to prove a backup", () => {
    it("is waited for until it lets root in", () => {
        assert.deepEqual(verifies('login() { [ "$slept" = 1 ]; }'), proven(1));
    });

    it("is none when the file cannot be restored", () => {
        assert.deepEqual(
            verifies("etcdutl() { no 'Error: bad hash'; }"),
            refused("restore: what was read back cannot be restored: Error: bad hash"),
        );
    });

    it("is not waited for when it refuses the password", () => {
        assert.deepEqual(
            verifies("login() { no 'authentication failed'; }"),
            refused(
                "login: the restored etcd does not accept the password in Secret set-root-password: authentication failed. Where the password was rotated while this backup was made, the next one will do",
            ),
        );
    });

    it("is not waited for when it has ended, and its last words are told", () => {
        assert.deepEqual(
            verifies("login() { no away; }; kill() { wait; return 1; }"),
            refused("restore: the restored etcd does not start: panic: bad page"),
        );
    });

    it("has five minutes to answer", () => {
        assert.deepEqual(
            verifies("login() { no away; }"),
            refused("restore: the restored etcd does not answer within 300 s: away", 2),
        );
    });

    it("must refuse a read without a password", () => {
        assert.deepEqual(
            verifies("anonymous() { :; }"),
            refused("auth-off: auth is off in what was restored: whoever restored it would have an open cluster"),
        );
    });

    it("has not refused that read when it gives no answer", () => {
        assert.deepEqual(
            verifies("anonymous() { return 143; }"),
            refused("restore: the restored etcd does not show whether auth is on: no answer from etcd in time"),
        );
    });

    it("must tell its hash", () => {
        assert.deepEqual(
            verifies("compare_read_revision() { CTL_ERROR=away; return 1; }"),
            refused("restore: the restored etcd does not tell its hash: away"),
        );
    });
});

describe("the members that a backup is compared with", () => {
    it("are asked three times, with a pause only in between", () => {
        const agreeAfter = (sleeps: number) =>
            verifies(`compare_hashes() { CAUSE=hash WHY='they differ'; [ "$slept" = ${sleeps} ] && agree; }`);
        assert.deepEqual(agreeAfter(2), proven(2));
        assert.deepEqual(agreeAfter(3), refused("hash: they differ", 2));
    });

    it("are those of the first member that tells its list", () => {
        assert.deepEqual(verifies('etcd_read_members() { [ "$1" = "$(pod_client_url 1)" ] && CLUSTER=a1; }'), proven());
    });

    it("prove nothing when none serves, or none tells the list", () => {
        assert.deepEqual(verifies("etcd_serving() { :; }"), refused("no-quorum: no member serves", 2));
        assert.deepEqual(
            verifies("etcd_read_members() { CTL_ERROR=away; return 1; }"),
            refused("no-quorum: set-1 does not tell the member list: away", 2),
        );
    });

    it("prove nothing when they are another cluster by now", () => {
        assert.deepEqual(
            verifies("etcd_read_members() { CLUSTER=b2; }"),
            refused("hash: the members are of cluster b2 by now, and this is of a1", 2),
        );
    });
});
