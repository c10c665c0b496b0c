#!/bin/sh
# Decides whether this member may begin a requested recovery. recovery.sh carries it out.
#
# Sets: REQUEST

# preflight_recovery: one poll by a member without a leader or without data. Sets REQUEST, and succeeds when it names this pod,
# nothing blocks it and the veto period is over. The file recovery-since exists while the recovery owns the status.
preflight_recovery() {
    local obstacle
    if ! cluster_state_read_with_statefulset; then
        # No member can veto while the API server is down, so the veto period restarts. An occasional failure is tolerated.
        if clock_elapsed "$(clock_first_seen "$STATE_DIR/unread-since")" "$VETO_OUTAGE_SECONDS"; then rm -f "$STATE_DIR/recovery-since"; fi
        return 1
    fi
    rm -f "$STATE_DIR/unread-since"
    REQUEST=$(request_pending)
    if ! preflight_targets_this_pod || etcd_others_have_quorum "$(cluster_state_max_members)"; then
        rm -f "$STATE_DIR/recovery-since"
        return 1
    fi
    # The restore Job checks its request before it downloads the backup, which may take longer.
    if ! text_contains ' backup-' "$REQUEST" && request_has_expired "$REQUEST"; then
        cluster_state_compare_and_set "\"recovery-refused\":\"$REQUEST\"" || true
        return 1
    fi
    if ! preflight_disks_are_empty || preflight_awaits_migration; then return 1; fi
    obstacle=$(preflight_obstacle)
    preflight_publish_obstacle "$obstacle"
    if [ -n "$obstacle" ]; then
        file_write "$STATE_DIR/recovery-since" held
        log_reason wait-recovery-blocked "$(request_blocked_message "$REQUEST" "$obstacle")"
        return 1
    fi
    veto_period_is_over
}

# preflight_disks_are_empty: whether the other disks allow REQUEST. Restoring a snapshot before bootstrap creates a cluster, so it
# needs the same evidence that every disk is empty. A request beside a new ConfigMap may be left over from an earlier cluster.
preflight_disks_are_empty() {
    local missing
    if [ -n "$(cluster_state_get formed)" ] || [ -z "$(request_snapshot_name "$REQUEST")" ]; then return 0; fi
    missing=$(report_missing "$(cluster_state_max_members)")$(report_unreported_pvcs)$(report_started)
    if [ -z "$missing" ]; then return 0; fi
    file_write "$STATE_DIR/recovery-since" held
    log_reason wait-bootstrap "WAITING to restore $(request_snapshot_name "$REQUEST"): ${missing%; }. No new cluster is created while data may exist. See docs/troubleshooting.md, 'Bootstrap is waiting'."
    return 1
}

# preflight_awaits_migration: whether REQUEST names the snapshot of `etcd-cluster migrate from`, and that file is missing. The command
# uploads it while the rollout waits, so its absence is not reported as an obstacle.
preflight_awaits_migration() {
    local name
    name=$(request_snapshot_name "$REQUEST")
    if [ "$name" != "$MIGRATION_SNAPSHOT" ] || [ -e "$DATA_ROOT/$name" ]; then return 1; fi
    file_write "$STATE_DIR/recovery-since" held
    log_reason wait-recovery 'WAITING for the snapshot of etcd-cluster migrate from. If that command has ended, run it again.'
}

# preflight_targets_this_pod: whether REQUEST names this pod and this disk has not carried it out yet.
preflight_targets_this_pod() {
    request_names_this_pod "$REQUEST" && [ "$REQUEST" != "$(disk_generation)" ]
}

# preflight_obstacle: prints what blocks REQUEST (an unwritable volume, a learner's data, an unusable snapshot or password), or nothing.
preflight_obstacle() {
    local name problem
    if ! volume_test_write 2>/dev/null; then
        echo "the volume of $POD_NAME is not writable (is it full, or read-only?)"
        return
    fi
    name=$(request_snapshot_name "$REQUEST")
    if [ -z "$name" ]; then
        # etcd would remove all voters and then crash, at this start and every later one.
        if [ -e "$DATA_ROOT/joining" ]; then echo "$POD_NAME was still joining and never became a voter; choose another ordinal or a snapshot"; fi
        if disk_is_from_other_namespace; then echo "the data of $POD_NAME comes from another namespace; restore a snapshot of it instead"; fi
        if [ -e "$DATABASE" ] && [ -z "${ETCD_ENABLE_V2:-}" ]; then snapshot_file_space_problem "$DATABASE"; fi
        return 0
    fi
    problem=$(password_problem)
    if [ -n "$problem" ]; then
        echo "$problem"
        return
    fi
    # Checking a large file takes minutes, so clear the previous file's problem first.
    if [ -f "$DATA_ROOT/$name" ] && ! snapshot_file_is_checked "$name"; then preflight_publish_obstacle ''; fi
    snapshot_file_problem "$name"
}

# preflight_publish_obstacle OBSTACLE: writes OBSTACLE, which may be empty, to the ConfigMap, where the rollout Job reads it.
preflight_publish_obstacle() {
    local entry=''
    if [ -n "$1" ]; then entry="$REQUEST: $(printf '%s' "$1" | tr -d '"\134' | tr -s '[:cntrl:]' ' ')"; fi
    cluster_state_set_if_changed recovery-hold "$entry"
}

# preflight_report_waiting REQUEST: sets the status of a pod without data while REQUEST is pending.
preflight_report_waiting() {
    if request_names_this_pod "$1" && [ -z "$(request_snapshot_name "$1")" ]; then
        log_reason wait-recovery-without-data "WAITING: a recovery from the data of $POD_NAME was requested, but it has no data. Choose an ordinal that has data, or a snapshot. See docs/disaster-recovery.md, 'Quorum lost'."
    else
        log_reason wait-recovery "WAITING to join until the recovery from ordinal $(request_ordinal_of "$1") is done or refused"
    fi
}
