#!/bin/sh
# The defragmentation CronJob: returns unused database space to the volumes, one member at a time. A member serves no requests
# while it is being defragmented, but it keeps voting.
#
#   no database qualifies              exit
#   the cluster is unhealthy or busy   change nothing; the next run checks again
#   a follower qualifies               defragment it first, and wait until it has caught up
#   the leader qualifies               defragment it last, after transferring leadership
#   alarm NOSPACE                      compact first; disarm the alarm once there is space again
#
# The first failure ends the run.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"
. "$SCRIPTS_DIR/lib/text.sh"
. "$SCRIPTS_DIR/lib/file.sh"
. "$SCRIPTS_DIR/lib/clock.sh"
. "$SCRIPTS_DIR/lib/log.sh"
. "$SCRIPTS_DIR/lib/pod.sh"
. "$SCRIPTS_DIR/lib/kube.sh"
. "$SCRIPTS_DIR/lib/cluster-state.sh"
. "$SCRIPTS_DIR/lib/etcd.sh"
. "$SCRIPTS_DIR/lib/membership.sh"
. "$SCRIPTS_DIR/job/json.sh"
. "$SCRIPTS_DIR/job/event.sh"
. "$SCRIPTS_DIR/job/query.sh"
. "$SCRIPTS_DIR/job/lock.sh"
. "$SCRIPTS_DIR/defrag/databases.sh"

LONGEST=${LONGEST:-$REBUILD_SECONDS}      # seconds per database; the liveness probe would end a longer defragmentation
PAUSE=${PAUSE:-30}                        # seconds between two members
CATCH_UP_SECONDS=${CATCH_UP_SECONDS:-300}  # seconds for a member to catch up
COMPACTION=${COMPACTION:-}                # `off` if the user manages compaction

# main: defragments until no database qualifies.
main() {
    trap 'exit 143' TERM INT
    TRANSFERS=0 SINCE='' DONE='' FULL=''
    if ! databases_read; then
        write_summary "nothing was defragmented: $WHY. The next run will check again"
        return
    fi
    if databases_has_alarm NOSPACE; then compact_history; fi
    while databases_next_candidate; do
        if [ "$ROLE" = leader ] && [ "$STS_REPLICAS" -gt 1 ]; then transfer_leadership; else defragment; fi
        await_healthy
    done
    if databases_has_alarm NOSPACE; then disarm_alarm; fi
    write_summary "${DONE:-no database needs defragmentation}"
}

# compact_history: discards all but the current revision, unless auto-compaction is off.
compact_history() {
    if [ "$COMPACTION" = off ]; then return 0; fi
    databases_read_revision || fail_run compaction "cannot read the revision from $VOTER: $CTL_ERROR. Nothing was changed"
    log "alarm NOSPACE: compacting history up to revision $REVISION"
    if ! query_etcd "$LONGEST" "$VOTER" compact --physical "$REVISION" >/dev/null; then
        case $CTL_ERROR in
            *'has been compacted'*) ;;
            *) fail_run compaction "cannot compact the history: $CTL_ERROR. Nothing else was changed" ;;
        esac
        return 0
    fi
    # The in-use size lags behind a compaction, so treat every member as a candidate.
    FULL=" $(pod_ordinals "$STS_REPLICAS" | tr '\n' ' ')"
    await_healthy
}

# transfer_leadership: moves leadership from CANDIDATE to a follower. Followers go first, so the new leader is not a candidate.
transfer_leadership() {
    local ordinal id
    CTL_ERROR=''
    id=$(membership_own_members | while read -r ordinal id; do
        if [ "$ordinal" != "$CANDIDATE" ]; then echo "$id"; fi
    done | tail -n 1)
    if [ "$TRANSFERS" -ge 3 ] || ! query_etcd 10 "$(pod_client_url "$CANDIDATE")" move-leader "$id" >/dev/null; then
        fail_run leader "$SET_NAME-$CANDIDATE is still the leader, so it was not defragmented: ${CTL_ERROR:-leadership kept returning to it}"
    fi
    TRANSFERS=$((TRANSFERS + 1))
    log "$SET_NAME-$CANDIDATE has transferred leadership"
}

# defragment: defragments the database of CANDIDATE under the lock. Without the lock it does nothing, and the caller checks again.
defragment() {
    local renewal code=0
    if ! lock_take; then
        log_status "waiting: $KUBE_ERROR"
        if clock_elapsed "$(clock_first_seen "$STATE_DIR/blocked-since" "$CANDIDATE")" "$CATCH_UP_SECONDS"; then fail_run unhealthy "$KUBE_ERROR. The next run will check again"; fi
        sleep 2
        return
    fi
    log "defragmenting $SET_NAME-$CANDIDATE: $((TOTAL / 1000000)) MB, of which $((USED / 1000000)) MB are in use"
    renew_lock &
    renewal=$!
    query_etcd "$LONGEST" "$(pod_client_url "$CANDIDATE")" defrag >/dev/null || code=$?
    kill "$renewal" 2>/dev/null || true
    lock_rewrite ''
    if [ "$code" != 0 ]; then
        fail_run defragment "$SET_NAME-$CANDIDATE was not defragmented: $CTL_ERROR. Its data is unchanged, and the remaining members were skipped"
    fi
    add_to_summary "defragmented $SET_NAME-$CANDIDATE (was $((TOTAL / 1000000)) MB, $((USED / 1000000)) MB in use)"
    FULL=$(printf '%s' "$FULL" | sed "s/ $CANDIDATE / /")
    SINCE=$(clock_now)
}

# renew_lock: keeps the lock from expiring, until this process is killed or LONGEST seconds have passed.
renew_lock() {
    local began
    began=$(clock_now)
    while sleep 10 && ! clock_elapsed "$began" "$LONGEST"; do lock_rewrite "pod $POD_NAME"; done
}

# await_healthy: waits until another member may be defragmented, and PAUSE seconds have passed since the last defragmentation.
await_healthy() {
    local began
    began=$(clock_now)
    until databases_read && { [ -z "$SINCE" ] || clock_elapsed "$SINCE" "$PAUSE"; }; do
        if clock_elapsed "$began" "$CATCH_UP_SECONDS"; then
            fail_run unhealthy "$WHY (waited $CATCH_UP_SECONDS s). The remaining members were skipped. The next run will check again"
        fi
        sleep 1
    done
}

# disarm_alarm: disarms NOSPACE if every database has space again, and fails otherwise: only the user can decide what to delete.
disarm_alarm() {
    local full
    full=$(databases_without_free_space)
    if [ -n "$full" ]; then
        fail_run room "writes are still refused: there is not enough free volume space to defragment $full. No data was lost. Raise storageSize. See docs/troubleshooting.md, 'The database is full'."
    fi
    full=$(databases_near_quota)
    if [ -n "$full" ]; then
        fail_run full "writes are still refused: live data, not history, fills the quota ($full). No data was lost. Delete keys or raise quotaBackendBytes. See docs/troubleshooting.md, 'The database is full'."
    fi
    query_etcd 10 "$VOTER" alarm disarm >/dev/null || fail_run alarm "cannot disarm alarm NOSPACE: $CTL_ERROR"
    add_to_summary 'alarm NOSPACE was disarmed, and writes are accepted again'
}

# add_to_summary TEXT: appends to the final message.
add_to_summary() {
    if [ -n "$DONE" ]; then DONE="$DONE; $1"; else DONE=$1; fi
}

# write_summary TEXT: logs the final message and writes it as the termination message.
write_summary() {
    log "$1"
    printf '%s\n' "$1" >"$TERMINATION_LOG" || true
}

# fail_run CAUSE TEXT: ends the run with a Warning event. CAUSE is one word.
fail_run() {
    write_summary "$1: $2"
    event_emit_result Warning DefragmentationFailed "$1: $2"
    exit 1
}

main "$@"
