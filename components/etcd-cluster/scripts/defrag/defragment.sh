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
for library in lib/env lib/file lib/kube job/event lib/etcd lib/membership job/query job/result defrag/databases; do
    # shellcheck source=/dev/null
    . "$SCRIPTS_DIR/$library.sh"
done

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
    if ! look; then
        finish "nothing was defragmented: $WHY. The next run looks again"
        return
    fi
    if has_alarm NOSPACE; then forget_history; fi
    while find_candidate; do
        if [ "$ROLE" = leader ] && [ "$STS_REPLICAS" -gt 1 ]; then hand_over; else defragment; fi
        await_well
    done
    if has_alarm NOSPACE; then take_alarm_back; fi
    finish "${DONE:-no database is worth it}"
}

# forget_history: all revisions but the newest, where history is forgotten after a while anyway.
forget_history() {
    if [ "$COMPACTION" = off ]; then return 0; fi
    read_revision || fail compaction "$VOTER does not tell its revision: $CTL_ERROR. Nothing was changed"
    log "alarm NOSPACE: forgetting everything before revision $REVISION"
    if ! ask "$LONGEST" "$VOTER" compact --physical "$REVISION" >/dev/null; then
        case $CTL_ERROR in
            *'has been compacted'*) ;;
            *) fail compaction "history was not forgotten: $CTL_ERROR. Nothing else was changed" ;;
        esac
        return 0
    fi
    # How much of a database is in use is known only a while after that.
    FULL=" $(ordinals "$STS_REPLICAS" | tr '\n' ' ')"
    await_well
}

# hand_over: another member leads from now on. All followers went first, so that its own database is not worth it any more.
hand_over() {
    local id
    CTL_ERROR=''
    id=$(members_of_this_set | awk -v leader="$CANDIDATE" '$1 != leader { id = $2 } END { print id }')
    if [ "$HANDED" -ge 3 ] || ! ask 10 "$(client_url_of "$CANDIDATE")" move-leader "$id" >/dev/null; then
        fail leader "$SET_NAME-$CANDIDATE goes on leading, so its database stays as it is: ${CTL_ERROR:-it was handed leadership again and again}"
    fi
    HANDED=$((HANDED + 1))
    log "$SET_NAME-$CANDIDATE has handed leadership over"
}

# defragment: the database of CANDIDATE.
defragment() {
    log "defragmenting $SET_NAME-$CANDIDATE: $((TOTAL / 1000000)) MB, of which $((USED / 1000000)) MB are in use"
    if ! ask "$LONGEST" "$(client_url_of "$CANDIDATE")" defrag >/dev/null; then
        fail defragment "$SET_NAME-$CANDIDATE was not defragmented: $CTL_ERROR. Its data is what it was, and no other member was touched after it"
    fi
    has_done "$SET_NAME-$CANDIDATE had $((TOTAL / 1000000)) MB for $((USED / 1000000)) MB"
    FULL=$(printf '%s' "$FULL" | sed "s/ $CANDIDATE / /")
    SINCE=$(now)
}

# await_well: until one more member can pause, and the one before has had its time.
await_well() {
    local began
    began=$(now)
    until look && { [ -z "$SINCE" ] || is_over "$SINCE" "$PAUSE"; }; do
        if is_over "$began" "$PATIENCE"; then
            fail unwell "$WHY, for $PATIENCE s. No other member was touched; the next run looks again"
        fi
        sleep 1
    done
}

# take_alarm_back: when every database has room again. Otherwise it is data that fills it, and only a person can tell what may go.
take_alarm_back() {
    local full
    full=$(lacks_room)
    if [ -n "$full" ]; then
        fail room "writes are refused, and that stays so: there is no room beside the database of $full to write it anew without its history. Nothing is lost. Enlarge the volumes (storageSize); see docs/operations.md, 'The database is full'"
    fi
    full=$(near_quota)
    if [ -n "$full" ]; then
        fail full "writes are refused, and that stays so: $full of the quota are in use by data, not by history. Nothing is lost. Delete keys, or raise quotaBackendBytes; see docs/operations.md, 'The database is full'"
    fi
    ask 10 "$VOTER" alarm disarm >/dev/null || fail alarm "alarm NOSPACE was not taken back: $CTL_ERROR"
    has_done 'alarm NOSPACE was taken back, and writes go on'
}

# has_done TEXT: for what is said in the end.
has_done() {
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
    tell_run Warning DefragmentationFailed "$1: $2"
    exit 1
}

main "$@"
