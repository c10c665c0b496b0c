#!/bin/sh
# Restores a snapshot file on this pod's volume as a cluster of one. preflight.sh decides whether it may start. A request without a
# file restores the member's own database; see recovery.sh. Every step can be killed and resumed:
#
#   on the volume   meaning
#   FILE            the snapshot, which is only read; or the data directory from the restore Job, which becomes `restored`
#   restoring       the request in progress
#   restored        the new data directory, complete and synced; the old one is untouched until this exists
#   life            equal to the request once the old data is quarantined and the new directory only has to be moved
#
# Sets: AGAIN REQUEST

# restore_or_wait: one poll by a pod without data while a restore is requested. Succeeds when the restore has begun on this pod.
restore_or_wait() {
    local request
    # The request is saved first, because preflight_recovery reads the ConfigMap again and may fail.
    request=$(request_pending)
    if [ -z "$(cluster_state_get formed)" ] && ! report_empty; then return 1; fi
    cluster_state_set_if_changed "empty-$ORDINAL" "$request"
    if preflight_recovery; then
        recovery_begin
        return
    fi
    if [ ! -e "$STATE_DIR/recovery-since" ]; then preflight_report_waiting "$request"; fi
    if text_contains ' backup-' "$request"; then restore_await_backup "$DATA_ROOT/$(request_snapshot_name "$request")"; fi
    return 1
}

# restore_await_backup PATH: pauses for up to eight seconds while PATH is missing. Each poll of the cluster state starts kubectl twice,
# which takes CPU from the restore Job and from the API server that relays its copy.
restore_await_backup() {
    local seconds
    if [ -e "$1" ]; then return 0; fi
    for seconds in 1 1 1 1 1 1 1 1; do
        sleep "$seconds"
        if [ -e "$1" ]; then
            # shellcheck disable=SC2034 # read by start.sh
            AGAIN=yes
            return 0
        fi
    done
}

# restore_own_database: continues a recovery from this member's data, once its database has everything in the WAL.
restore_own_database() {
    file_write_durable "$DATA_ROOT/restoring" "$(cat "$DATA_ROOT/recovering")"
    restore_resume
}

# restore_to_staging FILE: creates the new data directory beside the old one.
restore_to_staging() {
    local paths
    log_reason restoring "restoring the snapshot $1"
    rm -rf "$DATA_ROOT/restored.part"
    if [ -d "$1" ]; then
        mv "$1" "$DATA_ROOT/restored" && file_flush "$DATA_ROOT"
        return
    fi
    free_space_reclaim "$(snapshot_file_needed_kb "$1")"
    if [ "$1" = "$DATABASE" ]; then restore_copy_database; else restore_copy "$1"; fi || return 1
    # shellcheck disable=SC2086 # one word per path; etcd's paths contain no spaces
    paths=$(find "$DATA_ROOT/restored.part") && file_flush $paths &&
        mv "$DATA_ROOT/restored.part" "$DATA_ROOT/restored" &&
        file_flush "$DATA_ROOT"
}

# restore_copy FILE [FLAG]: creates restored.part from FILE, with a higher revision.
restore_copy() {
    local file="$1"
    shift
    snapshot_restore_member "$file" "$DATA_ROOT/restored.part" "$POD_NAME" "$(pod_peer_url "$ORDINAL")" "$REQUEST" "$(restore_revision_bump "$file")" "$@"
}

# restore_copy_database: restore_copy for the member's database. That has no hash, and may be the only one, so the copy is checked
# before it replaces the original.
restore_copy_database() {
    local copy="$DATA_ROOT/restored.part"
    rm -f "$DATA_DIR"/member/wal/*.tmp
    snapshot_read_status "$DATABASE" && restore_copy "$DATABASE" --skip-hash-check || return 1
    snapshot_read_status "$copy/member/snap/db" || return 1
    if [ -e "$DATA_DIR/unprotected" ]; then protect_mark "$copy"; fi
}

# restore_revision_bump FILE: prints the amount to add to the file's revision.
restore_revision_bump() {
    # This call writes snapshot-status. Its result is cached, unless the pod was recreated.
    if [ "$1" != "$DATABASE" ]; then snapshot_file_problem "${1##*/}" >/dev/null; fi
    snapshot_revision_bump "$(snapshot_revision)" "$(if request_had_high_revisions; then echo yes; fi)"
}

# restore_cancel: undoes restore_to_staging. The existing data was not touched.
restore_cancel() {
    rm -rf "$DATA_ROOT/restored" "$DATA_ROOT/restored.part"
    rm -f "$DATA_ROOT/restoring"
    file_flush "$DATA_ROOT"
}

# restore_give_up FILE: cancels a restore whose data directory cannot be created. For a snapshot, it caches the cause until the file
# changes or snapshot_file_should_recheck succeeds. A recovery is irreversible by now, and is tried again.
restore_give_up() {
    local error
    error=$(snapshot_error_line "$SCRATCH_DIR/snapshot-error")
    if [ "$1" = "$DATABASE" ]; then
        restore_cancel
        log_reason wait-recovery-blocked "RECOVERY from the data of $POD_NAME is blocked: its database cannot be copied ($error). The data is kept, and the copy is tried again. If the volume is full, raise storageSize; otherwise restore a backup. See docs/disaster-recovery.md, 'Quorum lost'."
        sleep "$COPY_RETRY_SECONDS"
        return
    fi
    clock_every 0 recheck-snapshot || true
    file_write "$STATE_DIR/snapshot-problem" "$1 cannot be restored: $error"
    snapshot_file_fingerprint "$1" >"$STATE_DIR/snapshot-mark" || true
    restore_cancel
}

# restore_record_lineage FILE: records the cluster IDs whose backups and archive the new cluster continues. A snapshot continues none.
restore_record_lineage() {
    local own ids=''
    if [ "$1" = "$DATABASE" ]; then
        own=$(file_read "$DATA_ROOT/cluster-id")
        ids=$(cluster_state_get previous-cluster-ids | tr -cd '0-9a-f ')
        # Before a kill, this step may have run already.
        if [ -z "$own" ] || [ "${ids%% *}" = "$own" ]; then return 0; fi
        if [ "$own" = "$(cluster_state_cluster_id)" ]; then ids=$own${ids:+ $ids}; else ids=$own; fi
    fi
    cluster_state_ensure previous-cluster-ids "$ids"
}

# restore_record_replaced: records the ID that this restore replaces, so that its backups expire. Only the last ten are listed.
restore_record_replaced() {
    local id earlier
    id=$(cluster_state_cluster_id)
    earlier=$(cluster_state_get replaced-clusters | tr -cd '0-9a-f: ' | cut -d ' ' -f 1-9)
    if [ -z "$id" ] || text_contains " $id:" " $earlier"; then return 0; fi
    cluster_state_set replaced-clusters "$id:$(date -u +%s)${earlier:+ $earlier}"
}

# restore_retire_old_data FILE: quarantines or keeps the old data, and removes its records. The epoch continues from the ConfigMap in which the
# recovery was claimed; with a lower epoch this volume would look rolled back.
restore_retire_old_data() {
    local is_expendable=no
    if [ "$1" = "$DATABASE" ]; then
        rm -f "$DATA_ROOT/forced"
        file_flush "$DATA_ROOT"
    fi
    # The restored directory has the writes of the member's own database. A rollback without a safety copy has found no key.
    if [ "$1" = "$DATABASE" ] || generation_is_rollback; then is_expendable=yes; fi
    if [ "$(cluster_state_get safety-copy | cut -d ' ' -f 1)" = "$(request_nonce "$REQUEST")" ]; then
        data_keep_as_safety_copy "$(request_nonce "$REQUEST")"
    elif [ -d "$DATA_DIR" ]; then
        quarantine_add "$is_expendable"
        free_space_reclaim "$(quarantine_needed_kb)"
        data_forget
    fi
    disk_forget_member
    epoch_increment
    rm -f "$DATA_ROOT/unlaunched" "$DATA_ROOT/formed"
    disk_record_owner
}

# restore_copy_is_the_only_one FILE: whether restore_retire_old_data has begun to remove the database that was copied. The copy must then
# never be cancelled. If its recovery was superseded meanwhile, it is fenced like any other data.
restore_copy_is_the_only_one() {
    [ "$1" = "$DATABASE" ] && ! recovery_is_applied
}

# restore_mark_next_steps FILE: records what the restored data needs before it serves clients.
restore_mark_next_steps() {
    case $1 in
        "$DATABASE") ;;
        # The restore Job has already set this stack's root password in a backup that it prepared.
        "$DATA_ROOT/backup-$(request_nonce "$REQUEST").db") inherit_mark unverified ;;
        *) inherit_mark snapshot ;;
    esac
    # A snapshot has no v2 data, so v2 auth is off.
    if [ -n "${ETCD_ENABLE_V2:-}" ]; then protect_mark "$DATA_ROOT/restored"; fi
}

# restore_resume: continues a restore from wherever it stopped. etcd must not be running.
restore_resume() {
    local file
    REQUEST=$(file_read "$DATA_ROOT/restoring")
    file=$DATA_ROOT/$(request_snapshot_name "$REQUEST")
    if [ "$file" = "$DATA_ROOT/" ]; then file=$DATABASE; fi
    if [ "$(disk_generation)" != "$REQUEST" ]; then
        cluster_state_await wait-api 'WAITING to continue the requested recovery'
        if [ ! -d "$DATA_ROOT/restored" ] && ! restore_to_staging "$file"; then
            restore_give_up "$file"
            return
        fi
        if ! restore_copy_is_the_only_one "$file" && ! recovery_claim; then
            log "not restoring $file: the request was refused or withdrawn. Nothing was changed."
            restore_cancel
            return
        fi
        restore_record_lineage "$file"
        restore_record_replaced
        restore_retire_old_data "$file"
        restore_mark_next_steps "$file"
        recovery_start_generation "$REQUEST"
    fi
    if [ -d "$DATA_ROOT/restored" ]; then mv "$DATA_ROOT/restored" "$DATA_DIR"; fi
    file_flush "$DATA_ROOT"
    rm -f "$DATA_ROOT/restoring"
    file_flush "$DATA_ROOT"
    log "restored $file: $POD_NAME is a cluster of one, and the others may join once it is the leader"
}
