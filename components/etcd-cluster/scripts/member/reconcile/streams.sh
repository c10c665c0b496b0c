#!/bin/sh
# The member's part in ending the streams of revoked access; rollout/revocation.sh describes the protocol.
#
# Sets: STARTED_AFTER

STARTED_AFTER=''  # the last revocation that is known to precede the start of this etcd

# streams_note_start: sets STARTED_AFTER from the cluster state that was read before etcd started, so call it before the next read. etcd
# serves no client until it has applied all earlier entries. If that read failed, the member may restart once more than necessary.
streams_note_start() {
    STARTED_AFTER=$(cluster_state_get revoked 2>/dev/null) || true
}

# streams_reconcile: after a poll, reports that etcd has started since the last revocation, or restarts it on request.
streams_reconcile() {
    local revoked
    revoked=$(cluster_state_get revoked)
    if [ "$revoked" = "$(cluster_state_get "revoked-$ORDINAL")" ]; then return 0; fi
    round_poll_soon
    case $revoked in
        '' | pending) ;;
        "$STARTED_AFTER") cluster_state_set "revoked-$ORDINAL" "$revoked" || true ;;
        *) if streams_restart_is_requested; then streams_restart; fi ;;
    esac
}

# streams_restart_is_requested: whether the holder of the lock asks this member to restart.
streams_restart_is_requested() {
    [ "$STS_SEEN" = yes ] && [ "$(cluster_state_get restart)" = "$ORDINAL $(cluster_state_get lock | cut -s -d ' ' -f 2-)" ]
}

# streams_restart: restarts etcd if that is safe now. The request may be old, because its Job may have died.
streams_restart() {
    local others
    # The kubelet may not have delivered a new password yet, and without it the member would come back unready.
    if ! etcd_read_members "$LOCAL_CLIENT_URL"; then
        log "cannot restart etcd for the rollout yet: $CTL_ERROR"
        return 0
    fi
    others=$(pod_other_ordinals "$STS_REPLICAS")
    # shellcheck disable=SC2086 # one word per ordinal
    if [ "$(etcd_serving $others)" != "$others" ]; then
        log 'cannot restart etcd for the rollout yet: another member is not serving'
        return 0
    fi
    leadership_transfer
    log 'restarting etcd to end the watches of revoked access'
    # The trap of reconcile_loop stops etcd. Another round would act on a member that is stopping.
    exit 0
}
