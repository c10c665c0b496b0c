#!/bin/sh
# Recovery from a snapshot: a file on the volume of the named ordinal becomes a cluster of one. Sourced, never run.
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

# restore_or_wait: one look by a pod without data while a snapshot is asked for; succeeds when it was begun here.
restore_or_wait() {
    local request
    # Considering it reads the marker again, or fails to.
    request=$(pending_request)
    if [ -z "$(marker_get formed)" ] && ! report_empty; then return 1; fi
    if consider_recovery; then
        begin_recovery
        return
    fi
    if [ ! -e "$STATE_DIR/recovery-since" ]; then await_recovery "$request"; fi
    return 1
}

# restore_beside FILE: makes the new data folder, out of the way of the old one.
restore_beside() {
    local bump paths
    status "restoring the snapshot $1"
    rm -rf "$DATA_ROOT/restored.part"
    if [ "$(room_for "$1" keep)" -lt 0 ]; then rm -rf "$DATA_ROOT/set-aside"; fi
    bump=$(revision_bump "$1")
    utility snapshot restore "$1" --data-dir="$DATA_ROOT/restored.part" \
        --name="$POD_NAME" --initial-cluster="$POD_NAME=$(peer_url_of "$ORDINAL")" \
        --initial-advertise-peer-urls="$(peer_url_of "$ORDINAL")" \
        --initial-cluster-token="$INITIAL_CLUSTER_TOKEN $REQUEST" \
        --bump-revision="$bump" --mark-compacted >"$STATE_DIR/snapshot-error" 2>&1 || return 1
    # shellcheck disable=SC2086 # one word a path, and etcd's have no space
    paths=$(find "$DATA_ROOT/restored.part") && flush $paths &&
        mv "$DATA_ROOT/restored.part" "$DATA_ROOT/restored" &&
        flush "$DATA_ROOT"
}

# revision_bump FILE: prints what is added to the revision of a snapshot. The revisions of a restored cluster begin with the time, a million a second: so they are
# beyond those of any restore before, whatever that was restored from, and what was written since. Where the clock is behind, a billion more is all that is known.
revision_bump() {
    local revision bump
    # It was read from end to end already, unless the pod is another one.
    snapshot_problem "${1##*/}" >/dev/null
    revision=$(read_file "$STATE_DIR/snapshot-status" | cut -d , -f 2 | tr -d ' ')
    if ! is_number "$revision"; then revision=0; fi
    bump=$(($(date -u +%s) * 1000000 - revision))
    if [ "$bump" -lt 1 ]; then bump=1000000000; fi
    echo "$bump"
}

# drop_restore: takes back what restore_beside did; the data that is there was not touched.
drop_restore() {
    rm -rf "$DATA_ROOT/restored" "$DATA_ROOT/restored.part"
    rm -f "$DATA_ROOT/restoring"
    flush "$DATA_ROOT"
}

# note_failure FILE: why it cannot be restored, for as long as that file lies there; or for a minute, see has_room_again.
note_failure() {
    every 0 has-room-again || true
    write_file "$STATE_DIR/snapshot-problem" "$1 cannot be restored: $(complaint "$STATE_DIR/snapshot-error")"
    mark_of "$1" >"$STATE_DIR/snapshot-mark" || true
}

# leave_old_life: the new data is on the disk, so the old is set aside, and what was noted about it goes. The number of the disk goes on, by
# the marker that the recovery was claimed in: with a lower one this disk would pass for an old copy.
leave_old_life() {
    # Nobody else is there who has what a learner had.
    rm -f "$DATA_ROOT/joining"
    if [ -d "$DATA_DIR" ]; then set_aside; fi
    forget_member
    raise_epoch
    rm -f "$DATA_ROOT/unlaunched" "$DATA_ROOT/formed"
    note_owner
}

# carry_out_restore: goes on with the restore that was begun, wherever it was stopped. Without an etcd.
carry_out_restore() {
    local file
    REQUEST=$(read_file "$DATA_ROOT/restoring")
    file=$DATA_ROOT/$(snapshot_of "$REQUEST")
    if [ "$(read_file "$DATA_ROOT/life")" != "$REQUEST" ]; then
        if [ ! -d "$DATA_ROOT/restored" ] && ! restore_beside "$file"; then
            note_failure "$file"
            drop_restore
            return
        fi
        if ! claim_recovery; then
            log "not restoring $file: it was refused, or taken back. Nothing was changed."
            drop_restore
            return
        fi
        leave_old_life
        begin_life "$REQUEST"
    fi
    if [ -d "$DATA_ROOT/restored" ]; then mv "$DATA_ROOT/restored" "$DATA_DIR"; fi
    flush "$DATA_ROOT"
    rm -f "$DATA_ROOT/restoring"
    flush "$DATA_ROOT"
    log "restored $file: $POD_NAME is a cluster of one, and the others may join once it leads"
}
