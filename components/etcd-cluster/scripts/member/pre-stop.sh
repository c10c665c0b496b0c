#!/bin/sh
# Runs before TERM whenever the pod is stopped: for a restart it hands leadership over, for a scale-down it also takes
# the member out of the cluster. Which of the two is decided by the StatefulSet's spec.replicas, asked of the API server;
# any doubt that lasts means restart.
#
# A pod that is deleted dies at the end of its grace period, whatever it wants. So those that leave do not wait for each other: who
# does not serve goes first, then the highest ordinal, and whose turn does not come by itself is taken out by the others. All of it
# ends LIMIT seconds after its begin, however silent others are, so that etcd has 30 of the 180 of the grace period.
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
# What a hook prints is shown nowhere; the container's own log is.
CONSOLE=${CONSOLE:-/proc/1/fd/2}
if (: >>"$CONSOLE") 2>/dev/null; then exec 2>>"$CONSOLE"; fi

LIMIT=${LIMIT:-145}       # all of it
TURN=${TURN:-20}          # how long others that leave get to do so by themselves, from the begin
DOUBT=${DOUBT:-60}        # how long an API server that does not answer is asked, while the leader, which it may answer, takes this member out
BEGIN=$(clock_now)

# has_time_left: whether there is time for another step; its last call may take as long as that.
has_time_left() {
    ! clock_elapsed "$BEGIN" $((LIMIT - 15))
}

# is_surplus: whether the StatefulSet just read wants fewer members than that this one could be one of them.
is_surplus() {
    [ "$STS_LIVE" = yes ] && [ "$STS_REPLICAS" -gt 0 ] && [ "$ORDINAL" -ge "$STS_REPLICAS" ]
}

# is_ours: whether the StatefulSet just read is the one that this pod belongs to.
is_ours() {
    [ "$STS_UID" = "$(file_read "$STATE_DIR/statefulset-uid")" ]
}

# should_leave: whether this pod is to leave for good. Where that cannot be told for the moment it is asked again for a while: who stops as a
# voter that nobody wants may take the quorum with it.
should_leave() {
    local why
    while :; do
        if ! kube_read_statefulset; then
            why=$KUBE_ERROR
            # It went before its pods.
            case $why in
                *'(NotFound)'*) break ;;
            esac
        elif ! is_surplus; then
            log "stopping as a restart (replicas $STS_REPLICAS)"
            return 1
        elif is_ours; then
            return 0
        else
            why='the StatefulSet is not the one that this pod was started by'
        fi
        if clock_elapsed "$BEGIN" "$DOUBT" || is_removed; then break; fi
        sleep 1
    done
    log "stopping as a restart, not leaving: $why"
    return 1
}

# is_removed: whether the others' list no longer has this member.
is_removed() {
    local id
    id=$(file_read "$DATA_ROOT/member-id")
    ask_cluster && [ -z "$(membership_by_id "${id:-none}")" ]
}

# ask_cluster: etcd_ask_others of all that may serve, and are of the cluster that the data here is of.
ask_cluster() {
    etcd_ask_others "$(max_pods)" "$(file_read "$DATA_ROOT/cluster-id")" --ignore-corruption
}

# max_pods: how many ordinals may serve, as far as it is known.
max_pods() {
    local most=$((ORDINAL + 1))
    if [ "${STS_PODS:-0}" -gt "$most" ]; then most=$STS_PODS; fi
    if [ "${STS_REPLICAS:-0}" -gt "$most" ]; then most=$STS_REPLICAS; fi
    echo "$most"
}

# transfer_leadership: if this member leads, another started voter that is ready takes over before the clients are cut off.
transfer_leadership() {
    local began line id i serving
    began=$(clock_now)
    if ! etcd_read_metrics || [ "$IS_LEADER" != 1 ]; then return 0; fi
    etcd_read_members "$LOCAL_CLIENT_URL" || return 0
    # Lowest ordinal first: it is the last one to be scaled away.
    membership_own_members | sort -n >"$STATE_DIR/members.$$"
    # shellcheck disable=SC2046 # one word an ordinal
    serving=" $(etcd_serving --ignore-corruption $(cut -d ' ' -f 1 "$STATE_DIR/members.$$") | tr '\n' ' ')"
    while read -r i id && ! clock_elapsed "$began" 20; do
        line=$(membership_by_id "$id")
        if [ "$id" = "$SERVER_ID" ] || [ "$(membership_field 2 "$line")" != started ] || membership_is_learner "$line"; then continue; fi
        case $serving in
            *" $i "*) ;;
            *) continue ;;
        esac
        if etcd_ctl "$LOCAL_CLIENT_URL" move-leader "$id" >/dev/null; then
            log "handed leadership to $SET_NAME-$i"
            return 0
        fi
        log "leadership not handed to $SET_NAME-$i: $CTL_ERROR"
    done <"$STATE_DIR/members.$$"
}

# leave: step by step, until this pod's member is out of the list, wanted again, or the time is over. The list decides whether a
# removal worked, for one that timed out may be committed.
leave() {
    local id mine
    id=$(file_read "$DATA_ROOT/member-id")
    while has_time_left; do
        if ! ask_cluster; then
            log_status "leaving the cluster, but not yet: $CTL_ERROR"
            # Out of the list etcd ends, and may be the only one that could have told.
            if [ "$(file_read "$STATE_DIR/phase")" = waiting ]; then return 0; fi
        else
            mine=$(membership_by_id "${id:-none}")
            if [ -z "$mine" ]; then
                log 'left the cluster'
                return 0
            fi
            # Asked as late as can be: what is out cannot be taken back. That its StatefulSet was made anew meanwhile is no reason to stay.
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

# remove_next ID: one step: removes from LIST whose turn it is, for ID is this pod's own member.
remove_next() {
    membership_next_to_leave "$STS_REPLICAS" || return 0
    if [ "$LEAVER_ID" = "$1" ]; then
        transfer_leadership
        # Another list, since leadership was handed over.
        etcd_read_members "$VOTER" || return 0
    elif [ "$LEAVER_STATE" = serves ] && ! clock_elapsed "$BEGIN" "$TURN"; then
        return 0
    fi
    if ! membership_remove "$VOTER" "$LEAVER_ID"; then
        log_status "leaving the cluster, but not yet: $CTL_ERROR. Bring back the members that stay and do not serve, or scale up again."
    fi
}

# cancel_leaving: the StatefulSet wants this ordinal again, before its member was removed.
cancel_leaving() {
    rm -f "$STATE_DIR/leaving"
    log "not leaving after all: the StatefulSet asks for $STS_REPLICAS replicas; stopping as a restart"
    transfer_leadership
}

# stop_member: first the flag, so that nothing adds the member again once it is out.
stop_member() {
    if ! should_leave; then
        transfer_leadership
        return
    fi
    file_write "$STATE_DIR/leaving" "$(clock_now)"
    log_status "leaving the cluster: the StatefulSet asks for $STS_REPLICAS replicas"
    leave
}

# kill_at_deadline PID: ends that process when the time is over.
kill_at_deadline() {
    until clock_elapsed "$BEGIN" "$LIMIT"; do sleep 1; done
    kill "$1"
}

# main: all of it, in time. Whoever runs the hook waits until nobody holds its output any more.
main() {
    local worker watcher result=0
    stop_member >/dev/null &
    worker=$!
    kill_at_deadline "$worker" >/dev/null 2>&1 &
    watcher=$!
    wait "$worker" || result=$?
    if [ "$result" != 0 ]; then log "the hook ended with status $result; etcd is stopped"; fi
    kill "$watcher" 2>/dev/null || true
}

main "$@"
