#!/bin/sh
# The veto that prevents a recovery while a quorum is alive.
#
# A request (lib/request.sh) is carried out once, and only if no quorum answers and none has vetoed it in the cluster-state
# ConfigMap for VETO_SECONDS. The veto goes through the API server because the two sides may be unable to reach each other. A request
# that predates the ConfigMap is left over from an earlier cluster and is refused; see bootstrap_init_cluster_state.

# veto_recovery: refuses a pending request if this member has a quorum. Followers do this too, because the leader may be unable to
# reach the API server.
veto_recovery() {
    local request
    request=$(request_pending)
    if [ -z "$request" ] || [ "$request" = "$(disk_generation)" ] || [ "$request" = "$(generation_current)" ] || ! etcd_has_quorum; then return 0; fi
    log "refusing to recover from ordinal $(request_ordinal_of "$request"): this cluster has a quorum"
    # Fails if the recovery has begun in the meantime; see recovery_claim.
    cluster_state_compare_and_set "\"recovery-refused\":\"$request\"" || true
}

# veto_period_is_over: starts the veto period for REQUEST, or checks whether it has passed.
veto_period_is_over() {
    local since subject="the data of $POD_NAME"
    # shellcheck disable=SC2153 # preflight_recovery sets REQUEST
    if [ -n "$(request_snapshot_name "$REQUEST")" ]; then subject="the snapshot $(file_read "$STATE_DIR/snapshot-content")"; fi
    if generation_is_rollback || veto_is_impossible; then return 0; fi
    # Time spent waiting on another request does not count.
    file_first_line "$STATE_DIR/recovery-since"
    case $LINE in
        *" $REQUEST") since=${LINE%% *} ;;
        *) since='' ;;
    esac
    if ! clock_is_valid "$since"; then
        since=$(clock_now)
        file_write "$STATE_DIR/recovery-since" "$since $REQUEST"
    fi
    log_reason wait-recovery "RECOVERY from $subject was requested; it begins unless a quorum vetoes it within $VETO_SECONDS s"
    clock_elapsed "$since" "$VETO_SECONDS"
}

# veto_is_impossible: whether every pod has reported an empty volume while REQUEST was pending. Only a pod with data can veto: the API
# server rejects the token of a deleted pod, even if its etcd still runs on an unreachable node.
veto_is_impossible() {
    local i
    for i in $(pod_ordinals $((STS_PODS > STS_REPLICAS ? STS_PODS : STS_REPLICAS))); do
        if [ "$(cluster_state_get "empty-$i")" != "$REQUEST" ]; then return 1; fi
    done
    [ "$STS_REPLICAS" -gt 0 ]
}
