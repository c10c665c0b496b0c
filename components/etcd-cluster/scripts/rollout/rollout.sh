#!/bin/sh
# The rollout Job: restarts members one at a time until all run the newest revision of the StatefulSet. It runs once per revision.
# The StatefulSet uses the OnDelete strategy because a Kubernetes rolling update checks only the pod that it has just replaced.
#
#   the client users changed        apply them as soon as a quorum serves, and exit if nothing else changed
#   an outdated pod stays unready   replace it first, unless it is a voter that the others need: it serves no clients, and
#                                   the new revision may fix it
#   all volumes are empty           give up if the stack has had a cluster, or if its store has backups; see survey.sh
#   anything else is unhealthy      wait and report why; give up after ten minutes without progress, or sooner on a terminal
#                                   cause, and leave the remaining pods on the old revision
#   healthy, a volume outdated      during a storage migration, delete that PVC and restart its pod, in the order below
#   healthy, a follower outdated    restart the one with the highest ordinal
#   healthy, the leader outdated    restart it last; its preStop hook transfers leadership
#   healthy, access was revoked     restart etcd inside each pod that has not restarted since, in the same order
#   healthy, nothing outdated       reconcile the client users, turn auth off if AUTH is off, and exit
#
# Healthy means that every desired pod is Ready and that the member list holds exactly these pods, all as started voters. A Ready
# pod is evicted rather than deleted, so that the API server checks the PodDisruptionBudget at that instant. Each stop takes the lock.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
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
. "$SCRIPTS_DIR/lib/kept.sh"
. "$SCRIPTS_DIR/job/json.sh"
. "$SCRIPTS_DIR/job/event.sh"
. "$SCRIPTS_DIR/job/observe.sh"
. "$SCRIPTS_DIR/job/classify.sh"
. "$SCRIPTS_DIR/job/causes-file.sh"
. "$SCRIPTS_DIR/job/dns.sh"
. "$SCRIPTS_DIR/job/pods.sh"
. "$SCRIPTS_DIR/job/reason.sh"
. "$SCRIPTS_DIR/job/cause.sh"
. "$SCRIPTS_DIR/job/terminal.sh"
. "$SCRIPTS_DIR/job/capacity.sh"
. "$SCRIPTS_DIR/job/lock.sh"
. "$SCRIPTS_DIR/job/disruption.sh"
. "$SCRIPTS_DIR/job/logins.sh"
. "$SCRIPTS_DIR/rollout/version.sh"
. "$SCRIPTS_DIR/rollout/health.sh"
. "$SCRIPTS_DIR/rollout/restart.sh"
. "$SCRIPTS_DIR/rollout/revocation.sh"
. "$SCRIPTS_DIR/rollout/abort.sh"
. "$SCRIPTS_DIR/rollout/wait.sh"
. "$SCRIPTS_DIR/rollout/survey.sh"
. "$SCRIPTS_DIR/rollout/certificate.sh"
. "$SCRIPTS_DIR/rollout/grants.sh"
. "$SCRIPTS_DIR/rollout/applied.sh"
. "$SCRIPTS_DIR/rollout/clients.sh"
. "$SCRIPTS_DIR/rollout/volumes.sh"
. "$SCRIPTS_DIR/rollout/metadata.sh"

NO_PROGRESS_SECONDS=${NO_PROGRESS_SECONDS:-600}  # seconds without progress before the Job fails
# A hash of everything that triggers a rollout, except the clients. The default matches no earlier rollout.
MEMBERS_TRIGGER=${MEMBERS_TRIGGER:-$POD_NAME}

# main: repeats step until the rollout is done. Progress resets the timeout.
main() {
    local changed
    trap 'exit 143' TERM INT
    # Tell the watch.sh container to exit too.
    trap 'file_write "$STATE_DIR/ended" yes || true' EXIT
    STS_REPLICAS=0 REVISION=''
    : >"$STATE_DIR/pods"
    : >"$STATE_DIR/progress"
    abort_if_no_password
    changed=$(clock_now)
    until step; do
        event_report_status
        report_count
        if made_progress; then changed=$(clock_now); fi
        if clock_elapsed "$changed" "$NO_PROGRESS_SECONDS"; then abort_with "$(abort_timeout_message)"; fi
        sleep 1
    done
    event_report_status
    report_count
    file_read "$STATE_DIR/status" >"$TERMINATION_LOG" || true
}

# report_count: counts the Ready members that need no restart, in an event that `pulumi up` shows.
report_count() {
    local i due count=0
    if [ "$STS_REPLICAS" -eq 0 ]; then return 0; fi
    due=$(
        pods_outdated
        revocation_members_due
        volumes_remaining
    )
    for i in $(pod_ordinals "$STS_REPLICAS"); do
        if pods_is_ready "$i" && ! printf '%s\n' "$due" | grep -qx "$i"; then count=$((count + 1)); fi
    done
    event_emit_once Normal Count "$count of $STS_REPLICAS members are Ready and up to date"
}

# made_progress: whether a pod of the newest revision is Ready for the first time, a member has restarted after a revocation, the
# client users were applied, which takes minutes for thousands of rules, or the replica count has a new value. A pod that flaps, or is
# recreated without becoming Ready, is not progress.
made_progress() {
    local line result=1
    {
        echo "replicas $STS_REPLICAS"
        echo "logins $(cluster_state_get logins 2>/dev/null)"
        pods_updated_uids | sed 's/^/pod /'
        echo "due $(revocation_members_due | wc -l)"
    } >"$SCRATCH_DIR/good"
    while read -r line; do
        if grep -Fqx -e "$line" "$STATE_DIR/progress"; then continue; fi
        printf '%s\n' "$line" >>"$STATE_DIR/progress"
        result=0
    done <"$SCRATCH_DIR/good"
    return "$result"
}

# step: reads the state and takes at most one action. Succeeds when the rollout is done.
step() {
    local ordinal why warning
    if ! cluster_state_read; then
        log_status "waiting: $KUBE_ERROR"
        return 1
    fi
    if ! certificate_is_mounted || certificate_is_pending; then
        certificate_poll
        abort_if_terminal
        return 1
    fi
    lock_observe
    if ! pods_read; then
        abort_if_deleted
        abort_if_too_many_replicas
        log_status "waiting: $KUBE_ERROR"
        return 1
    fi
    if [ "$STS_REPLICAS" -eq 0 ]; then
        abort_with "StatefulSet $SET_NAME is scaled to 0, so nothing was changed in etcd, including its passwords and users. Keep the current settings and run pulumi up --refresh --target '**etcd:*:*Cluster**' to start the members and apply them"
    fi
    if ! revocation_begin_for_tokens; then
        log_status "waiting: $KUBE_ERROR"
        return 1
    fi
    if clients_reconcile_if_changed; then
        if members_are_unchanged && [ -z "$(revocation_members_due)" ]; then
            log_status "the client users are up to date, and no member needs a restart"
            return 0
        fi
        # clients_reconcile has changed the cluster state. A failed read leaves an empty state, which would hide a pending recovery.
        cluster_state_read || return 1
    fi
    abort_if_vetoed
    if ! wait_for_volumes; then
        # A volume may expand only while mounted, so replace pods that are not running. During a recovery, replace only its target.
        ordinal=$(request_ordinal)
        # shellcheck disable=SC2046 # one word per ordinal
        restart_unready_pod $(pods_outdated | health_without_container | grep -x -e "${ordinal:-.*}") || true
        return 1
    fi
    cause_refresh
    if [ -n "$(request_pending)" ]; then
        wait_for_recovery
        return 1
    fi
    if bootstrap_is_held; then return 1; fi
    abort_if_migration_is_unconfirmed
    if ! volumes_read; then
        log_status "waiting: $KUBE_ERROR"
        return 1
    fi
    # shellcheck disable=SC2046 # one word per ordinal
    if volumes_replace_unready || restart_unready_pod $(pods_outdated); then return 1; fi
    abort_if_terminal
    why=$(health_problems)
    if [ -z "$why" ]; then why=$(health_split_brain); fi
    if [ -n "$why" ]; then
        warning=$(logins_warning)$(revocation_warning)
        log_status "waiting: ${why%; }${warning:+.$warning}"
        return 1
    fi
    restart_next
}

# bootstrap_is_held: whether the pods wait for the survey, of which it takes one step. Aborts if the stack has had a cluster.
bootstrap_is_held() {
    local check
    if ! all_volumes_are_empty; then return 1; fi
    if ! cluster_state_may_bootstrap; then
        delete_outdated_pods
        abort_empty_start "this stack has had a cluster, but its volumes and ConfigMap $CLUSTER_STATE_NAME were lost"
    fi
    check=$(cluster_state_due_survey) && [ -n "$check" ] || return 1
    delete_outdated_pods
    survey_step "$check"
}

# delete_outdated_pods: gives pods without data the newest revision at once, so that a restore finds the settings chosen for it.
delete_outdated_pods() {
    local i
    for i in $(pods_outdated); do
        pods_is_terminating "$i" || kube delete pod "$SET_NAME-$i" --wait=false >/dev/null || log "cannot delete the pod: $KUBE_ERROR"
    done
}

# all_volumes_are_empty: whether every desired pod has reported an empty volume, and there is no cluster to join.
all_volumes_are_empty() {
    local i
    if [ -n "$(cluster_state_get formed)${JOIN_EXISTING:-}" ]; then return 1; fi
    for i in $(pod_ordinals "$STS_REPLICAS"); do
        case $(cluster_state_get "member-$i") in
            'empty '*) ;;
            *) return 1 ;;
        esac
    done
}

# restart_next: restarts one member of the healthy cluster, or finishes. A pod whose volume is replaced gets the newest revision too.
restart_next() {
    local ordinal outdated
    outdated=$(volumes_outdated)
    # shellcheck disable=SC2046,SC2086 # one word per ordinal
    ordinal=$(restart_pick_next ${outdated:-$(pods_outdated)})
    if [ -z "$ordinal" ] && ! revocation_is_pending && [ -n "$(revocation_members_due)" ]; then
        restart_in_pod
        return 1
    fi
    if [ -z "$ordinal" ]; then
        finish
        return
    fi
    # disruption_others_stay runs outside the lock, because the repair of a deleted PVC needs the lock. A storage migration restarts the
    # member with the deleted PVC first.
    if { [ -n "$STORAGE_MIGRATION" ] || disruption_others_stay "$ordinal"; } && restart_stop "$ordinal" restart_member "$ordinal"; then
        log_status "restarting $SET_NAME-$ordinal${outdated:+ with a new volume}"
    else
        log_status "waiting to restart $SET_NAME-$ordinal: $KUBE_ERROR"
    fi
    return 1
}

# restart_member ORDINAL: stops that member, and in a storage migration deletes its PVC first.
restart_member() {
    volumes_release "$1" && restart_evict "$1"
}

# members_are_unchanged: whether an earlier rollout has finished with the same settings, apart from the clients.
members_are_unchanged() {
    [ "$(cluster_state_get rolled-out)" = "$MEMBERS_TRIGGER" ] && [ -z "$(pods_outdated)" ]
}

# finish: runs the steps after the last restart. Auth is turned off only now, because an outdated member would turn it on again.
finish() {
    if ! clients_reconcile; then
        log_status "waiting: all members run revision $REVISION, but the client users could not be updated: $CTL_ERROR"
        return 1
    fi
    # clients_reconcile may have just revoked access.
    if [ -n "$(revocation_members_due)" ]; then return 1; fi
    if [ "$AUTH" = off ] && ! etcd_ctl "$VOTER" auth disable >/dev/null; then
        log_status "waiting: all members run revision $REVISION, but auth could not be turned off: $CTL_ERROR"
        return 1
    fi
    if ! resume_writes; then
        log_status "waiting: all members run revision $REVISION, but the alarms could not be checked or disarmed: $CTL_ERROR"
        return 1
    fi
    if ! volumes_finish || ! metadata_apply; then
        log_status "waiting: all members run revision $REVISION, but their volumes could not be updated: $KUBE_ERROR"
        return 1
    fi
    if ! revocation_release || ! cluster_state_ensure rolled-out "$MEMBERS_TRIGGER"; then
        log_status "waiting: all members run revision $REVISION, but the cluster state could not be updated: $KUBE_ERROR"
        return 1
    fi
    log_reason "rolled-out replicas=$STS_REPLICAS" "all $STS_REPLICAS members run revision $REVISION"
}

# resume_writes: disarms the alarm of an abandoned rollback. etcdctl can only disarm all alarms, so no other may be active.
resume_writes() {
    etcd_ctl "$VOTER" alarm list >"$SCRATCH_DIR/alarms" || return 1
    if [ "$(sed 's/ *$//' "$SCRATCH_DIR/alarms")" != "$ROLLBACK_ALARM" ]; then return 0; fi
    log 'an unfinished rollback has stopped client writes; resuming them'
    etcd_ctl "$VOTER" alarm disarm >/dev/null
}

main "$@"
