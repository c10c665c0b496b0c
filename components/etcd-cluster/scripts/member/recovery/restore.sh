#!/bin/sh
# Restores a snapshot file on this pod's volume as a cluster of one. preflight.sh decides whether it may start. Every step can be
# killed and resumed:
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

# restore_to_staging FILE: creates the new data directory beside the old one.
restore_to_staging() {
    local paths
    log_reason restoring "restoring the snapshot $1"
    rm -rf "$DATA_ROOT/restored.part"
    if [ -d "$1" ]; then
        mv "$1" "$DATA_ROOT/restored" && file_flush "$DATA_ROOT"
        return
    fi
    if [ "$(snapshot_file_space_left "$1" keep)" -lt 0 ]; then rm -rf "$DATA_ROOT/set-aside"; fi
    snapshot_restore_member "$1" "$DATA_ROOT/restored.part" "$POD_NAME" "$(pod_peer_url "$ORDINAL")" "$REQUEST" "$(restore_revision_bump "$1")" || return 1
    # shellcheck disable=SC2086 # one word per path; etcd's paths contain no spaces
    paths=$(find "$DATA_ROOT/restored.part") && file_flush $paths &&
        mv "$DATA_ROOT/restored.part" "$DATA_ROOT/restored" &&
        file_flush "$DATA_ROOT"
}

# restore_revision_bump FILE: prints the amount to add to the snapshot's revision.
restore_revision_bump() {
    # This call writes snapshot-status. Its result is cached, unless the pod was recreated.
    snapshot_file_problem "${1##*/}" >/dev/null
    snapshot_revision_bump "$(snapshot_revision)" "$(if request_had_high_revisions; then echo yes; fi)"
}

# restore_cancel: undoes restore_to_staging. The existing data was not touched.
restore_cancel() {
    rm -rf "$DATA_ROOT/restored" "$DATA_ROOT/restored.part"
    rm -f "$DATA_ROOT/restoring"
    file_flush "$DATA_ROOT"
}

# restore_record_failure FILE: caches why FILE cannot be restored, until it changes or snapshot_file_should_recheck succeeds.
restore_record_failure() {
    clock_every 0 recheck-snapshot || true
    file_write "$STATE_DIR/snapshot-problem" "$1 cannot be restored: $(snapshot_error_line "$SCRATCH_DIR/snapshot-error")"
    snapshot_file_fingerprint "$1" >"$STATE_DIR/snapshot-mark" || true
}

# restore_retire_old_data: quarantines the old data and removes its records. The epoch continues from the ConfigMap in which the
# recovery was claimed; with a lower epoch this volume would look rolled back.
restore_retire_old_data() {
    # Keep even a learner's data, because no other member has a copy.
    rm -f "$DATA_ROOT/joining"
    if [ -d "$DATA_DIR" ]; then data_quarantine; fi
    disk_forget_member
    epoch_increment
    rm -f "$DATA_ROOT/unlaunched" "$DATA_ROOT/formed"
    disk_record_owner
}

# restore_resume: continues a restore from wherever it stopped. etcd must not be running.
restore_resume() {
    local file
    REQUEST=$(file_read "$DATA_ROOT/restoring")
    file=$DATA_ROOT/$(request_snapshot_name "$REQUEST")
    if [ "$(disk_generation)" != "$REQUEST" ]; then
        cluster_state_await wait-api 'WAITING to continue the requested recovery'
        if [ ! -d "$DATA_ROOT/restored" ] && ! restore_to_staging "$file"; then
            restore_record_failure "$file"
            restore_cancel
            return
        fi
        if ! recovery_claim; then
            log "not restoring $file: the request was refused or withdrawn. Nothing was changed."
            restore_cancel
            return
        fi
        restore_retire_old_data
        # The restore Job has already set this stack's root password in a backup that it prepared.
        if [ "${file##*/}" = "backup-$(request_nonce "$REQUEST").db" ]; then inherit_mark unverified; else inherit_mark snapshot; fi
        recovery_start_generation "$REQUEST"
    fi
    if [ -d "$DATA_ROOT/restored" ]; then mv "$DATA_ROOT/restored" "$DATA_DIR"; fi
    file_flush "$DATA_ROOT"
    rm -f "$DATA_ROOT/restoring"
    file_flush "$DATA_ROOT"
    log "restored $file: $POD_NAME is a cluster of one, and the others may join once it is the leader"
}
