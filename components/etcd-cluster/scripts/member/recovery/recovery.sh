#!/bin/sh
# Quorum lost for good: one member goes on alone, and the others join it anew. Whether it may is decided in request.sh; this is how it
# is carried out, and noted. Sourced, never run.
#
#   on the volume   means
#   restoring       the word was given to restore a snapshot; the rest is in restore.sh
#   recovering      the word was given to go on alone from the data that is here
#   forced          etcd may have been started that way: there is no way back
#   unnoted, life   the cluster's new life is this disk's; unnoted goes when the marker says so too
#
# `recovery-begun` in the marker says that a request is being carried out, `recovered` which one was. From then on that names the cluster's
# new life; a disk that does not carry the same name, because it was away, holds data of the life before: see life.sh.

# begin_recovery: the word is given, and REQUEST is on the disk before anything else happens.
begin_recovery() {
    rm -f "$STATE_DIR/recovery-since"
    if [ -n "$(snapshot_of "$REQUEST")" ]; then
        log "no quorum answers and none objects: restoring the snapshot $(read_file "$STATE_DIR/snapshot-content")"
        write_durable "$DATA_ROOT/restoring" "$REQUEST"
    else
        log "no quorum answers and none objects: going on alone from the data of member $(read_file "$DATA_ROOT/member-id")"
        write_durable "$DATA_ROOT/recovering" "$REQUEST"
    fi
}

# claim_recovery: the last look before REQUEST is carried out; waits for the API server, as long as it takes. Succeeds when the marker
# says that it has begun. The leader objects by writing into the same marker, and of two writes that have read the same version
# one fails: so a request is either refused or begun, and whoever comes back later finds out which. One that had begun is refused from here when a
# quorum is back before etcd has started alone, and led.
claim_recovery() {
    while :; do
        await_objects 'WAITING to go on with the recovery that was asked for'
        if [ "$(marker_get recovery-begun)" = "$REQUEST" ] && [ "$(newest_life)" = "$REQUEST" ]; then
            if quorum_answers "$(known_size)"; then
                # They came back in time: nobody has written anything here yet.
                marker_swap "\"recovery-begun\":null,\"recovery-refused\":\"$REQUEST\"" || true
            elif is_past_return || [ "$(marker_get recover-from)" = "$REQUEST" ]; then
                return 0
            else
                # Taken back while nothing had happened yet.
                marker_swap '"recovery-begun":null' || true
            fi
        elif [ "$(pending_request)" != "$REQUEST" ] || quorum_answers "$(known_size)"; then
            return 1
        elif marker_swap "\"recovery-begun\":\"$REQUEST\""; then
            return 0
        fi
        sleep 1
    done
}

# is_past_return: whether the old data is not what it was: etcd may have been started alone on it, or it has made way for a snapshot.
is_past_return() {
    [ -e "$DATA_ROOT/forced" ] || { [ -d "$DATA_ROOT/restored" ] && ! has_wal; }
}

# confirm_recovery: before etcd starts alone: returns when the word is claimed; when it counts no more, and is dropped; or when there is another.
confirm_recovery() {
    REQUEST=$(read_file "$DATA_ROOT/recovering")
    until claim_recovery; do
        if [ ! -e "$DATA_ROOT/forced" ]; then
            log "not going on alone: the recovery was refused, or taken back. Nothing was changed."
            drop_word
            return
        fi
        await_refusal
        if [ ! -e "$DATA_ROOT/recovering" ] || [ -e "$DATA_ROOT/restoring" ]; then return; fi
        REQUEST=$(read_file "$DATA_ROOT/recovering")
    done
}

# drop_word: nobody goes on alone.
drop_word() {
    rm -f "$DATA_ROOT/recovering" "$DATA_ROOT/forced"
    flush "$DATA_ROOT"
}

# await_refusal: etcd may have been started alone for a request that does not count any more. Its data then knows no other member, and
# would end those of the quorum that objected: it never starts again. One look; the data is set aside once that quorum answers, and the word is
# dropped only then.
await_refusal() {
    if is_replaceable; then
        log "the recovery from $POD_NAME was refused, and a quorum serves: the data here is set aside"
        if has_wal; then set_aside; fi
        drop_word
        return
    fi
    tell_of_hold
    if consider_recovery; then
        begin_recovery
        return
    fi
    phase waiting
    if [ ! -e "$STATE_DIR/recovery-since" ]; then
        status "HELD: the recovery from $POD_NAME was refused after it had begun, and its data would end the members that objected. It stays where it is, and etcd is not started on it. The pod joins once they have a quorum ($CTL_ERROR); if they are gone for good recover from this ordinal anew, see docs/operations.md, 'Quorum lost'."
    fi
    sleep 2
}

# begin_life REQUEST: this disk is the cluster's new life; unnoted stays there until the marker says so too.
begin_life() {
    write_durable "$DATA_ROOT/unnoted" "$1" && write_durable "$DATA_ROOT/life" "$1"
}

# finish_recovery: etcd leads alone, so it must never again be started that way. Not the one that is still being stopped for it: that may see its
# quorum return.
finish_recovery() {
    if [ ! -e "$DATA_ROOT/recovering" ] || [ ! -e "$DATA_ROOT/forced" ]; then return 0; fi
    begin_life "$(cat "$DATA_ROOT/recovering")" || return 1
    rm -f "$DATA_ROOT/recovering" "$DATA_ROOT/forced"
    flush "$DATA_ROOT"
    log "recovered: member $SERVER_ID is a cluster of one, and the others may join"
}

# note_recovery: with a marker just read, writes there which request this disk has carried out, also when it is asked for no more; but
# never over a life that began later. Fails until that is done.
note_recovery() {
    local life
    life=$(read_file "$DATA_ROOT/unnoted")
    if [ -z "$life" ] || [ "$life" != "$(own_life)" ]; then return 0; fi
    if [ "$life" != "$(newest_life)" ] && [ "$life" != "$(pending_request)" ] && [ -n "$(marker_get formed)" ]; then
        log "the recovery that was carried out here ($life) is not the newest one any more"
        return 0
    fi
    # To etcd a restored snapshot is another cluster.
    marker_swap "\"formed\":\"$(cluster_id)\",\"recovered\":\"$life\",\"recovery-begun\":null" && read_marker || return 1
    rm -f "$DATA_ROOT/unnoted"
    drop_fetched "$life"
}

# drop_fetched REQUEST: a backup that the program put here for that request is not needed any more. What a person put here stays.
drop_fetched() {
    local name
    name=backup-$(printf '%s' "$1" | cut -d ' ' -f 2).db
    if [ "$(snapshot_of "$1")" = "$name" ]; then rm -f "$DATA_ROOT/$name"; fi
}
