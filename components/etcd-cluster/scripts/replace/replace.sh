#!/bin/sh
# The CronJob that gives a member a new volume once its node has been gone for DELAY_SECONDS. The new pod joins by itself.
#
#   no member is lost                   report one that is down for another reason, and exit
#   lost.sh forbids the replacement     report why; the delay starts again
#   the delay has not passed            record how long the member has been lost
#   otherwise                           take the lock, check again, record the intent, delete the PVC and then the pod
#
# Each run polls until the next run replaces it. The delay counts only time that a run has observed, on its own monotonic clock.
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
. "$SCRIPTS_DIR/job/json.sh"
. "$SCRIPTS_DIR/job/event.sh"
. "$SCRIPTS_DIR/job/pods.sh"
. "$SCRIPTS_DIR/job/lock.sh"
. "$SCRIPTS_DIR/job/disruption.sh"
. "$SCRIPTS_DIR/replace/lost.sh"

: "${DELAY_SECONDS:?}"
POLL_SECONDS=${POLL_SECONDS:-10}

# main: polls while a member is lost, until the Job's deadline at most.
main() {
    trap 'exit 0' TERM INT
    COUNTED=''
    while poll; do
        sleep "$POLL_SECONDS" &
        wait $!
    done
}

# poll: applies the table in this file's header once. Fails if no member is lost.
poll() {
    if ! observe; then
        COUNTED=''
        log_status "waiting: $KUBE_ERROR"
        return 0
    fi
    conclude
    if ! lost_choose "$DELETED"; then
        report_other
        return
    fi
    if ! lost_is_replaceable; then
        COUNTED=''
        report_objection
    elif [ "$CLAIM_GOING" = no ] && ! has_waited; then
        report Warning MemberLost "$SET_NAME-$LOST has lost its node, and gets a new volume once that has lasted for $DELAY_SECONDS s"
    elif lock_run replace; then
        report Warning MemberReplacing "deleted the PVC and the pod of $SET_NAME-$LOST. It joins again with a new volume"
    else
        log_status "waiting to replace $SET_NAME-$LOST: $KUBE_ERROR"
    fi
}

# observe: reads the cluster, and sets UNFINISHED and DELETED to the ordinal and the PVC's UID of a replacement that has begun.
observe() {
    local phase rest
    lost_read || return 1
    cluster_state_get replaced >"$SCRATCH_DIR/answer"
    read -r phase UNFINISHED DELETED rest <"$SCRATCH_DIR/answer" || true
    if [ "$phase" != begun ] || ! text_is_number "$UNFINISHED"; then UNFINISHED='' DELETED=''; fi
}

# conclude: records the end of the unfinished replacement, once its member serves or is no longer desired.
conclude() {
    local claim
    if [ -z "$UNFINISHED" ]; then return 0; fi
    claim=$(lost_serving_claim "$UNFINISHED")
    if [ "$claim" = "$DELETED" ] || [ "$UNFINISHED" -ge "$STS_REPLICAS" ]; then
        cluster_state_set_if_changed replaced ''
    elif [ -n "$claim" ]; then
        report Normal MemberReplaced "$SET_NAME-$UNFINISHED serves again, with a new volume"
        cluster_state_set_if_changed replaced "done $UNFINISHED $DELETED $(date -u +%s)"
    fi
}

# has_waited: updates the recorded time for which LOST has been lost, and succeeds if it has reached the delay. A run reads the record
# only once and then adds its own time, so two concurrent runs do not count double.
has_waited() {
    local phase ordinal evidence seconds
    if [ "$COUNTED" != "$EVIDENCE" ]; then
        cluster_state_get replacement >"$SCRATCH_DIR/answer"
        read -r phase ordinal evidence seconds <"$SCRATCH_DIR/answer" || true
        if [ "$phase $ordinal $evidence" != "waiting $LOST $EVIDENCE" ] || ! text_is_number "${seconds%% *}"; then seconds=0; fi
        COUNTED=$EVIDENCE SINCE=$(($(clock_now) - ${seconds%% *}))
    fi
    seconds=$(($(clock_now) - SINCE))
    cluster_state_set_if_changed replacement "waiting $LOST $EVIDENCE $seconds $DELAY_SECONDS"
    [ "$seconds" -ge "$DELAY_SECONDS" ]
}

# replace: repeats all checks, and deletes the PVC and the pod of LOST. A pod on a dead node would never finish stopping, so it gets no
# grace period, unlike a pod that has come back. Fails with KUBE_ERROR.
replace() {
    local decided="$EVIDENCE $CLAIM_GOING"
    observe || return 1
    if ! lost_choose "$DELETED" || [ "$EVIDENCE $CLAIM_GOING" != "$decided" ] || ! lost_is_replaceable; then
        KUBE_ERROR='the cluster has just changed'
        return 1
    fi
    cluster_state_set replaced "begun $LOST $CLAIM_UID $(date -u +%s)" &&
        disruption_delete "persistentvolumeclaims/datadir-$SET_NAME-$LOST" "$CLAIM_UID" &&
        disruption_delete "pods/$SET_NAME-$LOST" "$LOST_POD_UID" "$(if [ "$STATE" = lost ]; then echo 0; fi)"
}

# report_other: reports a member that is down but not lost. Succeeds if another poll must come first, because a pod that is being
# recreated is missing for a moment.
report_other() {
    if ! lost_choose_other; then
        cluster_state_set_if_changed replacement ''
    elif [ "$COUNTED" != "other $LOST" ]; then
        COUNTED="other $LOST"
        if cluster_state_get replacement | grep -q '^waiting '; then cluster_state_set_if_changed replacement ''; fi
        return 0
    else
        report_objection
    fi
    return 1
}

# report_objection: records and reports why LOST is not replaced.
report_objection() {
    cluster_state_set_if_changed replacement "blocked $LOST $(json_escape "$OBJECTION")"
    report Warning MemberReplacementBlocked "$SET_NAME-$LOST is not replaced: ${OBJECTION#* }"
}

# report TYPE REASON TEXT: logs TEXT and writes it as an event about the StatefulSet, unless the last report had the same text.
report() {
    if [ "$3" != "${REPORTED:-}" ]; then
        log "$3"
        event_emit_result "$@"
    fi
    REPORTED=$3
}

main "$@"
