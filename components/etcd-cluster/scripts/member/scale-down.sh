#!/bin/sh
# Removes surplus members (ordinals at or above the StatefulSet's replicas) that do not leave by themselves. Every desired member
# does this, the leader first.
#
# Once the StatefulSet controller has settled, a surplus pod is being deleted and will stop regardless. If it stops as a voter it
# still counts toward the quorum, so its grace period is short, whether or not it is serving.
#
# Sets: no globals

# surplus_reconcile: one step, if this round read the StatefulSet. Fails while the member list has surplus members.
surplus_reconcile() {
    if [ "$STS_SEEN" = yes ]; then surplus_remove_next; fi
    [ ! -e "$STATE_DIR/surplus" ]
}

# surplus_remove_next: removes the next surplus member if it has had time to leave. The file `surplus` records since when there
# have been any, and which one was next at the previous poll.
surplus_remove_next() {
    local since='' state='' id=''
    kube_remember_statefulset
    if [ "$STS_LIVE" != yes ] || [ "$STS_SETTLED" != yes ] || [ "$ORDINAL" -ge "$STS_REPLICAS" ]; then
        rm -f "$STATE_DIR/surplus" "$STATE_DIR/no-surplus"
        return 0
    fi
    if surplus_recently_absent; then return 0; fi
    etcd_read_members "$LOCAL_CLIENT_URL" || return 0
    if ! membership_next_to_leave "$STS_REPLICAS"; then
        rm -f "$STATE_DIR/surplus"
        file_write "$STATE_DIR/no-surplus" "$(clock_now) $STS_REPLICAS"
        return 0
    fi
    rm -f "$STATE_DIR/no-surplus"
    if [ -e "$STATE_DIR/surplus" ]; then read -r since state id <"$STATE_DIR/surplus"; fi
    if ! clock_is_valid "$since"; then since=$(clock_now); fi
    file_write "$STATE_DIR/surplus" "$since $LEAVER_STATE $LEAVER_ID"
    if ! surplus_grace_is_over "$since" "$state $id"; then return 0; fi
    # The StatefulSet may have been scaled up again in the meantime.
    if ! kube_read_statefulset || [ "$STS_LIVE" != yes ] || [ "$LEAVER" -lt "$STS_REPLICAS" ]; then return 0; fi
    log "member $LEAVER_ID of $SET_NAME-$LEAVER is surplus (replicas: $STS_REPLICAS) and has not left"
    membership_remove "$LOCAL_CLIENT_URL" "$LEAVER_ID" || log "not removed: $CTL_ERROR"
}

# surplus_recently_absent: whether a check in the last minute found no surplus member at this replica count. Reading the member
# list costs a login (0.1 s of CPU), and members rarely become surplus unless the replica count changes.
surplus_recently_absent() {
    local at='' replicas=''
    if [ -e "$STATE_DIR/no-surplus" ]; then read -r at replicas <"$STATE_DIR/no-surplus"; fi
    [ "$replicas" = "$STS_REPLICAS" ] && clock_is_recent "$at" 60
}

# surplus_grace_is_over SINCE PREVIOUS: whether to stop waiting for the next member, whose state at the last poll was PREVIOUS. A
# member counts as silent only after two polls. Followers act after a delay, in case the leader cannot log in.
surplus_grace_is_over() {
    local grace=0
    if [ "$IS_LEADER" != 1 ]; then grace=12; fi
    if [ "$LEAVER_STATE" = silent ]; then
        [ "$2" = "silent $LEAVER_ID" ] && clock_elapsed "$1" "$grace"
    else
        clock_elapsed "$1" $((grace + 8))
    fi
}
