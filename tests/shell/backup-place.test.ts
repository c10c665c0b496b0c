// What backup/place.sh waits for, for how long, and what it makes of a member that cannot be reached.
import assert from "assert";

import { clock, SAVED, step } from "../support/shell/backup-step";

const REQUEST = "1 word b.db";

/** `out` has the sleeps, and each program that is run in the member's container; that named in $broken fails. */
function places(code: string, facts: Record<string, string> = {}) {
    const shell = step("backup/place", { sha256: SAVED.sha256, ...facts }).with({ RECOVERY: REQUEST });
    const { status, out } = shell.has("work/snapshot.db").has("state/place/marker", 'formed "a1"').run(`
        exec 3>&1
        broken=''
        timeout() {
            while [ "$1" != -- ]; do shift; done
            if [ "$2" = /toolbox/sh ]; then set -- -- "\${4%% *}"; fi
            echo "\${2##*/}" >&3
            case \${2##*/} in
                "$broken") printf '%s\\n' "$broken: I/O error" 'command terminated with exit code 1' >&2; return 1 ;;
                sha256sum) echo ${SAVED.sha256} ;;
            esac
        }
        recovered() { echo 'recovered "${REQUEST}"' >"$STATE_DIR/cluster-state"; }
        etcd_serving() { :; }
        pods_read() { echo '1 u new False yes' >"$STATE_DIR/pods"; }
        cause_refresh() { :; }
        kube() { echo "$*" >&3; }
        ${code}`);
    return { status, out: out.join(", "), verdict: shell.file("verdict") };
}
const givenUp = (why: string, out = "sleep, sleep") => ({ status: 1, out, verdict: `${why}. Nothing was changed` });

describe("the Job that brings a backup to a member", () => {
    it("waits for the file, puts it there, and takes it away only when the member has gone on from it", () => {
        const meanwhile = 'if [ "$slept" = 1 ]; then facts_set fetched yes; else recovered; fi';
        assert.deepEqual(places(`${clock(1, meanwhile)}\nmain`, { begun: "yes", backup: "b" }), {
            status: 0,
            out: "sleep, dd, sha256sum, mv, sleep, rm",
            verdict: "the recovery from backup b is done, or was refused",
        });
    });

    it("only tidies up when that was done before, though it has no backup then", () => {
        assert.deepEqual(places(`${clock(1)}\nrecovered; rm "$SNAPSHOT"; main`), {
            status: 0,
            out: "rm",
            verdict: undefined,
        });
    });

    it("gives up after ten minutes without the marker", () => {
        assert.deepEqual(
            places(`${clock(300)}\nrm "$STATE_DIR/cluster-state"; main`),
            givenUp("patience: gave up after 600 s before the marker is read: waiting: unreadable"),
        );
    });

    it("gives up early when there is no such image of the store's client", () => {
        const events = `kube() { echo "7 Pod $POD_NAME $POD_UID Failed \\"Failed to pull image: not found\\""; }`;
        assert.deepEqual(
            places(`${clock(45)}\n${events}\nawait_backup`),
            givenUp("pod: set-1: the image of backup.image cannot be pulled: Failed to pull image: not found"),
        );
    });

    it("asks every five seconds why that client does not run, and blames no image unless the kubelet does", () => {
        const { out } = places(`${clock(3)}
            kube() { echo "$1 $2" >&3; }
            for look in 1 2 3; do client_runs || sleep 1; done
            cat "$STATE_DIR/causes" "$STATE_DIR/status"`);
        assert.equal(
            out,
            "get events, sleep, sleep, get events, sleep, waiting: the client of the store does not run yet",
        );
    });

    it("does not go by an earlier look at the pods when it cannot look now", () => {
        const { out } = places(`pods_read
            pods_read() { KUBE_ERROR=away; return 1; }
            member_runs || cat "$STATE_DIR/status"`);
        assert.equal(out, "waiting: away");
    });

    it("gives an outdated pod half a minute to run before it has it replaced", () => {
        const { out } = places(`${clock(15)}
            pods_read() { REVISION=new; echo '1 u old False no' >"$STATE_DIR/pods"; }
            for look in 1 2 3; do member_runs || sleep 1; done`);
        assert.equal(out, "sleep, sleep, delete pod set-1 --wait=false, sleep");
    });

    for (const [broken, round] of [
        ["dd", "dd, rm"],
        ["sha256sum", "dd, sha256sum, rm"],
        ["mv", "dd, sha256sum, mv, rm"],
    ] as const) {
        it(`tries three times when ${broken} fails in the member's container, and tells its words`, () => {
            assert.deepEqual(
                places(`broken=${broken}; place`),
                givenUp(
                    `place: the backup did not get onto the volume of set-1: ${broken}: I/O error`,
                    [round, round, round].join(", "),
                ),
            );
        });
    }

    it("has the member's volume enlarged before it sends anything", () => {
        const enlarges = 'pvc_expand() { echo "enlarge $1" >&3; GROWTH=growing; [ "${slept:-0}" = 1 ]; }';
        assert.equal(places(`${clock(1)}\n${enlarges}\nplace`).out, "enlarge 1, sleep, enlarge 1, dd, sha256sum, mv");
    });

    it("sends it anyway when the volume does not grow while it is in use", () => {
        const never = "pvc_expand() { GROWTH=growing; return 1; }";
        assert.equal(places(`${clock(90)}\n${never}\nplace`).out, "sleep, sleep, dd, sha256sum, mv");
    });

    const leftThere = { status: 0, out: "sleep, sleep", verdict: undefined };

    it("does not take the file away for the hold of another request", () => {
        const hold = `echo 'recovery-hold "1 earlier a.db: it is damaged"' >"$STATE_DIR/cluster-state"`;
        assert.deepEqual(places(`${clock(150)}\n${hold}\nawait_outcome`), leftThere);
    });

    it("does not take the file away by a marker whose reading failed", () => {
        const fails = 'cluster_state_read() { cp "$STATE_DIR/cluster-state" "$STATE_DIR/cluster-state.$$"; return 1; }';
        assert.deepEqual(places(`${clock(150)}\n${fails}\nrecovered; await_outcome`), leftThere);
    });
});
