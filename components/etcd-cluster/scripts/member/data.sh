#!/bin/sh
# The data on this pod's disk: whether there is any, whether it still counts, and what becomes of it when it does not. Silence, a name, a URL or a line of the marker never makes data void. It takes a quorum that answers at that moment: of the same
# cluster, whose list lacks its ID; of a life that this disk was not part of (life.sh); or, where the disk went back in time (epoch.sh) or
# its recovery was refused (recovery.sh), of those that kept what it may have forgotten. Or a join that never came to a vote,
# or data that etcd found corrupt (crash.sh).
#
# Sets: no globals

# data_is_obsolete: whether the data counts no more.
data_is_obsolete() {
    data_member_was_removed || data_join_failed || [ -e "$STATE_DIR/superseded" ] || crash_claim_repair
}

# data_mark_superseded WHY: a quorum that has just answered goes on without the data here.
data_mark_superseded() {
    log "$1"
    file_write "$STATE_DIR/superseded" yes
}

# data_member_was_removed: whether etcd has just ended by itself and the other members' linearizable list lacks the ID of this data.
data_member_was_removed() {
    local id
    id=$(file_read "$DATA_ROOT/member-id")
    if [ ! -e "$STATE_DIR/exited" ] || [ -z "$id" ]; then return 1; fi
    cluster_state_read_with_statefulset && data_member_is_unlisted "$id"
}

# data_member_is_unlisted ID: whether a quorum of the cluster that the data here is of answers now, and has no such member. Needs marker and StatefulSet, as
# last read.
data_member_is_unlisted() {
    etcd_ask_others "$(cluster_state_max_members)" "$(disk_cluster_id)" && [ -n "$LIST" ] && [ -z "$(membership_by_id "$1")" ]
}

# data_join_failed: whether etcd crashed three times as a learner that, says the list, was never promoted. It has never voted, so
# its data may go and the join starts over (etcd has open bugs that panic a fresh learner).
data_join_failed() {
    local failures
    failures=$(file_read "$DATA_ROOT/joining")
    if ! text_is_number "$failures" || [ "$failures" -lt 3 ]; then return 1; fi
    disk_ask_cluster || return 1
    membership_is_learner "$(membership_by_id "$(file_read "$DATA_ROOT/member-id")")"
}

# data_quarantine: keeps the newest copy of data that counts no more, unless the volume is too small for it. What a learner had the others have as
# well, and that of before may be the only copy of something. The notes by which that was found out go last, so that a run that is killed here is
# taken up again.
data_quarantine() {
    local used free
    if [ -e "$DATA_ROOT/joining" ] && [ -d "$DATA_ROOT/set-aside" ]; then
        log "deleting what member $(file_read "$DATA_ROOT/member-id") had got as a learner"
        rm -rf "$DATA_DIR"
    else
        log "setting aside the data of member $(file_read "$DATA_ROOT/member-id")"
        rm -rf "$DATA_ROOT/set-aside"
        used=$(du -sk "$DATA_DIR" | cut -f 1)
        free=$(df -Pk "$DATA_ROOT" | awk 'NR == 2 { print $4 }')
        if [ "$free" -gt $((used * 2)) ]; then mv "$DATA_DIR" "$DATA_ROOT/set-aside"; else rm -rf "$DATA_DIR"; fi
    fi
    disk_forget_member
    rm -f "$DATA_ROOT/life" "$DATA_ROOT/unnoted" "$STATE_DIR/exited" "$STATE_DIR/fenced" "$STATE_DIR/superseded"
}

# data_prune_quarantine: the set-aside copy of removed data goes as soon as the volume fills up.
data_prune_quarantine() {
    local used
    if [ ! -e "$DATA_ROOT/set-aside" ]; then return 0; fi
    clock_every 60 prune-quarantine || return 0
    used=$(df -P "$DATA_ROOT" | awk 'NR == 2 { sub(/%/, "", $5); print $5 }')
    if text_is_number "$used" && [ "$used" -ge 70 ]; then
        log "the volume is $used% full: deleting the set-aside copy of old data"
        rm -rf "$DATA_ROOT/set-aside"
    fi
}
