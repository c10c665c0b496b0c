#!/bin/sh
# Brings all members to the newest revision of the StatefulSet, one at a time, and ends. Runs as a Job, once for each
# revision; the StatefulSet itself replaces nothing (update strategy OnDelete), because its own rolling update looks at the
# pod that it has just replaced and at no other.
#
#   an outdated pod that is not Ready, for a while   goes first: it serves nobody, and the new revision may be its cure;
#                                                    but not when it is a voter that the others need
#   anything else not well                           wait, and say what for; give up, say why, and leave the rest on the old
#                                                    revision: after ten minutes, or sooner when only a person can mend it
#   all well, a follower is outdated                 the one of the highest ordinal goes
#   all well, the leader is outdated                 goes last; its preStop hands leadership over
#   all well, nothing is outdated                    users of applications become what is declared; done
#
# Well means: every wanted pod is Ready, and the member list is exactly them, all started voters. A Ready pod is evicted,
# not deleted, so that the API server asks the PodDisruptionBudget at that very instant.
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
. "$SCRIPTS_DIR/job/event.sh"
. "$SCRIPTS_DIR/job/observe.sh"
. "$SCRIPTS_DIR/job/classify.sh"
. "$SCRIPTS_DIR/job/dns.sh"
. "$SCRIPTS_DIR/job/pods.sh"
. "$SCRIPTS_DIR/job/cause.sh"
. "$SCRIPTS_DIR/job/terminal.sh"
. "$SCRIPTS_DIR/rollout/version.sh"
. "$SCRIPTS_DIR/rollout/health.sh"
. "$SCRIPTS_DIR/rollout/restart.sh"
. "$SCRIPTS_DIR/rollout/abort.sh"
. "$SCRIPTS_DIR/rollout/wait.sh"
. "$SCRIPTS_DIR/rollout/certificate.sh"
. "$SCRIPTS_DIR/rollout/clients.sh"

PATIENCE=${PATIENCE:-600}                 # seconds in which nothing gets better after which a hold is a failure
VERDICT=${VERDICT:-/dev/termination-log}  # what it says last is shown by `kubectl describe` and by Pulumi

# main: step by step; the clock starts anew whenever something got better.
main() {
    local changed
    trap 'exit 143' TERM INT
    # The container beside this one ends when this one has.
    trap 'file_write "$STATE_DIR/ended" yes || true' EXIT
    mkdir -p "$STATE_DIR"
    STS_REPLICAS=0 REVISION=''
    : >"$STATE_DIR/pods"
    : >"$STATE_DIR/progress"
    changed=$(clock_now)
    until step; do
        event_report_status
        if made_progress; then changed=$(clock_now); fi
        if clock_elapsed "$changed" "$PATIENCE"; then abort_with "$(abort_timeout_message)"; fi
        sleep 1
    done
    event_report_status
    file_read "$STATE_DIR/status" >"$VERDICT" || true
}

# made_progress: whether something has got better: a pod of the newest revision is Ready that was not before, or another number is wanted.
# A pod that comes and goes, or is made anew again and again, is no progress.
made_progress() {
    local line result=1
    {
        echo "replicas $STS_REPLICAS"
        awk -v revision="$REVISION" '$3 == revision && $4 == "True" { print "pod", $2 }' "$STATE_DIR/pods"
    } >"$STATE_DIR/good"
    while read -r line; do
        if grep -Fqx -e "$line" "$STATE_DIR/progress"; then continue; fi
        printf '%s\n' "$line" >>"$STATE_DIR/progress"
        result=0
    done <"$STATE_DIR/good"
    return "$result"
}

# step: one look and at most one act. Returns 0 when everything is done.
step() {
    local ordinal why
    if ! certificate_is_mounted; then
        certificate_poll
        abort_if_terminal
        return 1
    fi
    if ! pods_read; then
        abort_if_deleted
        abort_if_too_many_replicas
        log_status "waiting: $KUBE_ERROR"
        return 1
    fi
    if [ "$STS_REPLICAS" -eq 0 ]; then
        abort_with "StatefulSet $SET_NAME is scaled to 0, so nothing was changed in etcd: its passwords and clients are what they were. Keep the settings as they are and run pulumi up --refresh, which starts the members and applies them"
    fi
    if ! cluster_state_read; then
        log_status "waiting: $KUBE_ERROR"
        return 1
    fi
    abort_if_vetoed
    if ! wait_for_volumes; then
        # What does not run mounts no volume, and a disk may only grow once it is mounted. A recovery waits for one alone.
        ordinal=$(request_ordinal)
        # shellcheck disable=SC2046 # one word an ordinal
        restart_unready_pod $(pods_outdated | health_without_container | grep -x -e "${ordinal:-.*}") || true
        return 1
    fi
    cause_refresh
    if [ -n "$(request_pending)" ]; then
        wait_for_recovery
        return 1
    fi
    # shellcheck disable=SC2046 # one word an ordinal
    if restart_unready_pod $(pods_outdated); then return 1; fi
    abort_if_terminal
    why=$(health_problems)
    if [ -z "$why" ]; then why=$(health_split_brain); fi
    if [ -n "$why" ]; then
        log_status "waiting: ${why%; }"
        return 1
    fi
    ordinal=$(restart_pick_next)
    if [ -z "$ordinal" ]; then
        if ! clients_reconcile; then
            log_status "waiting: all members run revision $REVISION, and users of applications are not what they are to be: $CTL_ERROR"
            return 1
        fi
        log_status "all $STS_REPLICAS members run revision $REVISION"
        return 0
    fi
    if restart_evict "$ordinal"; then log_status "restarting $SET_NAME-$ordinal"; else log_status "waiting to restart $SET_NAME-$ordinal: $KUBE_ERROR"; fi
    return 1
}

main "$@"
