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

# data_quarantine: quarantines obsolete data. The state files that led here are removed last, so that an interrupted run is repeated.
data_quarantine() {
    if data_is_kept_by_quorum; then quarantine_add yes; else quarantine_add no; fi
    data_forget
}

# data_is_kept_by_quorum: whether the voters have every write of this data, because it is a learner's, or they serve its own generation.
data_is_kept_by_quorum() {
    [ -e "$DATA_ROOT/joining" ] || { ! generation_differs && etcd_ask_others "$(cluster_state_max_members)" "$(disk_cluster_id)"; }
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
