#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# Recovery from a snapshot: a file on the volume of the named ordinal becomes a cluster of one.
#
# Whether it may is decided in request.sh; this is how, in steps that can each be killed and gone on with:
#
#   on the volume   means
#   FILE            the snapshot that a person put there; it is only ever read
#   restoring       the request that is being carried out
#   restored        the new data folder, complete and on the disk; the old one is not touched before that
#   life            once it is the request: the old data is set aside, and the new one only needs its place
#
# The request is part of the token, so the member and the cluster get IDs that no disk has carried before: what is left of
# the life before cannot even talk to it. Revisions begin above all that any client has seen, and all below are compacted: a client
# that watched what is now lost is told to read anew, instead of seeing revisions go back.
#
# Sets: REQUEST

# restore_or_wait: one look by a pod without data while a snapshot is asked for; succeeds when it was begun here.
restore_or_wait() {
    local request
    # Considering it reads the marker again, or fails to.
    request=$(request_pending)
    if [ -z "$(cluster_state_get formed)" ] && ! report_empty; then return 1; fi
    if preflight_recovery; then
        recovery_begin
        return
    fi
    if [ ! -e "$STATE_DIR/recovery-since" ]; then preflight_report_waiting "$request"; fi
    return 1
}

# restore_to_staging FILE: makes the new data folder, out of the way of the old one.
restore_to_staging() {
    local bump paths
    log_status "restoring the snapshot $1"
    rm -rf "$DATA_ROOT/restored.part"
    if [ "$(snapshot_file_space_left "$1" keep)" -lt 0 ]; then rm -rf "$DATA_ROOT/set-aside"; fi
    bump=$(restore_revision_bump "$1")
    snapshot_etcdutl snapshot restore "$1" --data-dir="$DATA_ROOT/restored.part" \
        --name="$POD_NAME" --initial-cluster="$POD_NAME=$(pod_peer_url "$ORDINAL")" \
        --initial-advertise-peer-urls="$(pod_peer_url "$ORDINAL")" \
        --initial-cluster-token="$INITIAL_CLUSTER_TOKEN $REQUEST" \
        --bump-revision="$bump" --mark-compacted >"$STATE_DIR/snapshot-error" 2>&1 || return 1
    # shellcheck disable=SC2086 # one word a path, and etcd's have no space
    paths=$(find "$DATA_ROOT/restored.part") && file_flush $paths &&
        mv "$DATA_ROOT/restored.part" "$DATA_ROOT/restored" &&
        file_flush "$DATA_ROOT"
}

# restore_revision_bump FILE: prints what is added to the revision of a snapshot. The revisions of a restored cluster begin with the time, a million a second: so they are
# beyond those of any restore before, whatever that was restored from, and what was written since. Where the clock is behind, a billion more is all that is known.
restore_revision_bump() {
    local revision bump
    # It was read from end to end already, unless the pod is another one.
    snapshot_file_problem "${1##*/}" >/dev/null
    revision=$(file_read "$STATE_DIR/snapshot-status" | cut -d , -f 2 | tr -d ' ')
    if ! text_is_number "$revision"; then revision=0; fi
    bump=$(($(date -u +%s) * 1000000 - revision))
    if [ "$bump" -lt 1 ]; then bump=1000000000; fi
    echo "$bump"
}

# restore_cancel: takes back what restore_to_staging did; the data that is there was not touched.
restore_cancel() {
    rm -rf "$DATA_ROOT/restored" "$DATA_ROOT/restored.part"
    rm -f "$DATA_ROOT/restoring"
    file_flush "$DATA_ROOT"
}

# restore_record_failure FILE: why it cannot be restored, for as long as that file lies there; or for a minute, see snapshot_file_should_recheck.
restore_record_failure() {
    clock_every 0 recheck-snapshot || true
    file_write "$STATE_DIR/snapshot-problem" "$1 cannot be restored: $(snapshot_error_line "$STATE_DIR/snapshot-error")"
    snapshot_file_fingerprint "$1" >"$STATE_DIR/snapshot-mark" || true
}

# restore_retire_old_data: the new data is on the disk, so the old is set aside, and what was noted about it goes. The number of the disk goes on, by
# the marker that the recovery was claimed in: with a lower one this disk would pass for an old copy.
restore_retire_old_data() {
    # Nobody else is there who has what a learner had.
    rm -f "$DATA_ROOT/joining"
    if [ -d "$DATA_DIR" ]; then data_quarantine; fi
    disk_forget_member
    epoch_increment
    rm -f "$DATA_ROOT/unlaunched" "$DATA_ROOT/formed"
    disk_record_owner
}

# restore_resume: goes on with the restore that was begun, wherever it was stopped. Without an etcd.
restore_resume() {
    local file
    REQUEST=$(file_read "$DATA_ROOT/restoring")
    file=$DATA_ROOT/$(request_snapshot_name "$REQUEST")
    if [ "$(file_read "$DATA_ROOT/life")" != "$REQUEST" ]; then
        if [ ! -d "$DATA_ROOT/restored" ] && ! restore_to_staging "$file"; then
            restore_record_failure "$file"
            restore_cancel
            return
        fi
        if ! recovery_claim; then
            log "not restoring $file: it was refused, or taken back. Nothing was changed."
            restore_cancel
            return
        fi
        restore_retire_old_data
        recovery_start_generation "$REQUEST"
    fi
    if [ -d "$DATA_ROOT/restored" ]; then mv "$DATA_ROOT/restored" "$DATA_DIR"; fi
    file_flush "$DATA_ROOT"
    rm -f "$DATA_ROOT/restoring"
    file_flush "$DATA_ROOT"
    log "restored $file: $POD_NAME is a cluster of one, and the others may join once it leads"
}
