#!/bin/sh
# Recovery from permanent quorum loss: one member restarts as a cluster of one, and the others rejoin it. preflight.sh decides
# whether it may start; this module carries it out and records its progress.
#
# Clients may have seen revisions that this member lacks. Only a snapshot restore can raise the revision, and it ignores the WAL. So
# etcd first applies the WAL, with --force-new-cluster and on the private port. restore.sh then restores the member's own database.
#
#   on the volume   meaning
#   restoring       a snapshot restore has begun; see restore.sh
#   recovering      a recovery from the local data has begun
#   forced          etcd may have run with --force-new-cluster, which cannot be undone; `applied` once the database has the WAL
#   life            the recovery generation of this disk
#   unnoted         the generation started here and is not in the cluster-state ConfigMap yet
#
# In the ConfigMap, `recovery-begun` is the request in progress and `recovered` the last completed one, which names the new
# generation. A disk with a different generation missed the recovery; see generation.sh.

# recovery_begin: records REQUEST on the volume before anything else happens.
recovery_begin() {
    rm -f "$STATE_DIR/recovery-since"
    if [ -n "$(request_snapshot_name "$REQUEST")" ]; then
        log "no quorum answered or vetoed; restoring the snapshot $(file_read "$STATE_DIR/snapshot-content")"
        file_write_durable "$DATA_ROOT/restoring" "$REQUEST"
    else
        log "no quorum answered or vetoed; recovering as a cluster of one from the data of member $(file_read "$DATA_ROOT/member-id")"
        file_write_durable "$DATA_ROOT/recovering" "$REQUEST"
    fi
}

# recovery_claim: the final check before REQUEST is carried out; waits for the API server indefinitely. Succeeds once the
# ConfigMap says that the recovery has begun. A veto is a compare-and-set on the same ConfigMap, so a request is either refused or
# begun, and a member that returns later can see which. If a quorum returns before the recovered etcd has become leader, this
# member refuses the request itself.
recovery_claim() {
    while :; do
        cluster_state_await wait-api 'WAITING to continue the requested recovery'
        if [ "$(cluster_state_get recovery-begun)" = "$REQUEST" ] && [ "$(generation_current)" = "$REQUEST" ]; then
            if etcd_others_have_quorum "$(cluster_state_max_members)"; then
                # The quorum returned before this member accepted any write.
                cluster_state_compare_and_set "\"recovery-begun\":null,\"recovery-refused\":\"$REQUEST\"" || true
            elif recovery_is_irreversible || [ "$(cluster_state_get recover-from)" = "$REQUEST" ]; then
                return 0
            else
                # The request was withdrawn before anything changed.
                cluster_state_compare_and_set '"recovery-begun":null' || true
            fi
        elif ! recovery_is_requested || etcd_others_have_quorum "$(cluster_state_max_members)"; then
            return 1
        elif cluster_state_compare_and_set "\"recovery-begun\":\"$REQUEST\""; then
            return 0
        fi
        sleep 1
    done
}

# recovery_is_requested: whether the user still asks for REQUEST, directly or with acceptVolumes.
recovery_is_requested() {
    [ "$(request_pending)" = "$REQUEST" ] || [ "$(epoch_accepted_request)" = "$REQUEST" ]
}

# recovery_is_applied: whether a recovery has written the WAL to the database, which only has to be restored.
recovery_is_applied() {
    [ "$(file_read "$DATA_ROOT/forced")" = applied ]
}

# recovery_is_irreversible: whether etcd may have started alone on the old data, or that data was moved away for a snapshot.
recovery_is_irreversible() {
    [ -e "$DATA_ROOT/forced" ] || { [ -d "$DATA_ROOT/restored" ] && ! disk_has_wal; }
}

# recovery_cancel: removes the record of a recovery from the local data.
recovery_cancel() {
    rm -f "$DATA_ROOT/recovering" "$DATA_ROOT/forced"
    file_flush "$DATA_ROOT"
}

# recovery_start_generation REQUEST: makes this disk the origin of a new generation, which recovery_publish then publishes.
recovery_start_generation() {
    file_write_durable "$DATA_ROOT/unnoted" "$1" && file_write_durable "$DATA_ROOT/life" "$1"
}

# recovery_apply_wal: one attempt to end the step on the private port. The linearizable read waits until the WAL is applied, and
# etcd commits its database before it computes a hash.
recovery_apply_wal() {
    etcd_has_quorum && protect_mark_if_open "$PRIVATE_URL" || return 1
    # A restore would drop the keys of the v2 API, so such data is used as it is.
    if [ -n "${ETCD_ENABLE_V2:-}" ]; then
        recovery_start_generation "$(cat "$DATA_ROOT/recovering")" && recovery_cancel || return 1
    elif root_post "$PRIVATE_PORT" maintenance/hash '{}' >/dev/null; then
        file_write_durable "$DATA_ROOT/forced" applied || return 1
    else
        log_reason restoring "RECOVERY from the data of $POD_NAME is waiting for etcd to write its database: $CTL_ERROR"
        return 1
    fi
    log_reason restoring "RECOVERY from the data of $POD_NAME: the WAL is applied"
    kill "$ETCD"
}

# recovery_publish: writes the completed request to the ConfigMap, even if it was withdrawn since, but never over a later
# generation. Fails until that is done.
recovery_publish() {
    local generation
    generation=$(file_read "$DATA_ROOT/unnoted")
    if [ -z "$generation" ] || [ "$generation" != "$(disk_generation)" ]; then return 0; fi
    if [ "$generation" != "$(generation_current)" ] && [ "$generation" != "$(request_pending)" ] && [ -n "$(cluster_state_get formed)" ]; then
        log "this member's recovery ($generation) was superseded by a later one"
        return 0
    fi
    # Restored data has a new cluster ID.
    cluster_state_compare_and_set "\"formed\":\"$(disk_query_cluster_id)\",\"recovered\":\"$generation\",\"recovery-begun\":null" && cluster_state_read || return 1
    rm -f "$DATA_ROOT/unnoted"
    recovery_delete_fetched_backup "$generation"
}

# recovery_delete_fetched_backup REQUEST: deletes the backup that was downloaded for REQUEST, but never a user's own file.
recovery_delete_fetched_backup() {
    local name
    name=backup-$(request_nonce "$1").db
    if [ "$(request_snapshot_name "$1")" = "$name" ]; then rm -rf "${DATA_ROOT:?}/$name"; fi
}
