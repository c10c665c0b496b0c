#!/bin/sh
# Keeps the data directories that this member no longer serves. One may be the last copy of a write, so it is deleted only if it has
# the mark `expendable`, and its space is needed. It gets that mark on evidence that its writes are kept elsewhere:
#   - a quorum of the same cluster and recovery generation served when it was quarantined (data.sh)
#   - it was the source of a recovery, whose copy was checked (recovery/restore.sh)
#   - a confirmed rollback has replaced it, and the safety copy is saved

# quarantine_add yes|no: moves the data directory into quarantine. The argument is whether it is expendable. Such data never joins a
# copy that must stay. The marks are written last, because without them the data only stays for longer.
quarantine_add() {
    local number=2
    if [ -e "$QUARANTINE/expendable" ]; then rm -rf "$QUARANTINE/member" && rm -rf "$QUARANTINE"; fi
    if [ -e "$QUARANTINE" ] && [ "$1" = yes ]; then
        log "deleting the data of member $(file_read "$DATA_ROOT/member-id"). It has no write that is not kept elsewhere"
        rm -rf "$DATA_DIR"
        return
    fi
    log "quarantining the data of member $(file_read "$DATA_ROOT/member-id")"
    while [ -e "$QUARANTINE-$number" ]; do number=$((number + 1)); done
    if [ -e "$QUARANTINE" ]; then mv "$QUARANTINE" "$QUARANTINE-$number"; fi
    mv "$DATA_DIR" "$QUARANTINE"
    rm -f "$QUARANTINE"/member/wal/*.tmp
    if [ "$1" = yes ]; then true >"$QUARANTINE/expendable" || true; fi
    echo "$(file_read "$DATA_ROOT/cluster-id")/$(file_read "$DATA_ROOT/life")" >"$QUARANTINE/origin" || true
}

# quarantine_exists: whether the volume has any quarantined data.
quarantine_exists() {
    set -- "$QUARANTINE"*
    [ -e "$1" ]
}

# quarantine_needed_kb: prints the free space with which the database can reach its quota, or be copied once.
quarantine_needed_kb() {
    echo $((${ETCD_QUOTA_BACKEND_BYTES:-0} / 1024 + RESTORE_OVERHEAD_KB))
}

# quarantine_last_rollback_is_saved: whether the last rollback was completed, and its safety copy is saved or was not needed.
quarantine_last_rollback_is_saved() {
    local rollback
    rollback=$(cluster_state_get rollback)
    [ "$rollback" = "$(cluster_state_get recovered)" ] && [ -z "$(request_unsaved_ordinal)" ] &&
        [ "$(cluster_state_get safety-saved)" != "$(request_nonce "$rollback") lost" ]
}

# quarantine_prune: marks what the cluster state just read shows as rolled back and saved, and deletes expendable data if space is short.
quarantine_prune() {
    local directory saved
    saved=$(cluster_state_get rolled-back),
    if ! quarantine_last_rollback_is_saved; then saved=${saved#*,}; fi
    for directory in "$QUARANTINE"*; do
        if [ -s "$directory/origin" ] && text_contains ",$(cat "$directory/origin")," ",$saved"; then true >"$directory/expendable" || true; fi
    done
    free_space_reclaim "$(quarantine_needed_kb)"
}

# quarantine_leaves_room: whether a new member's data fits beside the quarantined data that must stay. Otherwise sets the status.
quarantine_leaves_room() {
    if ! quarantine_exists; then return 0; fi
    quarantine_prune
    if ! quarantine_exists || [ "$(free_space_kb)" -ge "$(quarantine_needed_kb)" ]; then return 0; fi
    log_reason held-quarantine "HELD: the volume of $POD_NAME has no space for the cluster's data beside $QUARANTINE, which may hold writes that exist nowhere else. etcd stays stopped, and no data was deleted. After a rollback, the pod rejoins once the safety copy is saved. Otherwise raise storageSize, or discard that data with etcd-cluster member replace $ORDINAL. See docs/troubleshooting.md, 'A member was replaced'."
    return 1
}
