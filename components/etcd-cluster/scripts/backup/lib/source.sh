#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# Chooses the member to take a snapshot from, and saves the snapshot.
#
# Sets: CTL_ERROR SOURCE STALLED

QUORUM_SECONDS=${QUORUM_SECONDS:-60}      # seconds to wait for a quorum and a follower
LATE_SECONDS=${LATE_SECONDS:-0}           # seconds that a scheduled backup waits for a quorum, because the members may be switched off
SAVE_SECONDS=${SAVE_SECONDS:-900}         # timeout for the whole snapshot
STALL_SECONDS=${STALL_SECONDS:-60}        # timeout without progress

# source_await: sets SOURCE (the client URL of a serving follower, or of the only voter), LIST and CLUSTER. Fails the step if no
# member serves: a snapshot needs a login, and a login needs a quorum.
source_await() {
    local since reported=no
    since=$(clock_now)
    until source_choose; do
        if query_is_wrong_password; then
            # A rotated password works only after the kubelet has delivered it to the members, which takes a minute or two.
            if [ -e "$SECRETS_DIR/root-password/previous" ] && ! clock_elapsed "$since" $((QUORUM_SECONDS * 3)); then
                sleep 2
                continue
            fi
            step_fail login "etcd rejects the root password in Secret $SET_NAME-root-password, or the one that rootPasswordSecret names ($CTL_ERROR). Earlier backups are unchanged. See docs/troubleshooting.md, 'Wrong root password'"
        fi
        if clock_elapsed "$since" "$QUORUM_SECONDS"; then
            # shellcheck disable=SC2046 # one word per ordinal
            if [ -n "$(etcd_serving --ignore-corruption $(pod_ordinals "$MAX_REPLICAS"))" ]; then
                step_fail corrupt "no snapshot was taken because alarm CORRUPT is active: a member may have corrupt data. Earlier backups are unchanged. See docs/troubleshooting.md, 'Alarm CORRUPT'"
            fi
            if [ "$reported" = no ]; then
                step_report_failure no-source "cannot take a snapshot: $CTL_ERROR. Logging in requires a quorum. Earlier backups are unchanged. See docs/troubleshooting.md, 'No leader'"
                reported=yes
            fi
            if ! source_may_wait || clock_elapsed "$since" "$LATE_SECONDS"; then exit 1; fi
            sleep 10
        fi
        sleep 2
    done
    if [ "$reported" = yes ]; then : >"$TERMINATION_LOG"; fi
}

# source_may_wait: whether this backup is scheduled, so that no user waits for it, and blocks no volume. Only the CronJob's Jobs end in
# eight digits. A restore may need backup.volume on another node, unless the StatefulSet is scaled to 0.
source_may_wait() {
    printf '%s\n' "${JOB_NAME:-}" | grep -Eq -e '-backup-[0-9]{8}$' || return 1
    [ -z "${HOLDS_VOLUME:-}" ] || { kube_read_statefulset && [ "$STS_REPLICAS" = 0 ]; }
}

# source_choose: makes one attempt to set SOURCE; fails with CTL_ERROR.
source_choose() {
    local i ready followers='' voter=''
    CTL_ERROR='no member is serving'
    # shellcheck disable=SC2046 # one word per ordinal
    ready=$(etcd_serving $(pod_ordinals "$MAX_REPLICAS"))
    for i in $ready; do
        if [ -z "$voter" ] && etcd_read_members "$(pod_client_url "$i")"; then voter=$i; fi
        if source_is_follower "$i"; then followers="$followers $i"; fi
    done
    if [ -z "$voter" ]; then return 1; fi
    if [ -z "$followers" ] && [ "$(membership_voter_urls | wc -l)" -eq 1 ]; then followers=$voter; fi
    if [ -z "$followers" ]; then
        CTL_ERROR='no follower is serving'
        return 1
    fi
    SOURCE=$(pod_client_url "${followers##* }")
    # A linearizable read makes the member catch up, so the snapshot contains every write acknowledged so far.
    query_etcd 10 "$SOURCE" get --limit=1 --keys-only / >/dev/null
}

# source_is_follower ORDINAL: whether that member is a voter that follows a leader.
source_is_follower() {
    etcd_read_metrics "$(pod_metrics_url "$1")" && [ "$HAS_LEADER $IS_LEADER $IS_LEARNER" = '1 0 0' ]
}

# source_check_free_space: fails the step unless the node has space for two copies of the database and the restored etcd's files.
# Also records the member's version, which differs from this image's while an upgrade waits for the backup.
source_check_free_space() {
    local size free
    query_etcd 10 "$SOURCE" endpoint status -w json >"$SCRATCH_DIR/answer.$$" || step_fail save "cannot read the database size from $SOURCE: $CTL_ERROR. $FAILURE_HINT"
    size=$(json_number "$SCRATCH_DIR/answer.$$" dbSize)
    facts_set version "$(grep -o '"version":"[^"]*"' "$SCRATCH_DIR/answer.$$" | head -n 1 | cut -d '"' -f 4)"
    free=$(df -Pk "$WORK_DIR" | awk 'NR == 2 { print $4 }')
    if [ "$free" -lt $((${size:-0} / 512 + RESTORE_OVERHEAD_KB)) ]; then
        step_fail room "the node has $((free / 1024)) MB of free disk space, but backing up a database of $((size / 1048576)) MB needs $((size / 524288 + RESTORE_OVERHEAD_KB / 1024)) MB. $FAILURE_HINT"
    fi
}

# source_save_snapshot: writes SNAPSHOT completely or not at all; fails with CTL_ERROR.
source_save_snapshot() {
    local child code=0
    rm -f "$SNAPSHOT" "$SNAPSHOT.part"
    STALLED=no
    ETCDCTL_USER=root ETCDCTL_PASSWORD=$(cat "$PASSWORD_FILE") \
        timeout -k 5 "$SAVE_SECONDS" etcdctl --endpoints="$SOURCE" --dial-timeout=5s \
        snapshot save "$SNAPSHOT" >/dev/null 2>"$SCRATCH_DIR/ctl-error.$$" &
    child=$!
    source_watch_progress "$child"
    wait "$child" || code=$?
    if [ "$code" = 0 ] && [ -s "$SNAPSHOT" ]; then return 0; fi
    rm -f "$SNAPSHOT" "$SNAPSHOT.part"
    if [ "$STALLED" = yes ]; then
        CTL_ERROR="no data arrived for $STALL_SECONDS s"
    else
        CTL_ERROR=$(etcd_ctl_error)
    fi
    return 1
}

# source_watch_progress PID: waits for etcdctl and stops it if the transfer stalls, because etcdctl itself would wait forever.
source_watch_progress() {
    local size='' seen='' since
    since=$(clock_now)
    while kill -0 "$1" 2>/dev/null; do
        size=$(stat -c %s "$SNAPSHOT.part" 2>/dev/null || true)
        if [ "$size" != "$seen" ]; then
            seen=$size
            since=$(clock_now)
        elif clock_elapsed "$since" "$STALL_SECONDS"; then
            STALLED=yes
            kill "$1" 2>/dev/null || true
            return
        fi
        sleep 1
    done
}
