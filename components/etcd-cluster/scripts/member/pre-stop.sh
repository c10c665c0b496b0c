#!/bin/sh
# The preStop hook. On a restart it transfers leadership; on a scale-down it also removes the member. The StatefulSet's
# spec.replicas, read from the API server, decides which applies. If that stays unclear, the stop is a restart.
#
# A deleted pod is killed when its grace period ends, so departing members cannot wait long for each other. Silent members go
# first, then the highest ordinal, and a member that misses its turn is removed by the others. The hook ends after LIMIT seconds
# at the latest, which leaves etcd 30 s of the 180 s grace period.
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
# Kubernetes does not show a hook's output, so it goes to the container log.
CONSOLE=${CONSOLE:-/proc/1/fd/2}
if (: >>"$CONSOLE") 2>/dev/null; then exec 2>>"$CONSOLE"; fi

LIMIT=${LIMIT:-145}       # seconds for the whole hook
TURN=${TURN:-20}          # seconds in which other departing members may remove themselves
DOUBT=${DOUBT:-60}        # seconds to retry the API server; meanwhile the leader may reach it and remove this member
BEGIN=$(clock_now)

# has_time_left: whether there is time for another step, whose last call may take 15 s.
has_time_left() {
    ! clock_elapsed "$BEGIN" $((LIMIT - 15))
}

# is_surplus: whether the StatefulSet was scaled down below this ordinal.
is_surplus() {
    [ "$STS_LIVE" = yes ] && [ "$STS_REPLICAS" -gt 0 ] && [ "$ORDINAL" -ge "$STS_REPLICAS" ]
}

# is_ours: whether the StatefulSet just read is the one that owns this pod.
is_ours() {
    [ "$STS_UID" = "$(file_read "$STATE_DIR/statefulset-uid")" ]
}

# should_leave: whether this member must leave the cluster. It retries for a while if that is unclear, because a surplus voter
# that just stops may cost the cluster its quorum.
should_leave() {
    local why
    while :; do
        if ! kube_read_statefulset; then
            why=$KUBE_ERROR
            # The StatefulSet was deleted before its pods.
            if text_contains '(NotFound)' "$why"; then break; fi
        elif ! is_surplus; then
            log "stopping as a restart (replicas $STS_REPLICAS)"
            return 1
        elif is_ours; then
            return 0
        else
            why='the StatefulSet is not the one that started this pod'
        fi
        if clock_elapsed "$BEGIN" "$DOUBT" || is_removed; then break; fi
        sleep 1
    done
    log "stopping as a restart, not leaving: $why"
    return 1
}

# is_removed: whether the other members' list lacks this member.
is_removed() {
    local id
    id=$(file_read "$DATA_ROOT/member-id")
    ask_cluster && [ -z "$(membership_by_id "${id:-none}")" ]
}

# ask_cluster: calls etcd_ask_others for all ordinals that may serve, and accepts only this data's cluster.
ask_cluster() {
    etcd_ask_others "$(max_pods)" "$(file_read "$DATA_ROOT/cluster-id")" --ignore-corruption
}

# max_pods: prints how many ordinals may serve, as far as is known.
max_pods() {
    local count=$((ORDINAL + 1))
    if [ "${STS_PODS:-0}" -gt "$count" ]; then count=$STS_PODS; fi
    if [ "${STS_REPLICAS:-0}" -gt "$count" ]; then count=$STS_REPLICAS; fi
    echo "$count"
}

# transfer_leadership: if this member is the leader, moves leadership to a serving voter before clients are disconnected.
transfer_leadership() {
    local began line id i serving
    began=$(clock_now)
    if ! etcd_read_metrics || [ "$IS_LEADER" != 1 ]; then return 0; fi
    etcd_read_members "$LOCAL_CLIENT_URL" || return 0
    # Lowest ordinal first: it is the last one to be scaled away.
    membership_own_members | sort -n >"$SCRATCH_DIR/members.$$"
    # shellcheck disable=SC2046 # one word per ordinal
    serving=$(etcd_serving --ignore-corruption $(membership_ordinals "$LIST"))
    while read -r i id && ! clock_elapsed "$began" 20; do
        line=$(membership_by_id "$id")
        if [ "$id" = "$SERVER_ID" ] || ! membership_is_started "$line" || membership_is_learner "$line"; then continue; fi
        if ! text_has_line "$i" "$serving"; then continue; fi
        if etcd_ctl "$LOCAL_CLIENT_URL" move-leader "$id" >/dev/null; then
            log "transferred leadership to $SET_NAME-$i"
            return 0
        fi
        log "cannot transfer leadership to $SET_NAME-$i: $CTL_ERROR"
    done <"$SCRATCH_DIR/members.$$"
}

# leave: loops until this member is removed, the ordinal is desired again, or time runs out. The member list decides whether a
# removal worked, because a call that timed out may still have been committed.
leave() {
    local id mine
    id=$(file_read "$DATA_ROOT/member-id")
    while has_time_left; do
        if ! ask_cluster; then
            log_reason unready-cannot-leave "cannot leave the cluster yet: $CTL_ERROR"
            # etcd exits once it is removed, and there may be no other member left to confirm the removal.
            if [ "$(file_read "$STATE_DIR/phase")" = waiting ]; then return 0; fi
        else
            mine=$(membership_by_id "${id:-none}")
            if [ -z "$mine" ]; then
                log 'left the cluster'
                return 0
            fi
            # Checked as late as possible, because a removal is irreversible. A recreated StatefulSet is no reason to stay.
            if kube_read_statefulset && ! is_surplus; then
                cancel_leaving
                return 0
            fi
            remove_next "$id"
        fi
        sleep 1
    done
    log 'not removed in time; another member will remove it'
}

# remove_next ID: removes the member whose turn it is. ID is this pod's own member.
remove_next() {
    membership_next_to_leave "$STS_REPLICAS" || return 0
    if [ "$LEAVER_ID" = "$1" ]; then
        transfer_leadership
        # Reread the list after the leadership transfer.
        etcd_read_members "$VOTER" || return 0
    elif [ "$LEAVER_STATE" = serves ] && ! clock_elapsed "$BEGIN" "$TURN"; then
        return 0
    fi
    if ! membership_remove "$VOTER" "$LEAVER_ID"; then
        log_reason unready-cannot-leave "cannot leave the cluster yet: $CTL_ERROR. Bring back the remaining members that are down, or scale up again."
    fi
}

# cancel_leaving: the ordinal is desired again, and its member has not been removed yet.
cancel_leaving() {
    rm -f "$STATE_DIR/leaving"
    log "not leaving after all: the StatefulSet asks for $STS_REPLICAS replicas; stopping as a restart"
    transfer_leadership
}

# stop_member: restarts or leaves. The `leaving` flag is written first, so that nothing adds the member again after its removal.
stop_member() {
    if ! should_leave; then
        transfer_leadership
        return
    fi
    file_write "$STATE_DIR/leaving" "$(clock_now)"
    log_reason leaving "leaving the cluster: the StatefulSet asks for $STS_REPLICAS replicas"
    leave
}

# kill_at_deadline PID: stops that process after LIMIT seconds.
kill_at_deadline() {
    until clock_elapsed "$BEGIN" "$LIMIT"; do sleep 1; done
    kill "$1"
}

# main: runs stop_member with a deadline. Output is redirected, because the hook's caller waits until every process closes it.
main() {
    local worker watcher result=0
    stop_member >/dev/null &
    worker=$!
    kill_at_deadline "$worker" >/dev/null 2>&1 &
    watcher=$!
    wait "$worker" || result=$?
    if [ "$result" != 0 ]; then log "the preStop hook exited with status $result; stopping etcd"; fi
    kill "$watcher" 2>/dev/null || true
}

main "$@"
