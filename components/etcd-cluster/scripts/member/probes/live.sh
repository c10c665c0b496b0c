#!/bin/sh
# Liveness probe: a running etcd must answer, and a starting one must use CPU. It needs no quorum and no password, and never fails
# for a pod that waits by design or replays a long WAL.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"
. "$SCRIPTS_DIR/lib/text.sh"
. "$SCRIPTS_DIR/lib/file.sh"
. "$SCRIPTS_DIR/lib/clock.sh"
. "$SCRIPTS_DIR/lib/pod.sh"
. "$SCRIPTS_DIR/lib/etcd.sh"

READING_FAULTS=100      # per probe. A hung etcd may still load a few pages of its program

# cpu_ticks PID: prints the CPU time of that process, in hundredths of a second.
cpu_ticks() {
    awk '{ print $14 + $15 }' "/proc/$1/stat" 2>/dev/null
}

# is_hung: whether a starting etcd has used almost no CPU for IDLE_START_SECONDS.
is_hung() {
    local pid ticks since='' before='' used=''
    # Not every busybox supports pidof -s.
    pid=$(pidof etcd) || return 1
    pid=${pid%% *}
    ticks=$(cpu_ticks "$pid")
    if ! text_is_number "$ticks"; then return 1; fi
    if [ -e "$STATE_DIR/starting" ]; then read -r since before used <"$STATE_DIR/starting"; fi
    if [ "$before" = "$pid" ] && text_is_number "$used" && [ "$ticks" -ge "$used" ] && [ $((ticks - used)) -lt 10 ] && clock_is_valid "$since"; then
        clock_elapsed "$since" "$IDLE_START_SECONDS"
        return
    fi
    file_write "$STATE_DIR/starting" "$(clock_now) $pid $ticks"
    return 1
}

# page_faults PID: prints how often that process has waited for a page from disk.
page_faults() {
    awk '{ print $12 }' "/proc/$1/stat" 2>/dev/null
}

# is_reading: whether etcd has read its database from disk since the last probe that it failed. It answers nothing, often not even
# metrics, while it hashes its data for a backup or a corruption check. That takes minutes if the page cache has lost the database.
is_reading() {
    local pid before faults
    pid=$(pidof etcd) || return 1
    before=$(file_read "$STATE_DIR/page-faults")
    faults=$(page_faults "${pid%% *}")
    file_write "$STATE_DIR/page-faults" "$faults"
    text_is_number "$before" && [ $((${faults:-0} - before)) -ge "$READING_FAULTS" ] && [ -z "$(memory_hint)" ]
}

# is_rebuilding: whether etcd is defragmenting or applying a snapshot from the leader. Meanwhile it serves only metrics.
is_rebuilding() {
    etcd_http_get "$LOCAL_METRICS_URL/metrics" | grep -qE '^(etcd_disk_defrag_inflight|etcd_server_snapshot_apply_in_progress_total) 1$'
}

# is_busy: whether etcd is silent because it works on its database, for at most REBUILD_SECONDS.
is_busy() {
    if ! is_reading && ! is_rebuilding; then
        rm -f "$STATE_DIR/rebuilding"
        return 1
    fi
    if clock_elapsed "$(clock_first_seen "$STATE_DIR/rebuilding")" "$REBUILD_SECONDS"; then return 1; fi
}

# memory_hint: prints a cause if etcd is close to its memory limit. There it may stall for minutes before the kernel kills it.
memory_hint() {
    local pid
    pid=$(pidof etcd) || return 0
    awk -v limit="${MEMORY_LIMIT_MIB:-}" '$1 == "RssAnon:" && limit > 0 && $2 / 1024 > 0.8 * limit {
        printf ": it is almost out of memory, the limit is %sMi. The data is safe. Raise resources.limits.memory and run pulumi up.", limit
    }' "/proc/${pid%% *}/status" 2>/dev/null || true
}

# main: exits 0 when alive.
main() {
    case $(file_read "$STATE_DIR/phase") in
        starting)
            if is_hung; then
                echo "etcd hangs at startup: it has been idle for $IDLE_START_SECONDS s"
                exit 1
            fi
            ;;
        running)
            if timeout "$LIVEZ_SECONDS" wget -q -O /dev/null "$LOCAL_METRICS_URL/livez" 2>/dev/null; then
                if [ -e "$STATE_DIR/rebuilding" ]; then rm -f "$STATE_DIR/rebuilding"; fi
            elif ! is_busy; then
                echo "etcd's /livez does not answer$(memory_hint)"
                exit 1
            fi
            ;;
    esac
}

main "$@"
