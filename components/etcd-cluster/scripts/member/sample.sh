#!/bin/sh
# Samples of the counters that show why a member is slow; contract/samples.ts has their format. etcd only counts since its start, so
# the command needs earlier samples to see what happened lately.

PROC=${PROC:-/proc}
CGROUP=${CGROUP:-/sys/fs/cgroup}
SAMPLES_KEPT=20 # five minutes

# sample_keep: when it is due, adds a sample of the metrics just read, and drops the oldest.
sample_keep() {
    if ! clock_every "$SAMPLE_SECONDS" sample; then return 0; fi
    file_write "$STATE_DIR/samples" "$(
        tail -n "$((SAMPLES_KEPT - 1))" "$STATE_DIR/samples" 2>/dev/null
        sample_print <"$SCRATCH_DIR/metrics.$$"
    )"
}

# sample_print: prints one sample of the metrics on standard input, and of the kernel's counters. A kernel may lack any of its files:
# cgroup v2 and v1 have different paths, and schedstat is optional.
sample_print() {
    clock_read
    cat - "$CGROUP/cpu.stat" "$CGROUP/cpu/cpu.stat" "$PROC/$(pidof etcd | cut -d ' ' -f 1)"/task/*/schedstat 2>/dev/null | awk -v now="$NOW" '
        function histogram(name,    labels, count) {
            count = split($1, labels, "\"")
            if ($1 ~ /_sum/) printf " %s:sum=%s", name, $2
            else if ($1 ~ /_bucket/ && labels[count - 1] !~ /^0[.]00/) printf " %s:%s=%s", name, labels[count - 1], $2
        }
        BEGIN { printf "time=%s", now }
        /^etcd_disk_wal_fsync_duration_seconds_/ { histogram("wal") }
        /^etcd_disk_backend_commit_duration_seconds_/ { histogram("commit") }
        /^etcd_network_peer_round_trip_time_seconds_/ { split($1, peer, "\""); histogram("peer-" peer[2]) }
        $1 == "etcd_server_leader_changes_seen_total" { printf " leaderChanges=%s", $2 }
        $1 == "etcd_debugging_mvcc_slow_watcher_total" { printf " slowWatchers=%s", $2 }
        $1 == "nr_periods" { printf " periods=%s", $2 }
        $1 == "nr_throttled" { printf " throttledPeriods=%s", $2 }
        /^[0-9]+ [0-9]+ [0-9]+$/ { ran += $1; waited += $2 }
        END { printf " ran=%.3f waited=%.3f\n", ran / 1e9, waited / 1e9 }'
}
