// backup/lib/source.sh: which member provides the snapshot, and when the backup stops waiting.
import assert from "node:assert/strict";

import { learner, Shell, voter } from "../support/shell/functions";
import { sleepsUpTo } from "../support/shell/stubs";

/** The output of code run in save.sh with QUORUM_SECONDS=4. A failure is cut to its first sentence. */
function step(code: string, list: string[] = []): string[] {
    const shell = new Shell(["backup/save"]).has("secrets/root-password/password");
    return shell.with({ WORK_DIR: shell.folder, POD_UID: "uid", QUORUM_SECONDS: "4", STALL_SECONDS: "3" }).run(
        `${sleepsUpTo(20)}
        exec 3>&1
        step_report_failure() { echo "$1 at $CLOCK: \${2%%. *}"; }
        ${code}`,
        list,
    ).out;
}

describe("the source of a snapshot", () => {
    /** HAS_LEADER, IS_LEADER and IS_LEARNER. */
    const METRICS = { leader: "1 1 0", follower: "1 0 0", learner: "1 0 1", lost: "0 0 0", silent: "" };

    /** `withoutList` is a shell pattern for the members that fail to return the member list. */
    const chosen = (members: (keyof typeof METRICS)[], withoutList = "none") =>
        step(
            `etcd_serving() { pod_ordinals ${members.length}; }
            pod_client_url() { echo "set-$1"; }
            pod_metrics_url() { echo "$1"; }
            etcd_read_metrics() {
                case $1 in ${members.map((role, i) => `${i}) set -- ${METRICS[role]} ;;`).join(" ")} esac
                [ $# = 3 ] && HAS_LEADER=$1 IS_LEADER=$2 IS_LEARNER=$3
            }
            etcd_read_members() { echo "list of $1"; case $1 in ${withoutList}) CTL_ERROR=unreachable; return 1 ;; esac; }
            query_etcd() { echo "$3 of $2" >&3; }
            if source_choose; then echo "from $SOURCE"; else echo "$CTL_ERROR"; fi`,
            members.map((role, i) => (role === "learner" ? learner(i) : voter(i))),
        );

    it("is the last follower, after a linearizable read has made it catch up", () => {
        assert.deepEqual(chosen(["follower", "follower", "leader"]), ["list of set-0", "get of set-1", "from set-1"]);
    });

    it("is never a silent member, a learner or a member without a leader", () => {
        assert.equal(chosen(["leader", "follower", "silent", "learner", "lost"]).at(-1), "from set-1");
    });

    it("is the leader only when it is the only voter", () => {
        assert.equal(chosen(["leader"]).at(-1), "from set-0");
        assert.deepEqual(chosen(["leader", "learner"]), ["list of set-0", "get of set-0", "from set-0"]);
        assert.deepEqual(chosen(["leader", "silent", "silent"]), ["list of set-0", "no follower is serving"]);
    });

    it("can be a follower that was promoted after the member list was read", () => {
        const out = step(
            `etcd_serving() { pod_ordinals 2; }; pod_client_url() { echo "set-$1"; }
            etcd_read_members() { :; }; query_etcd() { :; }; source_is_follower() { [ "$1" = 1 ]; }
            source_choose; echo "$SOURCE"`,
            [voter(0)],
        );
        assert.deepEqual(out, ["set-1"]);
    });

    it("is chosen only when a member returns the member list", () => {
        const both = ["list of set-0", "list of set-1"];
        assert.deepEqual(chosen(["leader", "follower"], "set-0"), [...both, "get of set-1", "from set-1"]);
        assert.deepEqual(chosen(["leader", "follower"], "*"), [...both, "unreachable"]);
        assert.deepEqual(chosen([]), ["no member is serving"]);
    });
});

describe("a backup without a source", () => {
    const waits = (error: string, until: number, code = "") =>
        step(`etcd_serving() { :; }
            source_choose() { CTL_ERROR='${error}'; [ $CLOCK -ge ${until} ]; }
            ${code}
            source_await
            echo "found at $CLOCK"`).join();
    const WRONG = "etcdserver: authentication failed, invalid user ID or password";
    const REFUSED = `etcd rejects the root password in Secret set-root-password, or the one that rootPasswordSecret names (${WRONG})`;

    it("waits for one until QUORUM_SECONDS expires", () => {
        assert.equal(waits("unreachable", 4), "found at 4");
        assert.equal(waits("unreachable", 5), "no-source at 4: cannot take a snapshot: unreachable");
    });

    it("fails at once when the password is wrong", () => {
        assert.equal(waits(WRONG, 1), `login at 0: ${REFUSED}`);
    });

    it("waits three times as long for the members to receive a rotated password", () => {
        const rotated = ': >"$SECRETS_DIR/root-password/previous"';
        assert.equal(waits(WRONG, 12, rotated), "found at 12");
        assert.equal(waits(WRONG, 13, rotated), `login at 12: ${REFUSED}`);
    });
});

describe("the check before a snapshot", () => {
    const checkSpace = (kilobytes: number, answer = `echo '[{"Status":{"dbSize":${100 * 2 ** 20}}}]'`) =>
        step(`SOURCE=url RESTORE_OVERHEAD_KB=10240
            query_etcd() { ${answer}; }
            df() { echo heading; echo disk 0 0 ${kilobytes}; }
            source_check_free_space
            echo passed`).join();

    it("fails without space for two copies plus overhead", () => {
        assert.equal(checkSpace(210 * 1024), "passed");
        assert.equal(
            checkSpace(210 * 1024 - 1),
            "room at 0: the node has 209 MB of free disk space, but backing up a database of 100 MB needs 210 MB",
        );
    });

    it("fails when the database size cannot be read", () => {
        assert.equal(
            checkSpace(210 * 1024, "CTL_ERROR=unreachable; return 1"),
            "save at 0: cannot read the database size from url: unreachable",
        );
    });
});

describe("a snapshot transfer", () => {
    /** etcdctl runs for `lasts` seconds, and data arrives during the first `grows`. The output ends with the remaining files. */
    const saves = (etcdctl: string, lasts = 0, grows = lasts) =>
        step(`SOURCE=url
            timeout() { ${etcdctl}; }
            kill() { if [ "$1" = -0 ]; then [ $CLOCK -lt ${lasts} ]; elif [ "$1" = $! ]; then echo "stopped at $CLOCK"; fi; }
            stat() { echo $((CLOCK < ${grows} ? CLOCK : ${grows})); }
            if source_save_snapshot; then echo "saved at $CLOCK"; else echo "failed: $CTL_ERROR"; fi
            ls "$WORK_DIR" | grep snapshot`);
    const WRITES = 'echo data >"$SNAPSHOT"';

    it("continues as long as data arrives", () => {
        assert.deepEqual(saves(WRITES, 6), ["saved at 6", "snapshot.db"]);
    });

    it("is stopped when it stalls, and leaves no file", () => {
        assert.deepEqual(saves(`${WRITES}.part; return 143`, 9, 2), [
            "stopped at 5",
            "failed: no data arrived for 3 s",
        ]);
    });

    it("is discarded when etcdctl fails, whatever it wrote", () => {
        assert.deepEqual(saves(`${WRITES}; echo 'Error: EOF' >&2; return 1`), ["failed: Error: EOF"]);
    });

    it("is discarded when it is empty", () => {
        assert.match(saves(': >"$SNAPSHOT"').join("\n"), /^failed: .*$/);
    });
});

describe("a backup of a cluster that is switched off", () => {
    const wait = (job: string, late: number, more = "") =>
        step(`JOB_NAME=set-backup-${job} LATE_SECONDS=${late} ${more}
            etcd_serving() { :; }
            source_choose() { CTL_ERROR=off; [ "$CLOCK" -gt 15 ]; }
            source_await; echo taken`);
    const REPORT = "no-source at 4: cannot take a snapshot: off";

    it("reports that, and is taken once the members serve, unless a person waits or the next run is due", () => {
        assert.deepEqual(wait("29979360", 100), [REPORT, "taken"]);
        assert.deepEqual([wait("mjv3k2a1", 100), wait("29979360", 4)], [[REPORT], [REPORT]]);
    });

    it("reports it once, and withdraws only its own report", () => {
        const verdict = (servesAt: number) =>
            step(`${sleepsUpTo(40)}
                JOB_NAME=set-backup-29979360 LATE_SECONDS=100
                etcd_serving() { :; }
                source_choose() { CTL_ERROR=off; [ "$CLOCK" -ge ${servesAt} ]; }
                echo failure >"$TERMINATION_LOG"
                source_await; cat "$TERMINATION_LOG"`);
        assert.deepEqual([verdict(25), verdict(0)], [[REPORT], ["failure"]]);
    });

    it("keeps backup.volume from a restore only while the StatefulSet is scaled to 0", () => {
        assert.deepEqual(wait("29979360", 100, "HOLDS_VOLUME=yes STS_REPLICAS=0"), [REPORT, "taken"]);
        for (const more of ["", "STS_REPLICAS=0; kube_read_statefulset() { false; }"]) {
            assert.deepEqual(wait("29979360", 100, `HOLDS_VOLUME=yes ${more}`), [REPORT]);
        }
    });
});
