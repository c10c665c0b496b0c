#!/bin/sh
# Detects a disk that hangs. etcd then keeps its connections and answers pings, so its clients time out but never fail over. On TERM,
# etcd closes the connections, although it cannot exit. No function here may touch the volume.
#
# Sets: SCRATCH_DIR STALL_SEEN STUCK

PROC=${PROC:-/proc}

# stall_loop: runs beside etcd. The disk hangs if a thread stays in one uninterruptible sleep while the device completes no write. A
# slow disk, a defragmentation and an incoming snapshot all complete writes.
stall_loop() {
    local since
    # The reconcile loop has the same $$, so this loop needs its own scratch directory.
    SCRATCH_DIR=$SCRATCH_DIR/stall STUCK='' STALL_SEEN=''
    while sleep 2; do
        if ! stall_continues; then
            since=${STUCK:+$(clock_now)}
            stall_end
        elif clock_elapsed "$since" "$DISK_STALL_SECONDS"; then
            stall_handle
        fi
    done
}

# stall_continues: whether a thread of etcd is in uninterruptible sleep, and neither the thread nor the block device has made progress
# since the last call.
stall_continues() {
    local previous="$STALL_SEEN"
    stall_find_thread
    STALL_SEEN=${STUCK:+$STUCK $(stall_wakeups) $(stall_writes)}
    [ -n "$STALL_SEEN" ] && [ "$STALL_SEEN" = "$previous" ]
}

# stall_find_thread: sets STUCK to a thread of etcd in uninterruptible sleep, by preference the same as before, or to nothing. It
# starts no process, because it runs all the time.
stall_find_thread() {
    local stat
    for STUCK in $STUCK "$PROC/$ETCD"/task/*; do
        if read -r stat 2>/dev/null <"$STUCK/stat" && text_contains ') D ' "$stat"; then return 0; fi
    done
    STUCK=''
}

# stall_wakeups: prints how often the thread in STUCK has gone to sleep.
stall_wakeups() {
    grep '^voluntary_ctxt_switches' "$STUCK/status" 2>/dev/null || true
}

# stall_writes: prints how many writes the volume's block device has completed, or nothing if there is no device, as with NFS. In some
# images, /var/run is a link to /run.
stall_writes() {
    awk -v root="$DATA_ROOT" '
        NR == FNR { if ($5 == root || "/var" $5 == root) device = $3; next }
        $1 ":" $2 == device { print $8 }' "$PROC/self/mountinfo" "$PROC/diskstats" 2>/dev/null || true
}

# stall_handle: reports the hung disk, and stops etcd once that is safe. The liveness probe must then pass: the kubelet could not kill
# the container, which would only stop reporting the cause.
stall_handle() {
    local text="NOT READY: the disk of $POD_NAME hangs, and etcd waits for it. See docs/troubleshooting.md, 'A disk hangs'."
    if etcd_http_get "$LOCAL_METRICS_URL/readyz" "$QUICK_HTTP_SECONDS" >/dev/null; then return 0; fi
    if [ ! -e "$STATE_DIR/stalled" ]; then
        file_write "$STATE_DIR/stalled" "$(printf '%s\n' "$text" 'reason-code: unready-disk')"
        log "$text"
    fi
    # The disk is checked last: the other members may serve only because shared storage has just recovered. The subshell keeps
    # STALL_SEEN unchanged, so that stall_loop sees the recovery too.
    if [ "$(file_read "$STATE_DIR/phase")" = running ] && [ -n "$(stall_writes)" ] && stall_others_serve && (stall_continues); then
        log 'all other members serve: stopping etcd, so that its clients move to them'
        log_phase waiting
        kill "$ETCD"
    fi
}

# stall_others_serve: whether all other members serve. The caller does not serve, so at most one member at a time succeeds.
stall_others_serve() {
    mkdir -p "$SCRATCH_DIR"
    kube_read_statefulset && [ "$STS_REPLICAS" -ge 3 ] || return 1
    # shellcheck disable=SC2046 # one word per ordinal
    [ "$(etcd_serving --quick $(pod_other_ordinals "$STS_REPLICAS"))" = "$(pod_other_ordinals "$STS_REPLICAS")" ]
}

# stall_end: withdraws the report of a hung disk. An etcd that was stopped must now exit, so the liveness probe applies again.
stall_end() {
    if [ ! -e "$STATE_DIR/stalled" ]; then return 0; fi
    rm -f "$STATE_DIR/stalled"
    if [ "$(file_read "$STATE_DIR/phase")" = waiting ]; then log_phase running; fi
    log 'the disk makes progress again'
}
