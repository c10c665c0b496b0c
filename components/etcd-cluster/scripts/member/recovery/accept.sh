#!/bin/sh
# Carries out acceptVolumes. Clients have seen revisions that rolled-back volumes lack, and only a recovery can raise the revision. So
# each accepted volume reports its revision in the cluster-state ConfigMap, and the one with the highest begins a recovery.
#
# No veto is needed: a majority of the volumes is fenced, so no quorum can exist.
#
# Sets: REQUEST VOLUME_REVISION

VOLUME_REVISION=''      # cached, because reading it takes a pass over the database

# accept_step: one poll by an accepted volume, after the cluster state was read. Begins the recovery if this volume is the one.
accept_step() {
    local obstacle
    if [ "$CLUSTER_STATE_SEEN $STS_SEEN" != 'yes yes' ]; then return 0; fi
    REQUEST=$(epoch_accepted_request)
    if [ -z "$REQUEST" ]; then
        accept_report_superseded
        return
    fi
    VOLUME_REVISION=${VOLUME_REVISION:-$(accept_read_revision)}
    cluster_state_set_if_changed "accepted-$ORDINAL" "$(request_nonce "$REQUEST") $VOLUME_REVISION"
    obstacle=$(accept_obstacle)
    if [ -z "$obstacle" ]; then
        if ! accept_is_newest; then
            log_reason wait-recovery 'WAITING: the rolled-back volume is accepted. The cluster restarts from the newest volume, once a majority has reported.'
            return
        fi
        obstacle=$(preflight_obstacle)
    fi
    if [ -n "$obstacle" ]; then
        log_reason wait-recovery-blocked "acceptVolumes is blocked: $obstacle. Nothing was changed. See docs/old-volumes.md, 'Volume rollback'."
        return
    fi
    log "accepting the rolled-back volumes: $POD_NAME has the newest data, at revision $VOLUME_REVISION"
    recovery_begin
}

# accept_report_superseded: sets the status of a volume whose recovery generation has ended, as when another volume was the newest.
accept_report_superseded() {
    log_reason wait-recovery "WAITING to rejoin: the cluster was recovered ($(generation_current)), and no recovered member serves yet. If that cluster is lost, run etcd-cluster recover --member $ORDINAL."
}

# accept_read_revision: prints the revision of this volume's database, or 0 if no recovery can use it.
accept_read_revision() {
    if [ ! -e "$DATA_ROOT/joining" ] && snapshot_read_status "$DATABASE"; then snapshot_revision; else echo 0; fi
}

# accept_obstacle: prints why no rolled-back volume may be used, or nothing.
accept_obstacle() {
    local running
    running=$(pod_other_ordinals "$(cluster_state_max_members)" | text_filter_parallel accept_etcd_runs | head -n 1)
    if [ -n "$running" ]; then
        echo "the volume of $SET_NAME-$running was not rolled back, and may have newer data. Run etcd-cluster recover instead"
    elif [ -n "$(cluster_state_get recover-from)" ]; then
        # Once a later recovery is recorded, a finished request would count as pending again.
        echo 'an earlier request is still set. Run pulumi config rm recoverFrom && pulumi config rm recoverSnapshot && pulumi up'
    fi
}

# accept_etcd_runs ORDINAL: whether etcd runs in that pod, even without a leader.
accept_etcd_runs() {
    etcd_http_get "$(pod_metrics_url "$1")/livez" >/dev/null
}

# accept_is_newest: whether this volume has reported the highest revision, and the lowest ordinal with it. A majority has every write
# that was acknowledged before the volume snapshots, but the others get ACCEPT_SECONDS, because their snapshots may be later ones.
accept_is_newest() {
    local reports count
    reports=$(accept_reports | sort -k 1,1nr -k 2,2n)
    count=$(printf '%s' "$reports" | grep -c .) || true
    if [ "$count" -le $((STS_REPLICAS / 2)) ]; then return 1; fi
    if [ "$count" -lt "$STS_REPLICAS" ] && ! clock_elapsed "$(clock_first_seen "$STATE_DIR/accepted-since" "$REQUEST")" "$ACCEPT_SECONDS"; then return 1; fi
    [ "${reports%%"$NEWLINE"*}" = "$VOLUME_REVISION $ORDINAL" ]
}

# accept_reports: prints "REVISION ORDINAL" for each desired ordinal that has reported for REQUEST.
accept_reports() {
    local i
    for i in $(pod_ordinals "$STS_REPLICAS"); do
        cluster_state_get "accepted-$i" | sed -n "s/^$(request_nonce "$REQUEST") \([0-9]*\)\$/\1 $i/p"
    done
}
