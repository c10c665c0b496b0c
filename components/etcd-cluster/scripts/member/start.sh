#!/bin/sh
# Process 1 of the etcd container: decides how etcd may start, runs it, and judges why it ended.
#
#      what is found                                      what is done
#   0  what cannot be listed or read                      wait; it is not taken for empty
#   1  a WAL, of another identity                         wait beside it, untouched
#   2  etcd ended by itself, its data is there, and a     restore that
#      snapshot is to be restored here instead
#   3  the restore of a snapshot was begun                carry it on
#   4  the word was given to go on alone                  claim it in the marker, if it still counts, until etcd starts
#                                                         that way; data that a refused one has changed is held, and
#                                                         set aside once a quorum answers
#   5  a WAL, but for row 6                               one look at the marker, if there is an API server: hold, where it
#                                                         names another life of the cluster, or a later time of this disk;
#                                                         else start; ask nobody
#   6  a WAL that counts no more, and a quorum that       set it aside, and go on as without one
#      says so now: its own ID is absent from the list
#      of its own cluster; a life that it was not part
#      of serves; the disk went back in time; the
#      join failed; or etcd found the data corrupt
#   7  none, and the marker is unreadable                 wait
#   8  none, and a snapshot is to be restored             restore it if it is here, else wait
#   9  none, never formed, all disks empty                start `new`
#  10  none, never formed, otherwise                      wait
#  11  none, formed or to join a foreign cluster, and no  wait; never form a new one
#      voter answers
#  12  none, formed, my URL not in the list               add as a learner, start `existing`
#  13  none, formed, my entry is the one made for this    start under that entry
#      disk and no etcd ever ran on it
#  14  none, formed, my entry otherwise                   remove it (if a quorum stays), then 12
#
# 9 and 10 are `bootstrap_step` (lib/formation.sh), 11 to 14 `join_step` (lib/join.sh). Deciding and duties run in the background, so that TERM
# is answered at once at every point.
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
. "$SCRIPTS_DIR/member/volume.sh"
. "$SCRIPTS_DIR/member/expiry.sh"
. "$SCRIPTS_DIR/member/disk.sh"
. "$SCRIPTS_DIR/member/plan.sh"
. "$SCRIPTS_DIR/member/data.sh"
. "$SCRIPTS_DIR/member/crash.sh"
. "$SCRIPTS_DIR/member/identity.sh"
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
. "$SCRIPTS_DIR/member/recovery/fence.sh"
. "$SCRIPTS_DIR/member/recovery/restore.sh"
. "$SCRIPTS_DIR/member/reconcile/round.sh"
. "$SCRIPTS_DIR/member/reconcile/publish.sh"
. "$SCRIPTS_DIR/member/reconcile/address.sh"
. "$SCRIPTS_DIR/member/reconcile/v2.sh"
. "$SCRIPTS_DIR/member/reconcile/auth.sh"
. "$SCRIPTS_DIR/member/reconcile/downgrade.sh"
. "$SCRIPTS_DIR/member/reconcile/surplus.sh"
. "$SCRIPTS_DIR/member/reconcile/reconcile.sh"

# main: decide, launch, judge, for ever.
main() {
    local result began
    mkdir -p "$STATE_DIR"
    log_phase waiting
    rm -f "$STATE_DIR"/last-* "$STATE_DIR/surplus" "$STATE_DIR/no-surplus" "$STATE_DIR/starting" "$STATE_DIR/begun"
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

# decide: walks the rows of the table, again and again, until one of them has planned how etcd starts. A row that finds nothing, or
# has done its part, leaves the rest to those below. Not in functions of their own whose result is asked for: there errexit would not
# hold, and what cannot be written must end all this.
decide() {
    local looks=0
    AGAIN=no          # what was just written may be all that was missing
    # What makes data void is asked anew each time.
    rm -f "$STATE_DIR/superseded"
    forget_lost_data
    while :; do
        volume_await_readable                                              # 0
        identity_refuse_foreign_data                                                # 1
        if should_restore_snapshot; then recovery_begin; fi                # 2
        if [ -e "$DATA_ROOT/restoring" ]; then restore_resume; fi       # 3
        if [ -e "$DATA_ROOT/recovering" ]; then                            # 4
            fence_confirm_recovery
            if [ ! -e "$DATA_ROOT/recovering" ] || [ -e "$DATA_ROOT/restoring" ]; then continue; fi
        fi
        if disk_has_wal; then
            if [ ! -e "$DATA_ROOT/recovering" ]; then                      # 5
                fence_await_generation
                fence_await_rollback
                if disk_recovery_started; then continue; fi
                adoption_await_compatible_version
            fi
            if ! data_is_obsolete; then
                plan_write restart "$SET_NAME-$ORDINAL=$(pod_peer_url "$ORDINAL")"
                return
            fi
            data_quarantine                                                      # 6
        fi
        if start_without_data && plan_exists; then return; fi               # 7 to 14
        if [ "$AGAIN" = yes ]; then
            AGAIN=no
            continue
        fi
        looks=$((looks + 1))
        # Each look takes from the processor what others need to come up; a pod that waits for long asks less often.
        if [ "$looks" -lt 60 ]; then sleep 0.5; else sleep 2; fi
    done
}

# forget_lost_data: notes about data that is no more, lest they are taken for notes about what comes.
forget_lost_data() {
    if ! disk_has_wal; then rm -f "$STATE_DIR/exited" "$STATE_DIR/fenced"; fi
}

# should_restore_snapshot: whether this is the member to restore a snapshot, and its etcd ended by itself: one that cannot even
# start never gets to its duties, and wrecked data is what snapshots are for.
should_restore_snapshot() {
    if [ ! -e "$STATE_DIR/exited" ] || ! disk_has_wal || [ -e "$DATA_ROOT/restoring" ]; then return 1; fi
    cluster_state_read && request_wants_snapshot && preflight_recovery
}

# start_without_data: one look by a pod that has none. Succeeds when etcd may start, or a restore was begun.
start_without_data() {
    if ! volume_is_writable; then return 1; fi
    if ! cluster_state_read; then
        log_status "WAITING: cannot read ConfigMap $MARKER_NAME: $KUBE_ERROR. Without it nobody knows whether the cluster ever formed, and this pod has no data; nothing is started."
        return 1
    fi
    if ! cluster_state_is_initialized; then
        # Whoever joins has data soon, and before the marker knows it.
        if bootstrap_init_cluster_state "$([ -n "${JOIN_EXISTING:-}" ] || echo empty)"; then AGAIN=yes; fi
        return 1
    fi
    # Also in a cluster that never formed: nothing does before the snapshot is there.
    if request_wants_snapshot; then
        restore_or_wait
    elif [ -n "$(cluster_state_get formed)${JOIN_EXISTING:-}" ]; then
        join_step
    else
        bootstrap_step
    fi
}

# handle_exit STATUS SECONDS: etcd has ended after that long. Returns when it is to be started again in this container.
handle_exit() {
    rm -f "$STATE_DIR/auth-verified"
    if [ "$TERMINATING" = yes ]; then
        record_clean_stop
        exit 0
    fi
    if [ -e "$STATE_DIR/leaving" ]; then return; fi
    file_write "$STATE_DIR/exited" "$1"
    count_failed_join "$1"
    if [ "$2" -ge 60 ]; then PAUSE=1; fi
    data_prune_quarantine || true
    log_phase waiting
    log_status "etcd ended by itself with status $1 after $2 s"
    if crash_is_failure "$1"; then crash_report "$1" "$2"; fi
    sleep "$PAUSE" &
    process_run_child $! || true
    if [ "$PAUSE" -lt 15 ]; then PAUSE=$((PAUSE * 2)); fi
}

# record_clean_stop: a copy of the volume from before this moment is older than what the member acknowledged.
record_clean_stop() {
    if epoch_increment; then epoch_publish || true; fi
}

# count_failed_join STATUS: a learner that crashes before it is a voter; see data_join_failed.
count_failed_join() {
    local failures
    failures=$(file_read "$DATA_ROOT/joining")
    if text_is_number "$failures" && [ "$1" -ne 0 ]; then file_write "$DATA_ROOT/joining" $((failures + 1)) || true; fi
}

# idle_after_leaving: this member has left the cluster; nothing may start until the kubelet ends the pod. It may have had another end: a container
# that is restarted while `replicas` is lower for a moment takes the flag along, and the pod lives on.
idle_after_leaving() {
    log_status 'left the cluster; waiting for the pod to be stopped'
    log_phase waiting
    while [ "$TERMINATING" = no ] && [ -e "$STATE_DIR/leaving" ]; do
        sleep 10 &
        process_run_child $! || true
        cancel_leaving &
        process_run_child $! || true
    done
}

# cancel_leaving: takes the flag back when the pod lives well past its grace period, and its ordinal is wanted.
cancel_leaving() {
    local since
    since=$(file_read "$STATE_DIR/leaving")
    if ! clock_elapsed "$since" 240 || ! kube_read_statefulset; then return 0; fi
    if [ "$STS_LIVE" = yes ] && [ "$ORDINAL" -lt "$STS_REPLICAS" ]; then
        log "this pod was to leave, was not stopped, and is wanted (replicas $STS_REPLICAS): starting again"
        rm -f "$STATE_DIR/leaving"
    fi
}

main "$@"
