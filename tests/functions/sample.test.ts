// The samples that a member keeps of its counters, as the command reads them.
import assert from "node:assert/strict";

import { parseSample } from "../../components/etcd-cluster/contract/samples";
import { parseReport } from "../../components/etcd-cluster/for-cli";
import { Shell } from "../support/shell/functions";

const METRICS = `# HELP etcd_disk_wal_fsync_duration_seconds The latency distributions of fsync called by WAL.
etcd_debugging_mvcc_slow_watcher_total 2
etcd_disk_backend_commit_duration_seconds_bucket{le="+Inf"} 4
etcd_disk_backend_commit_duration_seconds_sum 0.25
etcd_disk_wal_fsync_duration_seconds_bucket{le="0.008"} 5
etcd_disk_wal_fsync_duration_seconds_bucket{le="0.016"} 7
etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"} 1.234567e+06
etcd_disk_wal_fsync_duration_seconds_sum 2.5
etcd_disk_wal_fsync_duration_seconds_count 1.234567e+06
etcd_network_peer_round_trip_time_seconds_bucket{To="a1",le="0.1024"} 3
etcd_network_peer_round_trip_time_seconds_sum{To="a1"} 0.5
etcd_server_leader_changes_seen_total 3`;

function pod(script: string): Shell {
    const shell = new Shell([script]).has("metrics", METRICS).has("uptime", "100.5 1");
    const { folder } = shell;
    return shell.with({
        PROC: `${folder}/proc`,
        CGROUP: `${folder}/cgroup`,
        UPTIME: `${folder}/uptime`,
        FOLDER: folder,
    });
}

describe("a member's samples", () => {
    for (const file of ["cgroup/cpu.stat", "cgroup/cpu/cpu.stat"]) {
        it(`have etcd's counters, the threads' times, and the throttling in ${file}`, () => {
            const { out } = pod("member/start")
                .has(file, "nr_periods 40\nnr_throttled 10")
                .has("proc/7/task/7/schedstat", "1000000000 3000000000 5")
                .has("proc/7/task/8/schedstat", "500000000 4000000000 5")
                .run('pidof() { echo 7; }; sample_print <"$FOLDER/metrics"');
            const wal = [
                { bound: 0.016, count: 7 },
                { bound: Infinity, count: 1234567 },
            ];
            assert.deepEqual(out.map(parseSample), [
                {
                    time: 100,
                    histograms: {
                        commit: { sum: 0.25, buckets: [{ bound: Infinity, count: 4 }] },
                        wal: { sum: 2.5, buckets: wal },
                        "peer-a1": { sum: 0.5, buckets: [{ bound: 0.1024, count: 3 }] },
                    },
                    leaderChanges: 3,
                    slowWatchers: 2,
                    periods: 40,
                    throttledPeriods: 10,
                    ran: 1.5,
                    waited: 7,
                },
            ]);
        });
    }

    it("are taken every 15 s and kept for five minutes, also without the kernel's files", () => {
        const shell = pod("member/start");
        shell.run(`cp "$FOLDER/metrics" "$SCRATCH_DIR/metrics.$$"
            for now in $(seq 5 5 400); do echo "$now.0 1" >"$UPTIME"; sample_keep || exit; done`);
        const times = shell
            .file("state/samples")!
            .split("\n")
            .map((line) => parseSample(line).time);
        assert.deepEqual(
            times,
            Array.from({ length: 20 }, (_, index) => 110 + 15 * index),
        );
    });

    it("are dropped when etcd restarts, because its counters start again", () => {
        const shell = pod("member/start").has("state/samples");
        shell.run("launch_reset_state");
        assert.equal(shell.file("state/samples"), undefined);
    });

    it("are in the report, with a current one if etcd answers", () => {
        const timesWith = (wget: string) => {
            const { out } = pod("member/for-cli/report")
                .has("state/samples", "time=70\ntime=85")
                .run(`timeout() { ${wget}; }; main`);
            return parseReport(out.join("\n"))!.samples!.map(({ time }) => time);
        };
        assert.deepEqual(timesWith('cat "$FOLDER/metrics"'), [70, 85, 100]);
        assert.deepEqual(timesWith("false"), [70, 85]);
    });
});
