#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# Data that is held: the marker names another life of the cluster, and no member of it answers. etcd does not start on such data, and
# nothing becomes of it, until that life serves or a person decides.
#
# Sets: FENCE_HINT REQUEST STATE_WAS_READ

# fence_await_generation: before etcd starts on the data that is here. Looks at the marker once, if the API server answers (STATE_WAS_READ); while that names
# another life it waits, and returns when the data may be started, or when something else is to be decided.
fence_await_generation() {
    STATE_WAS_READ=no
    if [ -e "$STATE_DIR/superseded" ]; then return 0; fi
    while fence_is_required; do
        if generation_is_superseded; then
            data_mark_superseded 'a member of the life that the marker names serves, and goes on without the data here'
            return
        fi
        # A copy of the disk from before: its member may be in the list all the same.
        if epoch_is_rolled_back && generation_disk_is_replaceable; then
            data_mark_superseded "the volume of $POD_NAME went back in time, and the others have a quorum: the member is replaced"
            return
        fi
        fence_record_generation || true
        if fence_try_recovery fence_report_generation; then return; fi
        sleep 2
    done
    rm -f "$STATE_DIR/fenced"
}

# fence_is_required: whether the marker names another life, and etcd was ended for that, Pulumi asks for the same, or a member of that life serves: a
# majority that comes back then would take writes until it had found out. An API server that is away holds nobody who was not held before.
fence_is_required() {
    if ! cluster_state_read_with_statefulset; then
        if [ ! -e "$STATE_DIR/fenced" ] && [ ! -e "$DATA_ROOT/newer-life" ]; then return 1; fi
        cluster_state_await "HELD: the cluster lives on from another disk than that of $POD_NAME"
    fi
    STATE_WAS_READ=yes
    generation_adopt || true
    generation_differs && { [ -e "$STATE_DIR/fenced" ] || [ -e "$DATA_ROOT/newer-life" ] || generation_matches_request || generation_is_superseded; }
}

# fence_record_generation: on the volume, so that nobody is let go when the marker is lost meanwhile.
fence_record_generation() {
    local life
    life=$(generation_current)
    if [ -n "$life" ] && [ "$(file_read "$DATA_ROOT/newer-life")" != "$life" ]; then file_write_durable "$DATA_ROOT/newer-life" "$life"; fi
}

# fence_try_recovery TELL: one look by a member that is held; succeeds when a person wants the cluster to go on from here, and that has begun.
# Otherwise TELL says what is held, unless the status is about such a recovery.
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

# fence_publish: a marker that was made anew is told what the data here is held for: that the cluster has formed, of which ID it need not
# know, and which life goes on. Nobody else may be there to do so, and without it nothing can be recovered. What is asked for by then was left
# over in the stack, so it is refused, and only a later request counts.
fence_publish() {
    local life data='"formed":"unknown"' request
    life=$(file_read "$DATA_ROOT/newer-life")
    if fence_is_published "$life" || ! clock_every 15 publish-fence; then return 0; fi
    if ! cluster_state_is_initialized; then
        if ! bootstrap_init_cluster_state || ! cluster_state_read || fence_is_published "$life"; then return 0; fi
    fi
    request=$(request_pending)
    if [ -z "$(cluster_state_get formed)" ] && [ -n "$request" ] && [ "$request" != "$(disk_generation)" ]; then data="$data,\"recovery-refused\":\"$request\""; fi
    if [ -n "$life" ]; then data="$data,\"recovered\":\"$life\""; fi
    cluster_state_compare_and_set "$data" || true
}

# fence_is_published LIFE: whether the marker just read says all that a member knows which is held for that life, or for none.
fence_is_published() {
    generation_is_recorded || { [ -n "$(cluster_state_get formed)" ] && [ -z "$1" ]; }
}

# fence_report_generation: what is held, why it is safe, and what to do.
fence_report_generation() {
    log_status "HELD: ConfigMap $MARKER_NAME says that the cluster lives on from another disk ($(generation_current), cluster $(cluster_state_get formed)), and no member of that life answers. etcd is not started, lest two clusters take writes; the data of $POD_NAME stays where it is. It joins once that life serves. If that life is lost, or never was, see docs/disaster-recovery.md, 'Fenced members after a recovery': correct the line, or recover from this ordinal."
}

# fence_await_rollback: before etcd starts on the data that is here, after fence_await_generation. Waits while the disk has gone back; returns when it may be
# started, when it is void, or when a recovery has begun.
fence_await_rollback() {
    if [ -e "$STATE_DIR/superseded" ] || disk_recovery_started; then return 0; fi
    while epoch_is_rolled_back; do
        FENCE_HINT=''
        epoch_record_rollback || FENCE_HINT=' The volume takes no data: mend that first, and set the word after that.'
        if [ "$STATE_WAS_READ" = yes ]; then
            if generation_disk_is_replaceable; then
                data_mark_superseded "the volume of $POD_NAME went back in time (epoch $(epoch_on_volume), it was at $(epoch_last_seen)), and the others have a quorum: the member is replaced"
                return
            fi
            if epoch_rollback_accepted || fence_try_recovery fence_report_rollback; then return; fi
            sleep 2
        fi
        cluster_state_await "HELD: the volume of $POD_NAME went back in time, and etcd is not started on it"
        STATE_WAS_READ=yes
    done
}

# fence_report_rollback: what is held, why it is safe, and what to do; FENCE_HINT is more to say.
fence_report_rollback() {
    log_status "HELD: the volume of $POD_NAME went back in time: it is at epoch $(epoch_on_volume), and was seen at $(epoch_last_seen). It may lack writes that this member acknowledged, so etcd is not started on it; nothing was changed. It is replaced as soon as the other members have a quorum. If the volumes were restored on purpose, all of them, set acceptVolumes to a new word and run pulumi up; see docs/disaster-recovery.md, 'Volume rollback'.$FENCE_HINT"
}

# fence_confirm_recovery: before etcd starts alone: returns when the word is claimed; when it counts no more, and is dropped; or when there is another.
fence_confirm_recovery() {
    REQUEST=$(file_read "$DATA_ROOT/recovering")
    until recovery_claim; do
        if [ ! -e "$DATA_ROOT/forced" ]; then
            log "not going on alone: the recovery was refused, or taken back. Nothing was changed."
            recovery_cancel
            return
        fi
        fence_after_veto
        if [ ! -e "$DATA_ROOT/recovering" ] || [ -e "$DATA_ROOT/restoring" ]; then return; fi
        REQUEST=$(file_read "$DATA_ROOT/recovering")
    done
}

# fence_after_veto: etcd may have been started alone for a request that does not count any more. Its data then knows no other member, and
# would end those of the quorum that objected: it never starts again. One look; the data is set aside once that quorum answers, and the word is
# dropped only then.
fence_after_veto() {
    if generation_disk_is_replaceable; then
        log "the recovery from $POD_NAME was refused, and a quorum serves: the data here is set aside"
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
        log_status "HELD: the recovery from $POD_NAME was refused after it had begun, and its data would end the members that objected. It stays where it is, and etcd is not started on it. The pod joins once they have a quorum ($CTL_ERROR); if they are gone for good recover from this ordinal anew, see docs/disaster-recovery.md, 'Quorum lost'."
    fi
    sleep 2
}
