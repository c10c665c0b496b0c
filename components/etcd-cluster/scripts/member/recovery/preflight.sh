#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# Decides whether this member may begin a requested recovery. recovery.sh carries it out.
#
# Sets: REQUEST

# preflight_recovery: one look by a member that has no leader, or no data. Sets REQUEST; succeeds when this is the member that it
# names, nothing is in the way, and the time for an objection is over. The file recovery-since is there while the status is its.
preflight_recovery() {
    local obstacle
    if ! cluster_state_read_with_statefulset; then
        # Nobody can object while the API server is away, so the time for that begins anew. A call that fails now and then leaves enough.
        if clock_elapsed "$(clock_first_seen "$STATE_DIR/unread-since")" $((VETO_SECONDS / 4)); then rm -f "$STATE_DIR/recovery-since"; fi
        return 1
    fi
    rm -f "$STATE_DIR/unread-since"
    REQUEST=$(request_pending)
    veto_clear_stale_announcement
    if ! preflight_targets_this_pod || etcd_others_have_quorum "$(cluster_state_max_members)"; then
        rm -f "$STATE_DIR/recovery-since"
        return 1
    fi
    if ! preflight_disks_are_empty; then return 1; fi
    obstacle=$(preflight_obstacle)
    preflight_publish_obstacle "$obstacle"
    if [ -n "$obstacle" ]; then
        file_write "$STATE_DIR/recovery-since" held
        log_status "$(request_blocked_message "$REQUEST" "$obstacle")"
        return 1
    fi
    veto_period_is_over
}

# preflight_disks_are_empty: whether REQUEST may begin as far as other disks go. Where no cluster has formed yet a snapshot forms one, and that takes
# what any formation takes: that no disk may hold data. What is asked for on a marker that is new may be left over from before it.
preflight_disks_are_empty() {
    local missing
    if [ -n "$(cluster_state_get formed)" ] || [ -z "$(request_snapshot_name "$REQUEST")" ]; then return 0; fi
    missing=$(report_missing "$(cluster_state_max_members)")$(report_unreported_pvcs)$(report_started)
    if [ -z "$missing" ]; then return 0; fi
    file_write "$STATE_DIR/recovery-since" held
    log_status "WAITING to restore $(request_snapshot_name "$REQUEST"): ${missing%; }. No new cluster is made while data may exist. See docs/troubleshooting.md, 'Bootstrap is waiting'."
    return 1
}

# preflight_targets_this_pod: whether REQUEST names this pod, and its disk has not carried it out.
preflight_targets_this_pod() {
    [ "${REQUEST%% *}" = "$ORDINAL" ] && [ "$REQUEST" != "$(disk_generation)" ]
}

# preflight_obstacle: prints what is in the way of REQUEST: a volume on which it cannot be noted, data that no member goes on alone from, or
# what is wrong with the snapshot that it names; nothing when all is right.
preflight_obstacle() {
    local name
    if ! volume_test_write 2>/dev/null; then
        echo "the volume of $POD_NAME takes no data (is it full, or read-only?)"
        return
    fi
    name=$(request_snapshot_name "$REQUEST")
    if [ -z "$name" ]; then
        # etcd would remove all voters, end by that, and at each start again.
        if [ -e "$DATA_ROOT/joining" ]; then echo "$POD_NAME was still joining, and its member never had a vote: name another ordinal, or a snapshot"; fi
        return 0
    fi
    # To read a large one takes minutes, in which what was wrong with the one before does not count.
    if [ -f "$DATA_ROOT/$name" ] && ! snapshot_file_is_checked "$name"; then preflight_publish_obstacle ''; fi
    snapshot_file_problem "$name"
}

# preflight_publish_obstacle WHY: what is in the way of REQUEST, or nothing, stands in the marker, where the rollout finds it.
preflight_publish_obstacle() {
    local hold=''
    if [ -n "$1" ]; then hold="$REQUEST: $(printf '%s' "$1" | tr -d '"\134' | tr -s '[:cntrl:]' ' ')"; fi
    if [ "$(cluster_state_get recovery-hold)" != "$hold" ]; then cluster_state_set recovery-hold "$hold" || true; fi
}

# preflight_report_waiting REQUEST: says what a pod without data waits for while that is pending.
preflight_report_waiting() {
    if [ "${1%% *}" = "$ORDINAL" ] && [ -z "$(request_snapshot_name "$1")" ]; then
        log_status "WAITING: a recovery from the data of $POD_NAME was asked for, and it has none. Name an ordinal that has, or a snapshot; see docs/disaster-recovery.md, 'Quorum lost'."
    else
        log_status "WAITING to join until the recovery from ordinal ${1%% *} is done or refused"
    fi
}
