#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# Fencing: keeps etcd stopped while its data is unsafe to serve. That is the case when the cluster-state ConfigMap names another
# recovery generation, when the volume was rolled back or comes from another namespace, and when a recovery was vetoed after it had
# started. The data stays untouched until a serving quorum supersedes it or the user decides. A rolled-back volume waits too, since
# the user may have restored all volumes on purpose.
#
# Sets: FENCE_HINT REQUEST STATE_WAS_READ

# fence_await_namespace: waits while the data comes from another namespace, because etcd would connect to the original members.
# Returns when the data is superseded or a restore has begun.
fence_await_namespace() {
    while [ ! -e "$STATE_DIR/superseded" ] && disk_is_from_other_namespace; do
        cluster_state_await held-other-namespace "HELD: the volume of $POD_NAME comes from another namespace, so etcd stays stopped"
        if generation_disk_is_replaceable; then
            data_mark_superseded "the volume of $POD_NAME comes from another namespace and the other members have a quorum; replacing the member"
            return
        fi
        if fence_try_recovery fence_report_namespace; then return; fi
        sleep 2
    done
}

# fence_report_namespace: sets the status of a member whose data comes from another namespace.
fence_report_namespace() {
    log_reason held-other-namespace "HELD: the volume of $POD_NAME was copied from namespace $(file_read "$DATA_ROOT/namespace"). etcd would connect to the members there, so it stays stopped. No data was changed. Restore a backup, or a snapshot of this volume. See docs/old-volumes.md, 'Volumes from another namespace'."
}

# fence_await_generation: reads the ConfigMap before etcd starts, if the API server answers (STATE_WAS_READ), and waits while it
# names another generation. Returns when etcd may start, the data is superseded, or a recovery has begun.
fence_await_generation() {
    STATE_WAS_READ=no
    if [ -e "$STATE_DIR/superseded" ]; then return 0; fi
    while fence_is_required; do
        if generation_is_superseded; then
            data_mark_superseded 'a member of the current recovery generation is serving, so the local data is superseded'
            return
        fi
        # The member of a rolled-back volume may still be in the member list.
        if epoch_is_rolled_back && generation_disk_is_replaceable; then
            data_mark_superseded "the volume of $POD_NAME was rolled back and the other members have a quorum; replacing the member"
            return
        fi
        fence_record_generation || true
        if fence_try_recovery fence_report_generation; then return; fi
        sleep 2
    done
    rm -f "$STATE_DIR/fenced"
}

# fence_is_required: whether the ConfigMap names another generation and further evidence supports it: this member was already fenced,
# Pulumi requests that generation, or one of its members is serving. Without the fence, a returning old majority would accept writes
# until it noticed. An unreachable API server only blocks members that were already fenced.
fence_is_required() {
    if ! cluster_state_read_with_statefulset; then
        if [ ! -e "$STATE_DIR/fenced" ] && [ ! -e "$DATA_ROOT/newer-life" ]; then return 1; fi
        cluster_state_await held-generation "HELD: the cluster was recovered from another member's disk, so etcd stays stopped on $POD_NAME"
    fi
    STATE_WAS_READ=yes
    generation_adopt || true
    generation_differs && { [ -e "$STATE_DIR/fenced" ] || [ -e "$DATA_ROOT/newer-life" ] || generation_matches_request || generation_is_superseded; }
}

# fence_record_generation: records the newer generation on the volume, so that losing the ConfigMap does not lift the fence.
fence_record_generation() {
    local generation
    generation=$(generation_current)
    if [ -n "$generation" ] && [ "$(file_read "$DATA_ROOT/newer-life")" != "$generation" ]; then file_write_durable "$DATA_ROOT/newer-life" "$generation"; fi
}

# fence_try_recovery REPORT: one poll by a fenced member. Succeeds when a requested recovery from this member has begun. Otherwise
# calls the function REPORT, unless a pending recovery owns the status.
fence_try_recovery() {
    log_phase waiting
    fence_publish
    if preflight_recovery; then
        recovery_begin
        return
    fi
    if [ ! -e "$STATE_DIR/recovery-since" ]; then "$1"; fi
    return 1
}

# fence_publish: records in a recreated ConfigMap that the cluster was bootstrapped (with an unknown ID) and which generation is
# current. There may be no other member to do so, and no recovery can start without that record. A request that exists at this point is
# left over in the stack, so it is marked as refused; only a later request counts.
fence_publish() {
    local generation data='"formed":"unknown"' request
    generation=$(file_read "$DATA_ROOT/newer-life")
    if fence_is_published "$generation" || ! clock_every 15 publish-fence; then return 0; fi
    if ! cluster_state_is_initialized; then
        if ! bootstrap_init_cluster_state || ! cluster_state_read || fence_is_published "$generation"; then return 0; fi
    fi
    request=$(request_pending)
    if [ -z "$(cluster_state_get formed)" ] && [ -n "$request" ] && [ "$request" != "$(disk_generation)" ]; then data="$data,\"recovery-refused\":\"$request\""; fi
    if [ -n "$generation" ]; then data="$data,\"recovered\":\"$generation\""; fi
    cluster_state_compare_and_set "$data" || true
}

# fence_is_published GENERATION: whether the ConfigMap records a cluster ID or a generation, or a recovering member is about to.
# With an empty GENERATION, `formed: unknown` is enough.
fence_is_published() {
    generation_is_recorded || [ -n "$(cluster_state_get recovery-begun)" ] || { [ -n "$(cluster_state_get formed)" ] && [ -z "$1" ]; }
}

# fence_report_generation: sets the status of a member that is fenced for another generation.
fence_report_generation() {
    log_reason held-generation "HELD: ConfigMap $CLUSTER_STATE_NAME says that the cluster was recovered from another member's disk ($(generation_current), cluster $(cluster_state_get formed)), and no recovered member answers. etcd stays stopped to prevent split brain. No data was changed. $POD_NAME rejoins once the recovered cluster serves. If that cluster is lost or never existed, correct the ConfigMap or recover from this ordinal. See docs/old-volumes.md, 'Fenced members after a recovery'."
}

# fence_await_rollback: runs after fence_await_generation and waits while the volume is rolled back. Returns when the data is
# superseded, or a recovery has begun.
fence_await_rollback() {
    local step
    if [ -e "$STATE_DIR/superseded" ] || disk_recovery_started; then return 0; fi
    while epoch_is_rolled_back; do
        FENCE_HINT=''
        epoch_record_rollback || FENCE_HINT=' The volume is not writable: fix that before you set acceptVolumes.'
        if [ "$STATE_WAS_READ" = yes ]; then
            if generation_disk_is_replaceable; then
                data_mark_superseded "the volume of $POD_NAME was rolled back (epoch $(epoch_on_volume), last seen at $(epoch_last_seen)) and the other members have a quorum; replacing the member"
                return
            fi
            if epoch_rollback_accepted; then step=accept_step; else step=fence_report_rollback; fi
            if fence_try_recovery "$step" || disk_recovery_started; then return; fi
            sleep 2
        fi
        cluster_state_await held-rolled-back "HELD: the volume of $POD_NAME was rolled back, so etcd stays stopped"
        STATE_WAS_READ=yes
    done
}

# fence_report_rollback: sets the status of a member with a rolled-back volume, and appends FENCE_HINT.
fence_report_rollback() {
    log_reason held-rolled-back "HELD: the volume of $POD_NAME was rolled back: it is at epoch $(epoch_on_volume) but was last seen at $(epoch_last_seen). It may lack writes that this member acknowledged, so etcd stays stopped. No data was changed. The member is replaced as soon as the others have a quorum. If you restored all volumes on purpose, set acceptVolumes to a new value and run pulumi up. See docs/old-volumes.md, 'Volume rollback'.$FENCE_HINT"
}

# fence_confirm_recovery: runs before etcd starts alone. Returns once the request is claimed, cancelled, or replaced by a restore.
fence_confirm_recovery() {
    REQUEST=$(file_read "$DATA_ROOT/recovering")
    until recovery_claim; do
        if [ ! -e "$DATA_ROOT/forced" ]; then
            log "not recovering: the request was refused or withdrawn. Nothing was changed."
            recovery_cancel
            return
        fi
        fence_after_veto
        if [ ! -e "$DATA_ROOT/recovering" ] || [ -e "$DATA_ROOT/restoring" ]; then return; fi
        REQUEST=$(file_read "$DATA_ROOT/recovering")
    done
}

# fence_after_veto: one poll after a request became invalid when etcd may already have started alone. That data lists no other
# member and would shut down the members that vetoed, so etcd never starts on it again. Once their quorum answers, the data is
# quarantined, and only then is the recovery cancelled.
fence_after_veto() {
    if generation_disk_is_replaceable; then
        log "the recovery from $POD_NAME was refused and a quorum is serving; quarantining the local data"
        if disk_has_wal; then data_quarantine; fi
        recovery_cancel
        return
    fi
    fence_publish
    if preflight_recovery; then
        recovery_begin
        return
    fi
    log_phase waiting
    if [ ! -e "$STATE_DIR/recovery-since" ]; then
        log_reason held-generation "HELD: the recovery from $POD_NAME was refused after it had begun. Its data would shut down the members that vetoed it, so etcd stays stopped. The data is kept. The pod rejoins once those members have a quorum ($CTL_ERROR). If they are permanently lost, request a new recovery from this ordinal. See docs/disaster-recovery.md, 'Quorum lost'."
    fi
    sleep 2
}
