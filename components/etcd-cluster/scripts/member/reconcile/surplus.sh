#!/bin/sh
# The member list follows the StatefulSet: members that nobody wants and that do not leave by themselves are removed. A duty of every
# wanted member, of the leader first.
#
# Once the controller has settled, a pod that is not wanted is being deleted, and dies whatever it wants. One that dies as a voter
# makes the quorum smaller, so nobody waits for it for long: not for one that does not serve, whatever the reason, and not for one
# that still does.
#
# Sets: no globals

# surplus_reconcile: one step, where the StatefulSet was read in this round; fails while members beyond its replicas are in the list.
surplus_reconcile() {
    if [ "$STS_SEEN" = yes ]; then surplus_remove_next; fi
    [ ! -e "$STATE_DIR/surplus" ]
}

# surplus_remove_next: reads the list, and takes out whose turn it is, if it has had time to leave. The file beyond notes since when
# anybody is there, and who was the next one to go at the last look.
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
    # Scaled up again meanwhile?
    if ! kube_read_statefulset || [ "$STS_LIVE" != yes ] || [ "$LEAVER" -lt "$STS_REPLICAS" ]; then return 0; fi
    log "member $LEAVER_ID of $SET_NAME-$LEAVER is not wanted (replicas $STS_REPLICAS), and has not left"
    membership_remove "$LOCAL_CLIENT_URL" "$LEAVER_ID" || log "not removed: $CTL_ERROR"
}

# surplus_recently_absent: whether nobody was beyond these very replicas when the list was last read, less than a minute ago. To read it takes a
# login, a tenth of a second of CPU, and mostly who is beyond came there by other replicas.
surplus_recently_absent() {
    local at='' replicas=''
    if [ -e "$STATE_DIR/no-surplus" ]; then read -r at replicas <"$STATE_DIR/no-surplus"; fi
    [ "$replicas" = "$STS_REPLICAS" ] && clock_is_valid "$at" && ! clock_elapsed "$at" 60
}

# surplus_grace_is_over SINCE BEFORE: whether the next one to go, which was in that state at the look before, is not waited for any longer. One
# that does not serve must not have done so at two looks. Others than the leader act when it does not: it may not be able to log in.
surplus_grace_is_over() {
    local grace=0
    if [ "$IS_LEADER" != 1 ]; then grace=12; fi
    if [ "$LEAVER_STATE" = silent ]; then
        [ "$2" = "silent $LEAVER_ID" ] && clock_elapsed "$1" "$grace"
    else
        clock_elapsed "$1" $((grace + 8))
    fi
}
