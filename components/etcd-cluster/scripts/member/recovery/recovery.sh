#!/bin/sh
# Quorum lost for good: one member goes on alone, and the others join it anew. Whether it may is decided in request.sh; this is how it
# is carried out, and noted.
#
#   on the volume   means
#   restoring       the word was given to restore a snapshot; the rest is in restore.sh
#   recovering      the word was given to go on alone from the data that is here
#   forced          etcd may have been started that way: there is no way back
#   unnoted, life   the cluster's new life is this disk's; unnoted goes when the marker says so too
#
# `recovery-begun` in the marker says that a request is being carried out, `recovered` which one was. From then on that names the cluster's
# new life; a disk that does not carry the same name, because it was away, holds data of the life before: see life.sh.
#
# Sets: no globals

# recovery_begin: the word is given, and REQUEST is on the disk before anything else happens.
recovery_begin() {
    rm -f "$STATE_DIR/recovery-since"
    if [ -n "$(request_snapshot_name "$REQUEST")" ]; then
        log "no quorum answers and none objects: restoring the snapshot $(file_read "$STATE_DIR/snapshot-content")"
        file_write_durable "$DATA_ROOT/restoring" "$REQUEST"
    else
        log "no quorum answers and none objects: going on alone from the data of member $(file_read "$DATA_ROOT/member-id")"
        file_write_durable "$DATA_ROOT/recovering" "$REQUEST"
    fi
}

# recovery_claim: the last look before REQUEST is carried out; waits for the API server, as long as it takes. Succeeds when the marker
# says that it has begun. The leader objects by writing into the same marker, and of two writes that have read the same version
# one fails: so a request is either refused or begun, and whoever comes back later finds out which. One that had begun is refused from here when a
# quorum is back before etcd has started alone, and led.
recovery_claim() {
    while :; do
        cluster_state_await 'WAITING to go on with the recovery that was asked for'
        if [ "$(cluster_state_get recovery-begun)" = "$REQUEST" ] && [ "$(generation_current)" = "$REQUEST" ]; then
            if etcd_others_have_quorum "$(cluster_state_max_members)"; then
                # They came back in time: nobody has written anything here yet.
                cluster_state_compare_and_set "\"recovery-begun\":null,\"recovery-refused\":\"$REQUEST\"" || true
            elif recovery_is_irreversible || [ "$(cluster_state_get recover-from)" = "$REQUEST" ]; then
                return 0
            else
                # Taken back while nothing had happened yet.
                cluster_state_compare_and_set '"recovery-begun":null' || true
            fi
        elif [ "$(request_pending)" != "$REQUEST" ] || etcd_others_have_quorum "$(cluster_state_max_members)"; then
            return 1
        elif cluster_state_compare_and_set "\"recovery-begun\":\"$REQUEST\""; then
            return 0
        fi
        sleep 1
    done
}

# recovery_is_irreversible: whether the old data is not what it was: etcd may have been started alone on it, or it has made way for a snapshot.
recovery_is_irreversible() {
    [ -e "$DATA_ROOT/forced" ] || { [ -d "$DATA_ROOT/restored" ] && ! disk_has_wal; }
}

# recovery_cancel: nobody goes on alone.
recovery_cancel() {
    rm -f "$DATA_ROOT/recovering" "$DATA_ROOT/forced"
    file_flush "$DATA_ROOT"
}

# recovery_start_generation REQUEST: this disk is the cluster's new life; unnoted stays there until the marker says so too.
recovery_start_generation() {
    file_write_durable "$DATA_ROOT/unnoted" "$1" && file_write_durable "$DATA_ROOT/life" "$1"
}

# recovery_finish: etcd leads alone, so it must never again be started that way. Not the one that is still being stopped for it: that may see its
# quorum return.
recovery_finish() {
    if [ ! -e "$DATA_ROOT/recovering" ] || [ ! -e "$DATA_ROOT/forced" ]; then return 0; fi
    recovery_start_generation "$(cat "$DATA_ROOT/recovering")" || return 1
    rm -f "$DATA_ROOT/recovering" "$DATA_ROOT/forced"
    file_flush "$DATA_ROOT"
    log "recovered: member $SERVER_ID is a cluster of one, and the others may join"
}

# recovery_publish: with a marker just read, writes there which request this disk has carried out, also when it is asked for no more; but
# never over a life that began later. Fails until that is done.
recovery_publish() {
    local life
    life=$(file_read "$DATA_ROOT/unnoted")
    if [ -z "$life" ] || [ "$life" != "$(disk_generation)" ]; then return 0; fi
    if [ "$life" != "$(generation_current)" ] && [ "$life" != "$(request_pending)" ] && [ -n "$(cluster_state_get formed)" ]; then
        log "the recovery that was carried out here ($life) is not the newest one any more"
        return 0
    fi
    # To etcd a restored snapshot is another cluster.
    cluster_state_compare_and_set "\"formed\":\"$(disk_query_cluster_id)\",\"recovered\":\"$life\",\"recovery-begun\":null" && cluster_state_read || return 1
    rm -f "$DATA_ROOT/unnoted"
    recovery_delete_fetched_backup "$life"
}

# recovery_delete_fetched_backup REQUEST: a backup that the program put here for that request is not needed any more. What a person put here stays.
recovery_delete_fetched_backup() {
    local name
    name=backup-$(printf '%s' "$1" | cut -d ' ' -f 2).db
    if [ "$(request_snapshot_name "$1")" = "$name" ]; then rm -f "$DATA_ROOT/$name"; fi
}
