// When a member takes its disk for hung. tests/e2e/cluster/hung-disk.test.ts freezes real ones.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";

/** Member 0 polls every two seconds while a thread sleeps. `each` runs before each poll, whose number is in $polls. */
function watch(each = ":", polls = 6) {
    const shell = new Shell(["member/start"], 0)
        .has("state/phase", "running")
        .has("proc/9/task/9/stat", "9 (etcd) S 1")
        .has("proc/9/task/12/stat", "12 (etcd) D 1")
        .has("proc/9/task/12/status", "voluntary_ctxt_switches: 5")
        .has("proc/self/mountinfo")
        .has("proc/diskstats", "7 0 loop0 1 0 0 0 40");
    const { out, status, said } = shell.run(`
        PROC=$STATE_DIR/../proc ETCD=9 polls=0 replicas=3 serving='1 2'
        THREAD=$PROC/9/task/12
        printf '%s\\n' '1 0 8:0 / /' "2 1 7:0 /data $DATA_ROOT" >"$PROC/self/mountinfo"
        clock_read() { NOW=$((1000 + 2 * polls)); }
        sleep() { polls=$((polls + 1)); ${each}; [ $polls -le ${polls} ]; }
        kill() { echo "stop $1 at $polls"; }
        kube_read_statefulset() { STS_REPLICAS=$replicas; }
        etcd_serves() { text_contains "$1" "$serving"; }
        etcd_http_get() { false; }
        stall_loop`);
    assert.equal(status, 0, said);
    return [out.join(), /unready-disk/.test(shell.file("state/stalled") ?? ""), shell.file("state/phase")];
}

describe("a disk that hangs", () => {
    it("stops etcd once, after four seconds, whatever other disks do", () => {
        const otherDisk = `echo "8 0 sda 1 0 0 0 $polls" >>"$PROC/diskstats"`;
        assert.deepEqual(watch(otherDisk), ["stop 9 at 3", true, "waiting"]);
    });

    it("fails the readiness probe with that cause, not with an earlier status", () => {
        const shell = new Shell(["member/probes/ready"])
            .has("state/auth-verified")
            .has("state/status", "is up\nreason-code: starting");
        assert.match(shell.run("answers() { false; }; main").out.join(), /too slow to answer\. ?$/);
        const { status, out } = shell.has("state/stalled", "it hangs").run("answers() { :; }; main");
        assert.deepEqual([status, out], [1, ["it hangs"]]);
    });

    it("does not keep the readiness probe from showing any other status", () => {
        const shell = new Shell(["member/probes/ready"]).has("state/status", "no leader");
        assert.deepEqual(shell.run("current_status; echo; echo done").out, ["no leader", "done"]);
    });

    it("is logged once, and so is its recovery, which leaves any other phase as it is", () => {
        const shell = new Shell(["member/start"]).has("state/phase", "starting");
        const { said } = shell.run("etcd_http_get() { false; }; stall_handle; stall_handle; stall_end; stall_end");
        assert.deepEqual(said.match(/NOT READY|progress again/g), ["NOT READY", "progress again"]);
        assert.equal(shell.file("state/phase"), "starting");
    });

    it("stops nothing if all disks recover while it asks the other members", () => {
        const recover = `kube_read_statefulset() { STS_REPLICAS=3; echo '12 (etcd) S 1' >"$THREAD/stat"; }`;
        assert.deepEqual(watch(recover), ["", false, "running"]);
    });

    it("leaves etcd to the liveness probe again once it has recovered", () =>
        assert.deepEqual(watch(`[ $polls != 6 ] || echo '12 (etcd) S 1' >"$THREAD/stat"`), [
            "stop 9 at 3",
            false,
            "running",
        ]));

    for (const [situation, code] of Object.entries({
        "it is the only member": "replicas=1 serving=''",
        "all disks hang": "serving=''",
        "another of five members is down": "replicas=5 serving='1 2 3'",
        "the number of members is unknown": "kube_read_statefulset() { false; }",
        "the volume has no block device": `: >"$PROC/diskstats"`,
    })) {
        it(`is only reported if ${situation}`, () => assert.deepEqual(watch(code), ["", true, "running"]));
    }

    for (const [situation, code] of Object.entries({
        "completes writes during one long flush": `echo "7 0 loop0 1 0 0 0 $((polls / 2))" >"$PROC/diskstats"`,
        "is slow to read": `echo "voluntary_ctxt_switches: $polls" >"$THREAD/status"`,
        "still lets etcd serve": "etcd_http_get() { :; }",
        "is idle": `echo '12 (etcd) S 1' >"$THREAD/stat"`,
    })) {
        it(`is not one that ${situation}`, () => assert.deepEqual(watch(code, 12), ["", false, "running"]));
    }
});
