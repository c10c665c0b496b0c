#!/bin/sh
# Process 1 of the etcd container: decides how etcd may start, runs it, and handles its exit.
#
#      condition                                           action
#   0  the volume cannot be listed or read                 wait; never treat it as empty
#   1  a WAL of another or a destroyed stack               wait, and leave the data alone, until takeover.sh accepts it
#   2  etcd exited, its data exists, and a snapshot        restore the snapshot
#      is to be restored on this ordinal
#   3  a snapshot restore was started                      resume it
#   4  a recovery from this member's data was started      claim it in the cluster state if it is still valid; apply the WAL,
#                                                          then restore the database; if it was refused after it changed the
#                                                          data, stay fenced and quarantine the data once a quorum answers
#   5  a WAL, except for row 6                             read the cluster state once, if the API server answers; fence if it
#                                                          shows another recovery generation or a volume rollback, or if the data
#                                                          comes from another namespace; else start
#   6  a WAL, and a serving quorum confirms that it is     quarantine it, and continue without a WAL
#      obsolete: member removed, generation superseded,
#      volume rolled back, join failed, or data corrupt
#   7  no WAL, cluster state unreadable                    wait
#   8  no WAL, a snapshot is to be restored                restore it if it is on this volume, else wait
#   9  no WAL, never bootstrapped, all volumes empty       start `new`, if Pulumi permits it
#  10  no WAL, never bootstrapped, otherwise               wait
#  11  no WAL, a cluster exists (ours or a foreign one     wait; never bootstrap
#      to join), no voter answers
#  12  no WAL, this pod is not in the member list          add it as a learner, start `existing`
#  13  no WAL, its entry was created for this volume       start with that entry
#      and etcd never ran with it
#  14  no WAL, any other entry for this pod                remove the entry if a quorum remains, then row 12
#
# Rows 9 and 10 are bootstrap_step, and rows 11 to 14 are join_step. The decision and the reconcile loop run in the background, so
# that TERM is always handled at once.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/member/process.sh"
. "$SCRIPTS_DIR/lib/env.sh"
. "$SCRIPTS_DIR/lib/text.sh"
. "$SCRIPTS_DIR/lib/file.sh"
. "$SCRIPTS_DIR/lib/clock.sh"
. "$SCRIPTS_DIR/lib/log.sh"
. "$SCRIPTS_DIR/lib/pod.sh"
. "$SCRIPTS_DIR/lib/kube.sh"
. "$SCRIPTS_DIR/lib/cluster-state.sh"
. "$SCRIPTS_DIR/lib/request.sh"
. "$SCRIPTS_DIR/lib/etcd.sh"
. "$SCRIPTS_DIR/lib/membership.sh"
. "$SCRIPTS_DIR/lib/pvc.sh"
. "$SCRIPTS_DIR/lib/snapshot.sh"
. "$SCRIPTS_DIR/lib/kept.sh"
. "$SCRIPTS_DIR/lib/password.sh"
. "$SCRIPTS_DIR/lib/root.sh"
. "$SCRIPTS_DIR/member/volume.sh"
. "$SCRIPTS_DIR/member/expiry.sh"
. "$SCRIPTS_DIR/member/disk.sh"
. "$SCRIPTS_DIR/member/plan.sh"
. "$SCRIPTS_DIR/member/free-space.sh"
. "$SCRIPTS_DIR/member/quarantine.sh"
. "$SCRIPTS_DIR/member/data.sh"
. "$SCRIPTS_DIR/member/crash.sh"
. "$SCRIPTS_DIR/member/identity.sh"
. "$SCRIPTS_DIR/member/takeover.sh"
. "$SCRIPTS_DIR/member/protect.sh"
. "$SCRIPTS_DIR/member/inherit.sh"
. "$SCRIPTS_DIR/member/stall.sh"
. "$SCRIPTS_DIR/member/sample.sh"
. "$SCRIPTS_DIR/member/leadership.sh"
. "$SCRIPTS_DIR/member/scale-down.sh"
. "$SCRIPTS_DIR/member/launch.sh"
. "$SCRIPTS_DIR/member/bootstrap/report.sh"
. "$SCRIPTS_DIR/member/bootstrap/bootstrap.sh"
. "$SCRIPTS_DIR/member/bootstrap/adoption.sh"
. "$SCRIPTS_DIR/member/bootstrap/learner.sh"
. "$SCRIPTS_DIR/member/bootstrap/join.sh"
. "$SCRIPTS_DIR/member/recovery/generation.sh"
. "$SCRIPTS_DIR/member/recovery/epoch.sh"
. "$SCRIPTS_DIR/member/recovery/snapshot-file.sh"
. "$SCRIPTS_DIR/member/recovery/veto.sh"
. "$SCRIPTS_DIR/member/recovery/preflight.sh"
. "$SCRIPTS_DIR/member/recovery/recovery.sh"
. "$SCRIPTS_DIR/member/recovery/accept.sh"
. "$SCRIPTS_DIR/member/recovery/fence.sh"
. "$SCRIPTS_DIR/member/recovery/restore.sh"
. "$SCRIPTS_DIR/member/reconcile/round.sh"
. "$SCRIPTS_DIR/member/reconcile/publish.sh"
. "$SCRIPTS_DIR/member/reconcile/address.sh"
. "$SCRIPTS_DIR/member/reconcile/v2.sh"
. "$SCRIPTS_DIR/member/reconcile/auth.sh"
. "$SCRIPTS_DIR/member/reconcile/downgrade.sh"
. "$SCRIPTS_DIR/member/reconcile/streams.sh"
. "$SCRIPTS_DIR/member/reconcile/reconcile.sh"

# main: decides, launches etcd and handles its exit, until the pod is stopped.
main() {
    local result began
    log_phase waiting
    rm -f "$STATE_DIR"/last-* "$STATE_DIR/surplus" "$STATE_DIR/no-surplus" "$STATE_DIR/starting" "$STATE_DIR/begun" "$STATE_DIR/stalled"
    PAUSE=1
    while :; do
        if [ "$TERMINATING" = yes ]; then exit 0; fi
        if [ -e "$STATE_DIR/leaving" ]; then
            idle_after_leaving
            continue
        fi
        rm -f "$STATE_DIR/plan"
        decide &
        result=0
        process_run_child $! || result=$?
        if [ "$TERMINATING" = yes ]; then exit 0; fi
        if ! plan_exists; then
            log "deciding how to start failed with status $result; trying again"
            sleep 1
            continue
        fi
        began=$(clock_now)
        result=0
        launch_etcd || result=$?
        handle_exit "$result" "$(clock_age "$began")"
    done
}

# decide: walks the table in this file's header until a row writes a plan. The rows are not separate functions whose status is tested,
# because errexit would be off in them, and a failed write must abort the decision.
decide() {
    local attempts=0
    AGAIN=no          # set after a write that may unblock the next attempt
    # Whether the data is superseded must be confirmed again for every start.
    rm -f "$STATE_DIR/superseded"
    forget_lost_data
    while :; do
        volume_await_readable                                              # 0
        identity_refuse_foreign_data                                       # 1
        if should_restore_snapshot; then recovery_begin; fi                # 2
        if [ -e "$DATA_ROOT/restoring" ]; then restore_resume; fi          # 3
        if [ -e "$DATA_ROOT/recovering" ]; then                            # 4
            fence_confirm_recovery
            if [ ! -e "$DATA_ROOT/recovering" ] || [ -e "$DATA_ROOT/restoring" ]; then continue; fi
            if recovery_is_applied; then
                restore_own_database
                continue
            fi
        fi
        if disk_has_wal; then
            if [ ! -e "$DATA_ROOT/recovering" ]; then                      # 5
                fence_await_namespace
                if disk_recovery_started; then continue; fi
                fence_await_generation
                fence_await_rollback
                if disk_recovery_started; then continue; fi
                adoption_await_compatible_version
            fi
            if ! data_is_obsolete; then
                address_record_counts
                plan_write restart "$SET_NAME-$ORDINAL=$(pod_peer_url "$ORDINAL")"
                return
            fi
            data_quarantine                                                # 6
        fi
        if start_without_data && plan_exists; then return; fi              # 7 to 14
        if [ "$AGAIN" = yes ]; then
            AGAIN=no
            continue
        fi
        attempts=$((attempts + 1))
        # Polling takes CPU from starting members, so it slows down after a while. It is always slow while joining another cluster,
        # whose members are serving clients.
        if [ "$attempts" -lt 60 ] && [ -z "${JOIN_EXISTING:-}" ]; then sleep 0.5; else sleep 2; fi
    done
}

# forget_lost_data: removes state files about data that is gone, so that they are not applied to new data.
forget_lost_data() {
    if ! disk_has_wal; then rm -f "$STATE_DIR/exited" "$STATE_DIR/fenced"; fi
}

# should_restore_snapshot: whether etcd exited and this member is to restore a snapshot. The reconcile loop cannot check this when
# the data is too damaged for etcd to start, which is when a snapshot is needed.
should_restore_snapshot() {
    if [ ! -e "$STATE_DIR/exited" ] && ! recovery_is_applied; then return 1; fi
    if ! disk_has_wal || [ -e "$DATA_ROOT/restoring" ]; then return 1; fi
    cluster_state_read && request_wants_snapshot && preflight_recovery
}

# start_without_data: one attempt by a pod without data. Succeeds if etcd may start or a restore was started.
start_without_data() {
    if ! volume_is_writable; then
        if quarantine_exists && cluster_state_read; then quarantine_prune; fi
        return 1
    fi
    if ! cluster_state_read; then
        log_reason wait-api "WAITING: cannot read ConfigMap $CLUSTER_STATE_NAME: $KUBE_ERROR. This pod has no data and cannot tell whether a cluster exists, so etcd is not started."
        return 1
    fi
    if ! cluster_state_is_initialized; then
        # A pod that joins an existing cluster must not report empty: it has data before the cluster state shows it.
        if bootstrap_init_cluster_state "$([ -n "${JOIN_EXISTING:-}" ] || echo empty)"; then AGAIN=yes; fi
        return 1
    fi
    # A pending restore also blocks the bootstrap.
    if request_wants_snapshot; then
        restore_or_wait
    elif [ -n "$(cluster_state_get formed)${JOIN_EXISTING:-}" ]; then
        join_step
    else
        bootstrap_step
    fi
}

# handle_exit STATUS SECONDS: handles etcd's exit after SECONDS. Returns if etcd is to be restarted in this container.
handle_exit() {
    rm -f "$STATE_DIR/auth-verified" "$STATE_DIR/stalled"
    if [ "$TERMINATING" = yes ]; then
        record_clean_stop
        exit 0
    fi
    if [ -e "$STATE_DIR/leaving" ]; then return; fi
    file_write "$STATE_DIR/exited" "$1"
    count_failed_join "$1"
    if [ "$2" -ge "$STABLE_RUN_SECONDS" ]; then PAUSE=1; fi
    free_space_reclaim "$(quarantine_needed_kb)" || true
    log_phase waiting
    if launch_asked_for_restart; then return; fi
    log_reason queued "etcd exited after $2 s with status $1"
    if crash_is_failure "$1"; then crash_report "$1" "$2"; fi
    sleep "$PAUSE" &
    process_run_child $! || true
    if [ "$PAUSE" -lt 15 ]; then PAUSE=$((PAUSE * 2)); fi
}

# record_clean_stop: raises the epoch, because any earlier copy of the volume may lack writes that the member acknowledged.
record_clean_stop() {
    if epoch_increment; then epoch_publish || true; fi
}

# count_failed_join STATUS: counts a learner's crashes for data_join_failed.
count_failed_join() {
    local failures
    failures=$(file_read "$DATA_ROOT/joining")
    if text_is_number "$failures" && [ "$1" -ne 0 ]; then file_write "$DATA_ROOT/joining" $((failures + 1)) || true; fi
}

# idle_after_leaving: keeps etcd stopped until the kubelet ends the pod. That may never happen: if only the container restarted
# while `replicas` was briefly lower, the pod lives on with the `leaving` flag set.
idle_after_leaving() {
    log_reason leaving 'left the cluster; waiting for the pod to be stopped'
    log_phase waiting
    while [ "$TERMINATING" = no ] && [ -e "$STATE_DIR/leaving" ]; do
        sleep 10 &
        process_run_child $! || true
        scale_down_cancel_if_overdue &
        process_run_child $! || true
    done
}

main "$@"
