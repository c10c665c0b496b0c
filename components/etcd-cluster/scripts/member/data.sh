#!/bin/sh
# Decides whether the data on this volume is obsolete, and quarantines it. Silence, a name, a URL or the cluster state alone never
# makes data obsolete. That takes a quorum that answers right now, and one of these:
#   - the quorum belongs to the same cluster, and its member list lacks this member ID
#   - it belongs to a recovery generation that this volume was not part of (recovery/generation.sh)
#   - this volume was rolled back (recovery/epoch.sh), or its recovery was refused (recovery/recovery.sh)
#   - the join failed before the member became a voter, or etcd found the data corrupt (crash.sh)

# data_is_obsolete: whether the data must be quarantined.
data_is_obsolete() {
    data_member_was_removed || data_join_failed || [ -e "$STATE_DIR/superseded" ] || crash_claim_repair
}

# data_mark_superseded REASON: records that a quorum, which has just answered, continues without this data.
data_mark_superseded() {
    log "$1"
    file_write "$STATE_DIR/superseded" yes
}

# data_member_was_removed: whether etcd has just exited and the other members' linearizable list lacks this member ID.
data_member_was_removed() {
    local id
    id=$(file_read "$DATA_ROOT/member-id")
    if [ ! -e "$STATE_DIR/exited" ] || [ -z "$id" ]; then return 1; fi
    cluster_state_read_with_statefulset && data_member_is_unlisted "$id"
}

# data_member_is_unlisted ID: whether a quorum of this data's cluster answers and has no such member. Read the cluster state and
# the StatefulSet first.
data_member_is_unlisted() {
    etcd_ask_others "$(cluster_state_max_members)" "$(disk_cluster_id)" && [ -n "$LIST" ] && [ -z "$(membership_by_id "$1")" ]
}

# data_join_failed: whether etcd crashed three times and the list still shows it as a learner. A learner has never voted, so its
# data can go and the join can start over (etcd has open bugs that make a new learner panic).
data_join_failed() {
    local failures
    failures=$(file_read "$DATA_ROOT/joining")
    if ! text_is_number "$failures" || [ "$failures" -lt 3 ]; then return 1; fi
    disk_ask_cluster || return 1
    membership_is_learner "$(membership_by_id "$(file_read "$DATA_ROOT/member-id")")"
}

# data_quarantine: moves obsolete data to `set-aside`, or deletes it if space is short. A learner's data never replaces an earlier
# copy: the voters have it too, while the earlier copy may be unique. The state files that led here are removed last, so that an
# interrupted run is repeated.
data_quarantine() {
    local used free
    if [ -e "$DATA_ROOT/joining" ] && [ -d "$DATA_ROOT/set-aside" ]; then
        log "deleting the data that member $(file_read "$DATA_ROOT/member-id") received as a learner"
        rm -rf "$DATA_DIR"
    else
        log "quarantining the data of member $(file_read "$DATA_ROOT/member-id")"
        rm -rf "$DATA_ROOT/set-aside"
        used=$(du -sk "$DATA_DIR" | cut -f 1)
        free=$(df -Pk "$DATA_ROOT" | awk 'NR == 2 { print $4 }')
        if [ "$free" -gt $((used * 2)) ]; then mv "$DATA_DIR" "$DATA_ROOT/set-aside"; else rm -rf "$DATA_DIR"; fi
    fi
    data_forget
}

# data_keep_as_safety_copy NONCE: keeps the data that this rollback replaces, until the restore Job or the command has saved it elsewhere.
# Nothing else deletes it. The volume has held it beside the restored data already, but the new WAL needs the space of the old one.
data_keep_as_safety_copy() {
    if [ -d "$DATA_DIR" ]; then
        log 'keeping the previous data as the safety copy'
        file_flush "$DATABASE"
        mv "$DATA_DIR" "$SAFETY_COPY-$1"
        file_flush "$DATA_ROOT"
    fi
    rm -rf "$SAFETY_COPY-$1/member/wal"
    data_forget
}

# data_forget: removes the records of a data directory that is gone.
data_forget() {
    disk_forget_member
    rm -f "$DATA_ROOT/life" "$DATA_ROOT/unnoted" "$STATE_DIR/exited" "$STATE_DIR/fenced" "$STATE_DIR/superseded"
}

# data_prune_quarantine: deletes the quarantined data when the volume fills up.
data_prune_quarantine() {
    local used
    if [ ! -e "$DATA_ROOT/set-aside" ]; then return 0; fi
    clock_every 60 prune-quarantine || return 0
    used=$(df -P "$DATA_ROOT" | awk 'NR == 2 { sub(/%/, "", $5); print $5 }')
    if text_is_number "$used" && [ "$used" -ge 70 ]; then
        log "the volume is $used% full: deleting the quarantined data in set-aside"
        rm -rf "$DATA_ROOT/set-aside"
    fi
}
