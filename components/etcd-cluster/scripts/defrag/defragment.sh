#!/bin/sh
# Gives back to the volumes what etcd's databases do not use any more, one member at a time, and ends. Runs as a CronJob. A member answers
# nobody while it is defragmented, but goes on voting. So:
#
#   no database is worth it             done
#   anything is not well, or at work    nothing is touched; the next run looks again
#   a follower is worth it              goes first; the next one only when it has caught up
#   the leader is worth it              goes last, after it has handed leadership over
#   alarm NOSPACE                       history is forgotten first; the alarm is taken back when there is room again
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
. "$SCRIPTS_DIR/lib/etcd.sh"
. "$SCRIPTS_DIR/lib/membership.sh"
. "$SCRIPTS_DIR/job/event.sh"
. "$SCRIPTS_DIR/job/query.sh"
. "$SCRIPTS_DIR/defrag/databases.sh"

LONGEST=${LONGEST:-600}                   # seconds that one database may take; live.sh is as patient
PAUSE=${PAUSE:-30}                        # seconds between two members
PATIENCE=${PATIENCE:-300}                 # for a member to catch up
VERDICT=${VERDICT:-/dev/termination-log}  # what it says last is shown by `kubectl describe`
COMPACTION=${COMPACTION:-}                # `off` where somebody else decides what history is needed for

# main: step by step, until no database is worth it.
main() {
    trap 'exit 143' TERM INT
    mkdir -p "$STATE_DIR"
    HANDED=0 SINCE='' DONE='' FULL=''
    if ! databases_read; then
        finish "nothing was defragmented: $WHY. The next run looks again"
        return
    fi
    if databases_has_alarm NOSPACE; then compact_history; fi
    while databases_next_candidate; do
        if [ "$ROLE" = leader ] && [ "$STS_REPLICAS" -gt 1 ]; then transfer_leadership; else defragment; fi
        await_healthy
    done
    if databases_has_alarm NOSPACE; then disarm_alarm; fi
    finish "${DONE:-no database is worth it}"
}

# compact_history: all revisions but the newest, where history is forgotten after a while anyway.
compact_history() {
    if [ "$COMPACTION" = off ]; then return 0; fi
    databases_read_revision || fail compaction "$VOTER does not tell its revision: $CTL_ERROR. Nothing was changed"
    log "alarm NOSPACE: forgetting everything before revision $REVISION"
    if ! query_etcd "$LONGEST" "$VOTER" compact --physical "$REVISION" >/dev/null; then
        case $CTL_ERROR in
            *'has been compacted'*) ;;
            *) fail compaction "history was not forgotten: $CTL_ERROR. Nothing else was changed" ;;
        esac
        return 0
    fi
    # How much of a database is in use is known only a while after that.
    FULL=" $(pod_ordinals "$STS_REPLICAS" | tr '\n' ' ')"
    await_healthy
}

# transfer_leadership: another member leads from now on. All followers went first, so that its own database is not worth it any more.
transfer_leadership() {
    local id
    CTL_ERROR=''
    id=$(membership_own_members | awk -v leader="$CANDIDATE" '$1 != leader { id = $2 } END { print id }')
    if [ "$HANDED" -ge 3 ] || ! query_etcd 10 "$(pod_client_url "$CANDIDATE")" move-leader "$id" >/dev/null; then
        fail leader "$SET_NAME-$CANDIDATE goes on leading, so its database stays as it is: ${CTL_ERROR:-it was handed leadership again and again}"
    fi
    HANDED=$((HANDED + 1))
    log "$SET_NAME-$CANDIDATE has handed leadership over"
}

# defragment: the database of CANDIDATE.
defragment() {
    log "defragmenting $SET_NAME-$CANDIDATE: $((TOTAL / 1000000)) MB, of which $((USED / 1000000)) MB are in use"
    if ! query_etcd "$LONGEST" "$(pod_client_url "$CANDIDATE")" defrag >/dev/null; then
        fail defragment "$SET_NAME-$CANDIDATE was not defragmented: $CTL_ERROR. Its data is what it was, and no other member was touched after it"
    fi
    add_to_summary "$SET_NAME-$CANDIDATE had $((TOTAL / 1000000)) MB for $((USED / 1000000)) MB"
    FULL=$(printf '%s' "$FULL" | sed "s/ $CANDIDATE / /")
    SINCE=$(clock_now)
}

# await_healthy: until one more member can pause, and the one before has had its time.
await_healthy() {
    local began
    began=$(clock_now)
    until databases_read && { [ -z "$SINCE" ] || clock_elapsed "$SINCE" "$PAUSE"; }; do
        if clock_elapsed "$began" "$PATIENCE"; then
            fail unwell "$WHY, for $PATIENCE s. No other member was touched; the next run looks again"
        fi
        sleep 1
    done
}

# disarm_alarm: when every database has room again. Otherwise it is data that fills it, and only a person can tell what may go.
disarm_alarm() {
    local full
    full=$(databases_without_free_space)
    if [ -n "$full" ]; then
        fail room "writes are refused, and that stays so: there is no room beside the database of $full to write it anew without its history. Nothing is lost. Enlarge the volumes (storageSize); see docs/troubleshooting.md, 'The database is full'"
    fi
    full=$(databases_near_quota)
    if [ -n "$full" ]; then
        fail full "writes are refused, and that stays so: $full of the quota are in use by data, not by history. Nothing is lost. Delete keys, or raise quotaBackendBytes; see docs/troubleshooting.md, 'The database is full'"
    fi
    query_etcd 10 "$VOTER" alarm disarm >/dev/null || fail alarm "alarm NOSPACE was not taken back: $CTL_ERROR"
    add_to_summary 'alarm NOSPACE was taken back, and writes go on'
}

# add_to_summary TEXT: for what is said in the end.
add_to_summary() {
    if [ -n "$DONE" ]; then DONE="$DONE; $1"; else DONE=$1; fi
}

# finish TEXT: all is done that can be.
finish() {
    log "$1"
    printf '%s\n' "$1" >"$VERDICT" || true
}

# fail CAUSE TEXT: ends the run. CAUSE is one word; the text says what happened, what is safe and what to do.
fail() {
    finish "$1: $2"
    event_emit_result Warning DefragmentationFailed "$1: $2"
    exit 1
}

main "$@"
