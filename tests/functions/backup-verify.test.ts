// backup/verify.sh, with a stubbed restored etcd and stubbed members.
import assert from "node:assert/strict";

import { clock, FAILURE_HINT, SAVED, STEM, step } from "../support/shell/backup-step";

/** Everything succeeds, except for the stubs that `code` replaces. `login` is a read from the restored etcd. */
function runVerify(code = "") {
    const shell = step("backup/verify", { ...SAVED, keys: "5", stored: "11" }).has("secrets/root-password/password");
    const { status, out } = shell.run(`${clock(150)}
        timeout() { shift 3; "$@"; }
        no() { echo "$1" >&2; return 1; }
        etcdutl() { :; }
        etcd() { echo 'panic: bad page'; }
        kill() { :; }
        etcdctl() { login; }
        login() { :; }
        compare_read_revision() { REVISION=27; }
        etcd_serving() { echo 0 1; }
        etcd_read_members() { CLUSTER=a1; }
        agree() { HASH=77 COMPACTED=0 AGREED=2 ANSWERED=3; }
        compare_hashes() { agree; }
        ${code}
        main`);
    const isVerified = shell.file("work/facts")!.endsWith(`proven ${SAVED.sha256}`);
    const { file, hash, agreed } = JSON.parse(shell.file("work/manifest.json") ?? "{}");
    return { status, sleeps: out.length, verdict: shell.file("verdict"), isVerified, file, hash, agreed };
}
const verified = (sleeps = 0) => ({
    status: 0,
    sleeps,
    verdict: undefined,
    isVerified: true,
    file: `${STEM}.db`,
    hash: 77,
    agreed: 2,
});
const refused = (why: string, sleeps = 0) => ({
    status: 1,
    sleeps,
    verdict: `${why}. The file does not count as a backup. ${FAILURE_HINT}`,
    isVerified: false,
    file: undefined,
    hash: undefined,
    agreed: undefined,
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

    it("accepts data whose auth is still off, as in an adoption or before the update that turns it on", () => {
        assert.deepEqual(runVerify("AUTH=on; etcdctl() { :; }"), verified());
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

describe("verifying a rollback's safety copy", () => {
    /** The members reported hash 77 at revision 20, and stopped at 27. `atCompared` answers for revision 20. */
    const verify = (atCompared: string, lastRevision = 27, stubs = "") =>
        runVerify(`
            printf '%s\\n' 'compared 20' 'compacted 5' 'hash 77' 'answered 3' 'agreed 3' 'last-revision ${lastRevision}' >>"$WORK_DIR/facts"
            etcd_serving() { :; }
            compare_read_revision() { REVISION=27 COMPACTED=5; }
            compare_read_hash() { if [ "$2" = 20 ]; then ${atCompared}; else HASH=88 COMPACTED=5 NEWEST=27; fi; }
            ${stubs}`);
    const verifiedBy = (agreed: number) => ({ ...verified(), hash: 88, agreed });

    it("needs no live member, and records the hash at its own last revision", () =>
        assert.deepEqual(verify("HASH=77 COMPACTED=5"), verifiedBy(3)));

    it("claims no agreement after a compaction has made the hashes incomparable", () => {
        assert.deepEqual(verify("HASH=99 COMPACTED=9"), verifiedBy(0));
        assert.deepEqual(verify("CTL_ERROR='revision has been compacted'; return 1"), verifiedBy(0));
    });

    it("refuses a copy whose last revision cannot be read or hashed", () => {
        for (const reader of ["compare_read_revision", "compare_read_member_hash"]) {
            const { isVerified, verdict } = verify("HASH=77 COMPACTED=5", 27, `${reader}() { CTL_ERROR=gone; false; }`);
            assert.equal(isVerified, false);
            assert.match(verdict!, /^restore: cannot read the hash of the restored etcd: gone/);
        }
    });

    for (const [what, atCompared, lastRevision, why] of [
        ["differs from the members", "HASH=78 COMPACTED=5", 27, /^hash: the copy differs/],
        ["lacks the last write", "HASH=77 COMPACTED=5", 28, /^hash: the copy ends at revision 27/],
        ["cannot be hashed", "CTL_ERROR=timeout; return 1", 27, /^restore: cannot read the hash/],
    ] as const) {
        it(`refuses a copy that ${what}`, () => {
            const { isVerified, verdict } = verify(atCompared, lastRevision);
            assert.equal(isVerified, false);
            assert.match(verdict!, why);
        });
    }
});
