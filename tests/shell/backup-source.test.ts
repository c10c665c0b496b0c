// From which member a backup takes its snapshot, how long it waits for one, and when it gives a snapshot up.
import assert from "assert";

import { learner, Shell, voter } from "../support/shell/functions";
import { sleepsUpTo } from "../support/shell/stubs";

/** What code prints in the first step of a backup, whose patience lasts 4 s. Of a failure: its first sentence. */
function step(code: string, list: string[] = []): string[] {
    const shell = new Shell(["backup/save"]).has("secrets/root-password/password");
    return shell.with({ WORK_DIR: shell.folder, POD_UID: "uid", PATIENCE: "4", STALL_SECONDS: "3" }).run(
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

    /** `listless`: a pattern of the members that do not tell the list. */
    const chosen = (members: (keyof typeof METRICS)[], listless = "none") =>
        step(
            `etcd_serving() { pod_ordinals ${members.length}; }
            pod_client_url() { echo "set-$1"; }
            pod_metrics_url() { echo "$1"; }
            etcd_read_metrics() {
                case $1 in ${members.map((role, i) => `${i}) set -- ${METRICS[role]} ;;`).join(" ")} esac
                [ $# = 3 ] && HAS_LEADER=$1 IS_LEADER=$2 IS_LEARNER=$3
            }
            etcd_read_members() { echo "list of $1"; case $1 in ${listless}) CTL_ERROR=away; return 1 ;; esac; }
            query_etcd() { echo "$3 of $2" >&3; }
            if source_choose; then echo "from $SOURCE"; else echo "$CTL_ERROR"; fi`,
            members.map((role, i) => (role === "learner" ? learner(i) : voter(i))),
        );

    it("is the last follower, after a read that makes it as new as the cluster", () => {
        assert.deepEqual(chosen(["follower", "follower", "leader"]), ["list of set-0", "get of set-1", "from set-1"]);
    });

    it("is no member that keeps silent, learns or has no leader", () => {
        assert.equal(chosen(["leader", "follower", "silent", "learner", "lost"]).at(-1), "from set-1");
    });

    it("is the leader only when nobody else votes", () => {
        assert.equal(chosen(["leader"]).at(-1), "from set-0");
        assert.deepEqual(chosen(["leader", "learner"]), ["list of set-0", "get of set-0", "from set-0"]);
        assert.deepEqual(chosen(["leader", "silent", "silent"]), ["list of set-0", "no follower serves"]);
    });

    it("is a follower that was promoted after the list was read", () => {
        const out = step(
            `etcd_serving() { pod_ordinals 2; }; pod_client_url() { echo "set-$1"; }
            etcd_read_members() { :; }; query_etcd() { :; }; source_is_follower() { [ "$1" = 1 ]; }
            source_choose; echo "$SOURCE"`,
            [voter(0)],
        );
        assert.deepEqual(out, ["set-1"]);
    });

    it("is chosen only when somebody tells the member list", () => {
        const both = ["list of set-0", "list of set-1"];
        assert.deepEqual(chosen(["leader", "follower"], "set-0"), [...both, "get of set-1", "from set-1"]);
        assert.deepEqual(chosen(["leader", "follower"], "*"), [...both, "away"]);
        assert.deepEqual(chosen([]), ["no member serves"]);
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
    const REFUSED = `user root does not accept the password in Secret set-root-password (${WRONG})`;

    it("waits for one as long as its patience lasts", () => {
        assert.equal(waits("away", 4), "found at 4");
        assert.equal(waits("away", 5), "no-source at 4: no snapshot can be taken: away");
    });

    it("fails at once when the password is wrong", () => {
        assert.equal(waits(WRONG, 1), `login at 0: ${REFUSED}`);
    });

    it("waits three times as long for members to get a password that was rotated", () => {
        const rotated = ': >"$SECRETS_DIR/root-password/previous"';
        assert.equal(waits(WRONG, 12, rotated), "found at 12");
        assert.equal(waits(WRONG, 13, rotated), `login at 12: ${REFUSED}`);
    });
});

describe("a snapshot is not begun", () => {
    const room = (kilobytes: number, answer = `echo '[{"Status":{"dbSize":${100 * 2 ** 20}}}]'`) =>
        step(`SOURCE=url RESTORE_OVERHEAD_KB=10240
            query_etcd() { ${answer}; }
            df() { echo heading; echo disk 0 0 ${kilobytes}; }
            source_check_free_space
            echo begun`).join();

    it("without room for two copies and what lies beside them", () => {
        assert.equal(room(210 * 1024), "begun");
        assert.equal(
            room(210 * 1024 - 1),
            "room at 0: the node has 209 MB for the work of a backup, and a database of 100 MB needs 210 MB",
        );
    });

    it("when its size is not told", () => {
        assert.equal(room(210 * 1024, "CTL_ERROR=away; return 1"), "save at 0: url does not tell its size: away");
    });
});

describe("a snapshot on its way", () => {
    /** etcdctl is seen to run for `lasts` seconds, in the first `grows` of which more arrives. In the end: the files that are left. */
    const saves = (etcdctl: string, lasts = 0, grows = lasts) =>
        step(`SOURCE=url
            timeout() { ${etcdctl}; }
            kill() { if [ "$1" = -0 ]; then [ $CLOCK -lt ${lasts} ]; elif [ "$1" = $! ]; then echo "ended at $CLOCK"; fi; }
            stat() { echo $((CLOCK < ${grows} ? CLOCK : ${grows})); }
            if source_save_snapshot; then echo "saved at $CLOCK"; else echo "failed: $CTL_ERROR"; fi
            ls "$WORK_DIR" | grep snapshot`);
    const WRITES = 'echo data >"$SNAPSHOT"';

    it("is waited for as long as more of it arrives", () => {
        assert.deepEqual(saves(WRITES, 6), ["saved at 6", "snapshot.db"]);
    });

    it("is given up when nothing has arrived for a while, and leaves nothing", () => {
        assert.deepEqual(saves(`${WRITES}.part; return 143`, 9, 2), ["ended at 5", "failed: nothing came for 3 s"]);
    });

    it("is thrown away when etcdctl fails, whatever it wrote", () => {
        assert.deepEqual(saves(`${WRITES}; echo 'Error: EOF' >&2; return 1`), ["failed: Error: EOF"]);
    });

    it("is thrown away when it is empty", () => {
        assert.match(saves(': >"$SNAPSHOT"').join("\n"), /^failed: .*$/);
    });
});
