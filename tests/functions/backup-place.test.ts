// backup/place.sh: its waits and timeouts, and failures in the member's container.
import assert from "node:assert/strict";

import { clock, step } from "../support/shell/backup-step";

const REQUEST = "1 nonce b.db";
const STARTED = { begun: "yes", "begun-prepare": "yes" };

/** `out` lists the sleeps and the steps of member/receive.sh. The step named in $broken fails. */
function runPlace(code: string, facts: Record<string, string> = STARTED) {
    const shell = step("backup/place", { minor: "3.6", ...facts }).with({
        RECOVERY: REQUEST,
        JOB_NAME: "restore",
    });
    const { status, out } = shell.has("work/proof/member/snap/db").has("state/place/cluster-state", 'formed "a1"').run(`
        exec 3>&1
        broken=''
        timeout() {
            while [ "$1" != -- ]; do shift; done
            cat >/dev/null
            echo "$4" >&3
            case $4 in
                "$broken") printf '%s\\n' "$broken: I/O error" 'command terminated with exit code 1' >&2; return 1 ;;
                describe) echo "\${described:-0 3.6}" ;;
                unpack) snapshot_checksums "$WORK_DIR/proof" ;;
            esac
        }
        recovered() { echo 'recovered "${REQUEST}"' >"$STATE_DIR/cluster-state"; }
        etcd_serving() { :; }
        pods_read() { REVISION=new; echo '1 u new False yes' >"$STATE_DIR/pods"; }
        cause_refresh() { :; }
        kube() { if [ "$2" != persistentvolumeclaims ]; then echo "$*" >&3; fi; }
        ${code}`);
    return { status, out: out.join(", "), verdict: shell.file("verdict") };
}
const gaveUp = (why: string, out = "sleep, sleep") => ({ status: 1, out, verdict: `${why}. Nothing was changed` });

describe("the restore Job", () => {
    it("waits for the file, copies it, and deletes it only after the member has recovered from it", () => {
        const onSleep = 'if [ "$slept" = 1 ]; then facts_set prepared yes; else recovered; fi';
        assert.deepEqual(runPlace(`${clock(1, onSleep)}\nmain`, { ...STARTED, backup: "b" }), {
            status: 0,
            out: "sleep, describe, unpack, accept, sleep, discard",
            verdict: "the recovery from backup b was completed or refused",
        });
    });

    it("only cleans up, without downloading a backup, when the request is already completed", () => {
        assert.deepEqual(runPlace(`${clock(1)}\nrecovered; rm -r "$WORK_DIR/proof"; main`), {
            status: 0,
            out: "discard",
            verdict: undefined,
        });
    });

    it("gives up after ten minutes without the cluster-state ConfigMap", () => {
        assert.deepEqual(
            runPlace(`${clock(300)}\nrm "$STATE_DIR/cluster-state"; main`),
            gaveUp("patience: timed out after 600 s waiting for the cluster-state ConfigMap: waiting: unreadable"),
        );
    });

    it("gives up early when the rclone image does not exist", () => {
        const events = `kube() { echo "7 Pod $POD_NAME $POD_UID Failed \\"Failed to pull image: not found\\""; }`;
        assert.deepEqual(
            runPlace(`${clock(45)}\n${events}\nawait_backup`, {}),
            gaveUp("pod: set-1: cannot pull backup.image or the etcd image: Failed to pull image: not found"),
        );
    });

    it("stops its Job if a container has not started, because the pod would never fail", () => {
        assert.deepEqual(
            runPlace("give_up pod why", { begun: "yes" }),
            gaveUp("pod: why", 'patch job restore --type=merge -p {"spec":{"activeDeadlineSeconds":1}}'),
        );
    });

    it("polls every five seconds for why fetch has not started, and blames the image only if the kubelet does", () => {
        const { out } = runPlace(
            `${clock(3)}
            kube() { echo "$1 $2" >&3; }
            for poll in 1 2 3; do client_runs || sleep 1; done
            cat "$STATE_DIR/causes" "$STATE_DIR/status"`,
            {},
        );
        assert.equal(
            out,
            "get events, sleep, sleep, get events, sleep, waiting: a container of the restore has not started",
        );
    });

    it("does not rely on an earlier pod list when the current request fails", () => {
        const { out } = runPlace(`pods_read
            pods_read() { KUBE_ERROR=unreachable; return 1; }
            member_runs || cat "$STATE_DIR/status"`);
        assert.equal(out, "waiting: unreachable");
    });

    it("gives an outdated pod 30 seconds to start before deleting it", () => {
        const { out } = runPlace(`${clock(15)}
            pods_read() { REVISION=new; echo '1 u old False no' >"$STATE_DIR/pods"; }
            for poll in 1 2 3; do member_runs || sleep 1; done`);
        assert.equal(out, "sleep, sleep, delete pod set-1 --wait=false, sleep");
    });

    /** One poll of member_runs for a pod whose container runs. */
    const poll = (pod: string, facts: Record<string, string> = {}) =>
        runPlace(
            `pods_read() { REVISION=new; echo '1 u ${pod} yes' >"$STATE_DIR/pods"; }
            if member_runs; then echo runs; else cat "$STATE_DIR/status"; fi`,
            facts,
        ).out;

    it("restarts an outdated pod that runs, because its etcd may be too old for the backup", () => {
        const waiting = "waiting: restarting set-1 with the new settings";
        assert.equal(poll("old False"), `delete pod set-1 --wait=false, ${waiting}`);
        assert.equal(poll("old Going"), waiting);
        assert.equal(poll("new False"), "runs");
    });

    it("does not restart an outdated pod whose PVC is being deleted, because the restore may still fail", () => {
        const { out } =
            runPlace(`pods_read() { REVISION=new STS_REPLICAS=3; echo '1 u old False yes' >"$STATE_DIR/pods"; }
            kube() { if [ "$1" = get ]; then echo datadir-set-1 2026-01-01T00:00:00Z; else echo "$*" >&3; fi; }
            give_up() { echo "$2"; exit; }
            member_runs 3>&1`);
        assert.match(out, /^refused to restart set-1: its PVC is being deleted.* --name set$/);
    });

    it("does not restart an outdated pod for a rollback, because the cluster is serving", () => {
        assert.equal(poll("old True", { confirmation: "b@a1" }), "runs");
    });

    for (const [broken, round] of [
        ["describe", "describe"],
        ["unpack", "describe, unpack"],
        ["accept", "describe, unpack, accept"],
    ]) {
        it(`tries three times when ${broken} fails in the member's container, and reports the error`, () => {
            assert.deepEqual(
                runPlace(`broken=${broken}; place`),
                gaveUp(
                    `place: cannot copy the backup to the volume of set-1: ${broken}: I/O error`,
                    [round, round, round, "discard"].join(", "),
                ),
            );
        });
    }

    it("accepts no copy whose original could not be read, even if both sides report the same", () => {
        const { out } = runPlace(`snapshot_checksums() { false; }
            target_receive() { cat "$1" >/dev/null; echo "$2" >&3; }
            target_send || echo fails`);
        assert.equal(out, "unpack, fails");
    });

    it("takes no checksums from the working directory if the data directory is missing", () => {
        assert.equal(runPlace('cd "$WORK_DIR/proof"; snapshot_checksums missing || echo fails').out, "fails");
    });

    it("sends the backup if reading the cluster state fails", () => {
        const { out } = runPlace("recovered; cluster_state_read; cluster_state_read() { false; }; place");
        assert.equal(out, "describe, unpack, accept");
    });

    it("advises raising storageSize when the backup does not fit on the member's volume", () => {
        const { verdict } = runPlace("target_send() { KUBE_ERROR='tar: No space left on device'; return 1; }; place");
        assert.match(verdict!, /No space left on device\. Raise storageSize, or restore onto an empty volume/);
    });

    it("sends nothing to a member that lacks the space, or has another etcd", () => {
        for (const [code, why] of [
            ["described='-1 3.6'", /lacks 1 MB for the backup/],
            ["described='9 3.5'", /runs etcd 3.5, and this Job etcd 3.6. An update has not finished/],
        ] as const) {
            const { out, verdict } = runPlace(`${code}; place`);
            assert.doesNotMatch(out, /unpack/);
            assert.match(verdict!, why);
        }
    });

    it("tries SPDY first, and then WebSockets", () => {
        const { out } = runPlace(
            'target_describe() { echo "${KUBECTL_REMOTE_COMMAND_WEBSOCKETS:-on}"; false; }; place',
        );
        assert.equal(out, "false, on, on, discard");
    });

    it("sends nothing once the member has restored what an evicted pod had sent", () => {
        assert.equal(runPlace("recovered; place").out, "");
    });

    it("continues after the request's expiry only if an earlier pod of the Job had started in time", () => {
        const request = (expires: number) => `
            printf '%s\\n' 'recover-from "${REQUEST}"' 'expires "${expires}"' >"$STATE_DIR/cluster-state"
            kube() { case $1 in patch) echo yes >"$DATA_ROOT/job" ;; get) file_read "$DATA_ROOT/job" ;; esac; }
            read_cluster_id; check_expiry`;
        assert.equal(runPlace(request(9e9) + request(1)).status, 0);
        assert.match(runPlace(request(1)).verdict!, /the request expired before this pod started/);
    });

    it("expands the member's volume before it copies the file", () => {
        const expands = 'pvc_expand() { echo "expand $1" >&3; EXPANSION_STATUS=growing; [ "${slept:-0}" = 1 ]; }';
        assert.equal(
            runPlace(`${clock(1)}\n${expands}\nplace`).out,
            "expand 1, sleep, expand 1, describe, unpack, accept",
        );
    });

    it("copies the file anyway when the volume does not expand while in use", () => {
        const never = "pvc_expand() { EXPANSION_STATUS=growing; return 1; }";
        assert.equal(runPlace(`${clock(90)}\n${never}\nplace`).out, "sleep, sleep, describe, unpack, accept");
    });

    const fileKept = { status: 0, out: "sleep, sleep", verdict: undefined };

    it("keeps the file when a different request is blocked", () => {
        const blocked = `echo 'recovery-hold "1 earlier a.db: it is damaged"' >"$STATE_DIR/cluster-state"`;
        assert.deepEqual(runPlace(`${clock(150)}\n${blocked}\nawait_outcome`), fileKept);
    });

    it("keeps the file when reading the cluster state fails", () => {
        const fails = 'cluster_state_read() { cp "$STATE_DIR/cluster-state" "$STATE_DIR/cluster-state.$$"; return 1; }';
        assert.deepEqual(runPlace(`${clock(150)}\n${fails}\nrecovered; await_outcome`), fileKept);
    });
});
