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
        etcd_read_metrics() { return 1; }
        event_emit() { :; }
        pods_read() { REVISION=new; echo '1 u new False yes' >"$STATE_DIR/pods"; }
        cause_refresh() { :; }
        kube() { if [ "$2" != persistentvolumeclaims ]; then echo "$*" >&3; fi; }
        ${code}`);
    return { status, out: out.join(", "), verdict: shell.file("verdict") };
}
const gaveUp = (why: string, out = "sleep, sleep") => ({ status: 1, out, verdict: `${why}. Nothing was changed` });

describe("the restore Job", () => {
    it("waits for the data, copies it, deletes it once the member has recovered, and ends after the logins' check", () => {
        const onSleep = "case $slept in 1) facts_set prepared yes ;; 2) recovered ;; *) facts_set checked yes ;; esac";
        const { status, out, verdict } = runPlace(`${clock(1, onSleep)}\nmain`, { ...STARTED, bytes: "1" });
        assert.deepEqual([status, verdict], [0, "the data is restored, and the logins work"]);
        assert.match(
            out,
            /^describe, sleep, describe, unpack, accept, sleep, discard, sleep, cluster_state_set root made, cluster_state_set logins-recovered 1 nonce/,
        );
    });

    it("fails, without claiming that nothing was changed, if a login does not work afterwards", () => {
        const { status, verdict } = runPlace("facts_set failed 'login: app cannot log in'; check_logins");
        assert.deepEqual([status, verdict], [1, "login: app cannot log in. The data is restored"]);
    });

    it("records root as its own, so that the members accept it when auth is turned off and on again", () => {
        const check = "cluster_state_read; facts_set checked yes; check_logins";
        assert.match(runPlace(check).out, /cluster_state_set root made/);
        assert.doesNotMatch(runPlace(`AUTH=off; ${check}`).out, /root made/);
    });

    it("checks the logins of a command's restore that an evicted pod has delivered", () => {
        const { verdict } = runPlace("COMMANDED=yes; recovered; facts_set checked yes; main");
        assert.equal(verdict, "the data is restored, and the logins work");
    });

    it("refuses a source of over twice the quota before its transfer, with the settings that fit", () => {
        const { out, verdict } = runPlace(`SOURCE=upload:${3 * 2 ** 30}; main`);
        assert.equal(out, "describe");
        assert.match(
            verdict!,
            /^size: the source has 3072Mi.* quotaBackendBytes to 3841Mi and storageSize to at least 8194Mi/,
        );
    });

    it("refuses a source that the volume cannot hold before its transfer, unless the volume is to expand", () => {
        const upload = `described='1024 3.6 ${2 ** 20}' SOURCE=upload:${2 ** 29}; upload_receive() { exit 7; }`;
        assert.match(runPlace(`${upload}; main`).verdict!, /lacks 512 MB for this data. Set storageSize to 2Gi/);
        const expanding = `kube_read_statefulset() { STS_SIZE=2Gi; }; kube() { echo datadir-set-1 1Gi 1Gi '<none>'; }`;
        assert.equal(runPlace(`${upload}; ${expanding}; main`).status, 7);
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
            runPlace(`${clock(45)}\n${events}\nawait containers client_runs`, {}),
            gaveUp(
                "pod: set-1: cannot pull backup.nodeImage, backup.image or the etcd image: Failed to pull image: not found",
            ),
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
        assert.equal(poll("old True", { serving: "url" }), "runs");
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
            ["described='-1 3.6'", /lacks 1 MB for this data/],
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

    const NOT_BEGUN =
        "held: set-1 has not started with the data within 600 s. etcd-cluster doctor shows what it waits for";

    it("does not take the obstacle of a different request for its own", () => {
        const blocked = `echo 'recovery-hold "1 earlier a.db: it is damaged"' >"$STATE_DIR/cluster-state"`;
        assert.deepEqual(
            runPlace(`${clock(300)}\n${blocked}\nawait_outcome`),
            gaveUp(NOT_BEGUN, "sleep, sleep, discard"),
        );
    });

    it("gives up on a member that has begun and does not start, but leaves it the directory", () => {
        const begun = `echo 'recovery-begun "${REQUEST}"' >"$STATE_DIR/cluster-state"`;
        const { status, out, verdict } = runPlace(`${clock(300)}\n${begun}\nawait_outcome`);
        assert.deepEqual([status, out], [1, "sleep, sleep"]);
        assert.match(verdict!, /The restore has begun, and continues once that is fixed$/);
    });

    it("waits for a replay as long as that reports progress", () => {
        const waits = (onSleep: string) => runPlace(`${clock(900, onSleep)}\nawait_containers prepared text`).status;
        assert.deepEqual([waits('facts_set doing "$slept"'), waits(":")], [99, 1]);
    });

    it("keeps the directory of a restore that has begun and is blocked", () => {
        const state = `printf '%s\\n' 'recovery-begun "${REQUEST}"' 'recovery-hold "${REQUEST}: full"' >"$STATE_DIR/cluster-state"`;
        const { status, out } = runPlace(`${clock(150)}\n${state}\nawait_outcome`);
        assert.deepEqual([status, out], [1, "sleep"]);
    });
});
