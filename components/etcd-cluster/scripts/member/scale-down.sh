#!/bin/sh
# Scale-down: removes the surplus members, whose ordinals are at or above the StatefulSet's spec.replicas, from the member list.
#
#   scale_down_leave       in the preStop hook of a surplus pod; removes its own member, and others that miss their turn
#   scale_down_reconcile   in the reconcile loop of every desired member, the leader first; removes members that have not left
#
# A surplus pod is killed when its grace period ends, and a voter that has stopped still counts toward the quorum. So no member waits
# long for another. Both paths remove silent members first, then the highest ordinal, and membership_remove guards the quorum.
# The preStop hook's timers count from HOOK_BEGAN.
#
# Sets: LEAVER LEAVER_ID LEAVER_STATE

# scale_down_choose_next COUNT: picks the next member to remove among the ordinals from COUNT up, and sets LEAVER, LEAVER_ID and
# LEAVER_STATE (silent or serves). Silent members go first, because they only raise the quorum; then the highest ordinal. Fails if
# there is none.
scale_down_choose_next() {
    local i id
    membership_own_members | awk -v count="$1" '$1 >= count' >"$SCRATCH_DIR/members.$$"
    if [ ! -s "$SCRATCH_DIR/members.$$" ]; then return 1; fi
    {
        while read -r i id; do
            if membership_voter_serves "$(membership_by_id "$id")"; then echo "serves $i $id"; else echo "silent $i $id"; fi &
        done
        wait
    } <"$SCRATCH_DIR/members.$$" | sort -k 1,1r -k 2,2rn >"$SCRATCH_DIR/leavers.$$"
    read -r LEAVER_STATE LEAVER LEAVER_ID <"$SCRATCH_DIR/leavers.$$"
}

# scale_down_should_leave: whether this member must leave the cluster. It retries for a while if that is unclear, because a surplus voter
# that just stops may cost the cluster its quorum.
scale_down_should_leave() {
    local why
    while :; do
        if ! kube_read_statefulset; then
            why=$KUBE_ERROR
            # The StatefulSet was deleted before its pods.
            if text_contains '(NotFound)' "$why"; then break; fi
        elif ! scale_down_is_surplus; then
            log "stopping as a restart (replicas $STS_REPLICAS)"
            return 1
        elif scale_down_is_own_statefulset; then
            return 0
        else
            why='the StatefulSet is not the one that started this pod'
        fi
        if clock_elapsed "$HOOK_BEGAN" "$API_RETRY_SECONDS" || scale_down_is_removed; then break; fi
        sleep 1
    done
    log "stopping as a restart, not leaving: $why"
    return 1
}

# scale_down_is_surplus: whether the StatefulSet was scaled down below this ordinal.
scale_down_is_surplus() {
    [ "$STS_LIVE" = yes ] && [ "$STS_REPLICAS" -gt 0 ] && [ "$ORDINAL" -ge "$STS_REPLICAS" ]
}

# scale_down_is_own_statefulset: whether the StatefulSet just read is the one that owns this pod.
scale_down_is_own_statefulset() {
    [ "$STS_UID" = "$(file_read "$STATE_DIR/statefulset-uid")" ]
}

# scale_down_is_removed: whether the other members' list lacks this member.
scale_down_is_removed() {
    local id
    id=$(file_read "$DATA_ROOT/member-id")
    scale_down_ask_cluster && [ -z "$(membership_by_id "${id:-none}")" ]
}

# scale_down_ask_cluster: calls etcd_ask_others for all ordinals that may serve, and accepts only this data's cluster.
scale_down_ask_cluster() {
    etcd_ask_others "$(scale_down_max_pods)" "$(file_read "$DATA_ROOT/cluster-id")" --ignore-corruption
}

# scale_down_max_pods: prints how many ordinals may serve, as far as is known.
scale_down_max_pods() {
    local count=$((ORDINAL + 1))
    if [ "${STS_PODS:-$count}" -gt "$count" ]; then count=$STS_PODS; fi
    if [ "${STS_REPLICAS:-$count}" -gt "$count" ]; then count=$STS_REPLICAS; fi
    echo "$count"
}

# scale_down_leave: loops until this member is removed, the ordinal is desired again, or time runs out. The member list decides whether a
# removal worked, because a call that timed out may still have been committed.
scale_down_leave() {
    local id mine
    id=$(file_read "$DATA_ROOT/member-id")
    while scale_down_has_time_left; do
        if ! scale_down_ask_cluster; then
            log_reason unready-cannot-leave "cannot leave the cluster yet: $CTL_ERROR"
            # etcd exits once it is removed, and there may be no other member left to confirm the removal.
            if [ "$(file_read "$STATE_DIR/phase")" = waiting ]; then return 0; fi
        else
            mine=$(membership_by_id "${id:-none}")
            if [ -z "$mine" ]; then
                log 'left the cluster'
                return 0
            fi
            # The replicas are read as late as possible, because a removal is irreversible. The StatefulSet's UID no longer matters.
            if kube_read_statefulset && ! scale_down_is_surplus; then
                scale_down_cancel
                return 0
            fi
            scale_down_take_turn "$id"
        fi
        sleep 1
    done
    log 'not removed in time; another member will remove it'
}

# scale_down_has_time_left: whether the preStop hook has time for another attempt to leave.
scale_down_has_time_left() {
    ! clock_elapsed "$HOOK_BEGAN" $((PRE_STOP_SECONDS - LAST_ATTEMPT_SECONDS))
}

# scale_down_take_turn OWN_ID: removes the next surplus member, unless another serving member still has time to remove itself.
scale_down_take_turn() {
    scale_down_choose_next "$STS_REPLICAS" || return 0
    if [ "$LEAVER_ID" = "$1" ]; then
        leadership_transfer
        # Reread the list after the leadership transfer.
        etcd_read_members "$VOTER" || return 0
    elif [ "$LEAVER_STATE" = serves ] && ! clock_elapsed "$HOOK_BEGAN" "$LEAVE_TURN_SECONDS"; then
        return 0
    fi
    if ! membership_remove "$VOTER" "$LEAVER_ID"; then
        log_reason unready-cannot-leave "cannot leave the cluster yet: $CTL_ERROR. Bring back the remaining members that are down, or scale up again."
    fi
}

# scale_down_cancel: turns the stop into a restart, because the ordinal is desired again and its member has not been removed yet.
scale_down_cancel() {
    rm -f "$STATE_DIR/leaving"
    log "not leaving after all: the StatefulSet asks for $STS_REPLICAS replicas; stopping as a restart"
    leadership_transfer
}

# scale_down_cancel_if_overdue: clears the `leaving` flag if the pod has long outlasted its grace period and its ordinal is desired.
scale_down_cancel_if_overdue() {
    local since
    since=$(file_read "$STATE_DIR/leaving")
    if ! clock_elapsed "$since" "$LEAVING_OVERDUE_SECONDS" || ! kube_read_statefulset; then return 0; fi
    if [ "$STS_LIVE" = yes ] && [ "$ORDINAL" -lt "$STS_REPLICAS" ]; then
        log "this pod was leaving but was never stopped, and is needed (replicas $STS_REPLICAS): starting again"
        rm -f "$STATE_DIR/leaving"
    fi
}

# scale_down_reconcile: removes at most one member, if this round read the StatefulSet. Fails while there are surplus members.
scale_down_reconcile() {
    if [ "$STS_SEEN" = yes ]; then scale_down_remove_surplus; fi
    [ ! -e "$STATE_DIR/surplus" ]
}

# scale_down_remove_surplus: removes the next surplus member if it has had time to leave. The file `surplus` records since when
# the list has had surplus members, and which one was next at the previous poll.
scale_down_remove_surplus() {
    local since='' state='' id=''
    kube_remember_statefulset
    if [ "$STS_LIVE" != yes ] || [ "$STS_SETTLED" != yes ] || [ "$ORDINAL" -ge "$STS_REPLICAS" ]; then
        rm -f "$STATE_DIR/surplus" "$STATE_DIR/no-surplus"
        return 0
    fi
    if scale_down_recently_had_no_surplus; then return 0; fi
    etcd_read_members "$LOCAL_CLIENT_URL" || return 0
    if ! scale_down_choose_next "$STS_REPLICAS"; then
        rm -f "$STATE_DIR/surplus"
        file_write "$STATE_DIR/no-surplus" "$(clock_now) $STS_REPLICAS"
        return 0
    fi
    rm -f "$STATE_DIR/no-surplus"
    if [ -e "$STATE_DIR/surplus" ]; then read -r since state id <"$STATE_DIR/surplus"; fi
    if ! clock_is_valid "$since"; then since=$(clock_now); fi
    file_write "$STATE_DIR/surplus" "$since $LEAVER_STATE $LEAVER_ID"
    if ! scale_down_grace_is_over "$since" "$state $id"; then return 0; fi
    # The StatefulSet may have been scaled up again in the meantime.
    if ! kube_read_statefulset || [ "$STS_LIVE" != yes ] || [ "$LEAVER" -lt "$STS_REPLICAS" ]; then return 0; fi
    log "member $LEAVER_ID of $SET_NAME-$LEAVER is surplus (replicas: $STS_REPLICAS) and has not left"
    membership_remove "$LOCAL_CLIENT_URL" "$LEAVER_ID" || log "not removed: $CTL_ERROR"
}

# scale_down_recently_had_no_surplus: whether a recent check found no surplus member at this replica count. Members rarely become
# surplus unless the replica count changes.
scale_down_recently_had_no_surplus() {
    local at='' replicas=''
    if [ -e "$STATE_DIR/no-surplus" ]; then read -r at replicas <"$STATE_DIR/no-surplus"; fi
    [ "$replicas" = "$STS_REPLICAS" ] && clock_is_recent "$at" "$NO_SURPLUS_SECONDS"
}

# scale_down_grace_is_over SINCE PREVIOUS: whether to stop waiting for the next member, whose state at the last poll was PREVIOUS. A
# member counts as silent only after two polls.
scale_down_grace_is_over() {
    local grace=0
    if [ "$IS_LEADER" != 1 ]; then grace=$FOLLOWER_DELAY_SECONDS; fi
    if [ "$LEAVER_STATE" = silent ]; then
        [ "$2" = "silent $LEAVER_ID" ] && clock_elapsed "$1" "$grace"
    else
        clock_elapsed "$1" $((grace + SURPLUS_GRACE_SECONDS))
    fi
}
