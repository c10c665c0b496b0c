#!/bin/sh
# Before a change: has a backup made, and proven, while nothing of the change has reached the cluster yet. Runs as a Job, which Pulumi waits
# for before it changes the StatefulSet. What wants one is asked of the StatefulSet itself: members that are to leave, and another image of etcd.
#
#   nothing of that                    done: a first start, more members, and all other settings wait for nothing
#   it is made                         done
#   nobody serves, and none is to go   done, and said loudly: without a quorum there is no login, and another image may be the cure
#   it fails, BEFORE_CHANGE=require    this Job fails, and with it `pulumi up`; the StatefulSet and its pods are as they were
#   it fails, BEFORE_CHANGE=try        done, and said loudly
#
# The backup is another Job (BACKUP_JOB), which Pulumi made and suspended: to resume one Job by its name is all the right that it takes, where
# the right to create Jobs would be one to everything in the namespace.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"
. "$SCRIPTS_DIR/lib/text.sh"
. "$SCRIPTS_DIR/lib/file.sh"
. "$SCRIPTS_DIR/lib/clock.sh"
. "$SCRIPTS_DIR/lib/log.sh"
. "$SCRIPTS_DIR/lib/kube.sh"
. "$SCRIPTS_DIR/job/event.sh"
. "$SCRIPTS_DIR/job/observe.sh"

: "${BACKUP_JOB:?}" "${BEFORE_CHANGE:?}" "${RESULTS_NAME:?}" "${WANTED_REPLICAS:?}" "${WANTED_IMAGE:?}"
VERDICT=${VERDICT:-/dev/termination-log}  # what it says last is shown by `kubectl describe` and by Pulumi
TRIES=${TRIES:-2}                         # a store may be away for a moment
ANSWER_SECONDS=${ANSWER_SECONDS:-120}     # for the API server to answer
BEGIN_SECONDS=${BEGIN_SECONDS:-180}       # for the backup's pod to begin: its image, its volume and its Secret may be missing
BACK_OFF=600                              # so long Kubernetes may wait before it makes the next pod of a Job whose pods have failed
LONGEST=${LONGEST:-3600}                  # for the backup

# main: look, and have it made if it is wanted.
main() {
    local why
    trap 'exit 143' TERM INT
    mkdir -p "$STATE_DIR"
    await_statefulset
    why=$(backup_reason)
    if [ -z "$why" ]; then
        finish 'this change needs no backup first'
        return
    fi
    log_status "a backup is made first, for $why"
    observe_events
    resume
    follow
}

# await_statefulset: reads it, with the image of etcd in IMAGE. One that is not there is one without replicas.
await_statefulset() {
    local began
    began=$(clock_now)
    until kube_read_statefulset && read_image; do
        case $KUBE_ERROR in
            *'(NotFound)'*)
                STS_REPLICAS=0 IMAGE=''
                return
                ;;
        esac
        if clock_elapsed "$began" "$ANSWER_SECONDS"; then fail "the StatefulSet cannot be read: $KUBE_ERROR"; fi
        sleep 1
    done
}

# read_image: the image that members are to run as things are.
read_image() {
    kube get statefulset "$SET_NAME" -o 'jsonpath={.spec.template.spec.containers[?(@.name=="etcd")].image}' >"$STATE_DIR/answer" || return 1
    IMAGE=$(cat "$STATE_DIR/answer")
}

# backup_reason: prints what of the change is not to be done without one; nothing: none of it.
backup_reason() {
    if [ "$STS_REPLICAS" -eq 0 ]; then return 0; fi
    if [ "$WANTED_REPLICAS" -lt "$STS_REPLICAS" ]; then
        printf '%s of %s members are to leave' $((STS_REPLICAS - WANTED_REPLICAS)) "$STS_REPLICAS"
    elif [ "$WANTED_IMAGE" != "$IMAGE" ]; then
        printf 'members are to run %s instead of %s' "$WANTED_IMAGE" "$IMAGE"
    fi
}

# resume: lets the backup's Job run. It may run already, for a gate that was ended.
resume() {
    local began
    began=$(clock_now)
    until read_job && clear_results && kube patch job "$BACKUP_JOB" --field-manager=etcd-pods --type=merge -p '{"spec":{"suspend":false}}' >/dev/null; do
        if clock_elapsed "$began" "$ANSWER_SECONDS"; then fail "its Job cannot be started: $KUBE_ERROR"; fi
        sleep 1
    done
    FAILED_BEFORE=$JOB_FAILED
}

# clear_results: what the backup said in an earlier `pulumi up` counts no more, but for the step that it is at, which it says only once.
clear_results() {
    local data='"failed-run":""'
    if [ "$JOB_SUSPENDED" = yes ]; then data="$data,\"running\":\"\""; fi
    kube patch configmap "$RESULTS_NAME" --field-manager=etcd-pods --type=merge -p "{\"data\":{$data}}" >/dev/null
}

# read_job: sets BACKUP_UID, JOB_FAILED (how many pods have failed), JOB_DONE and JOB_SUSPENDED (yes or no).
read_job() {
    kube get job "$BACKUP_JOB" -o 'jsonpath={.metadata.uid} f{.status.failed} c{.status.succeeded} s{.spec.suspend}' >"$STATE_DIR/answer" || return 1
    # shellcheck disable=SC2046 # four words by construction
    set -- $(cat "$STATE_DIR/answer")
    BACKUP_UID=$1 JOB_FAILED=${2#f} JOB_DONE=no JOB_SUSPENDED=no
    if [ "$4" = strue ]; then JOB_SUSPENDED=yes; fi
    JOB_FAILED=${JOB_FAILED:-0}
    if [ "$3" = c1 ]; then JOB_DONE=yes; fi
}

# read_results: what the backup says of itself: see backup-report.sh.
read_results() {
    # shellcheck disable=SC2016 # the $ signs belong to the template
    kube get configmap "$RESULTS_NAME" -o 'go-template={{range $k, $v := .data}}{{$k}} {{$v}}{{"\n"}}{{end}}' >"$STATE_DIR/results"
}

# result KEY: one line of that, or nothing.
result() {
    awk -v key="$1" '$1 == key { sub(/^[^ ]+ /, ""); print; exit }' "$STATE_DIR/results"
}

# are_enough_ready: prints yes or no: whether Kubernetes finds a majority of members Ready. Then it is the backup's pod that does not get through.
# An API server that does not answer has not said no.
are_enough_ready() {
    if ! kube get statefulset "$SET_NAME" -o 'jsonpath={.status.readyReplicas}' >"$STATE_DIR/answer"; then
        echo yes
        return
    fi
    if [ "$(($(cat "$STATE_DIR/answer") + 0))" -gt $((STS_REPLICAS / 2)) ]; then echo yes; else echo no; fi
}

# follow: until the backup has ended, one way or the other.
follow() {
    local began step has_begun=no limit="$BEGIN_SECONDS"
    began=$(clock_now)
    if [ "$FAILED_BEFORE" -gt 0 ]; then limit=$((limit + BACK_OFF)); fi
    while :; do
        if read_job && read_results; then
            # Proven is not done: to suspend the Job now would end its pod. One that then failed to delete old ones is a backup all the same.
            if [ "$JOB_DONE" = yes ] || { [ "$(result proven-run)" = "$BACKUP_UID" ] && [ "$JOB_FAILED" -gt "$FAILED_BEFORE" ]; }; then
                finish "backup $(result proven) is proven; the change may go on"
                return
            fi
            # Members that leave while there is no quorum would make it worse.
            if [ "$(result failed-run)" = "$BACKUP_UID" ] && [ "$WANTED_REPLICAS" -ge "$STS_REPLICAS" ]; then
                case "$(are_enough_ready) $(result failed)" in
                    'no no-source:'*)
                        warn "no backup was made before this change, for nobody can log in without a quorum: $(result failed). The change goes on, as it may be the cure"
                        return
                        ;;
                esac
            fi
            if [ $((JOB_FAILED - FAILED_BEFORE)) -ge "$TRIES" ]; then
                if [ "$(result failed-run)" = "$BACKUP_UID" ]; then fail "$(result failed)"; fi
                fail "its pods failed, and did not say why: kubectl describe job $BACKUP_JOB"
            fi
            step=$(result running)
            if [ "${step%% *}" = "$BACKUP_UID" ]; then
                has_begun=yes
                log_status "waiting: a backup is made before this change, and is at the step ${step#* }"
            elif [ "$has_begun" = yes ]; then
                log_status 'waiting: a backup is made before this change, and another one beside it'
            elif clock_elapsed "$began" "$limit"; then
                fail "its pod has not begun within $limit s: $(pod_problem)"
            else
                log_status "waiting: a backup is to be made before this change, and its pod has not begun: $(pod_problem)"
            fi
        fi
        if clock_elapsed "$began" "$LONGEST"; then fail "it was not done within $LONGEST s"; fi
        event_report_status
        sleep 1
    done
}

# pod_problem: the latest that Kubernetes has to say against the backup's pod, since this script began.
pod_problem() {
    local event
    if observe_is_due; then observe_events; fi
    event=$(awk -v job="$BACKUP_JOB" '($2 == "Pod" && index($3, job "-") == 1) || ($2 == "Job" && $3 == job) { last = $0 } END { print last }' "$STATE_DIR/events")
    if [ -n "$event" ] && observe_is_new_event "$event"; then
        text_quoted 6 "$event"
    else
        printf 'see kubectl describe pod --selector=job-name=%s' "$BACKUP_JOB"
    fi
}

# suspend_job: the backup's Job is again as Pulumi made it; a pod of it that still runs ends. One that is done stays done.
suspend_job() {
    if [ -z "${BACKUP_UID:-}" ]; then return 0; fi
    kube patch job "$BACKUP_JOB" --field-manager=etcd-pods --type=merge -p '{"spec":{"suspend":true}}' >/dev/null || log "Job $BACKUP_JOB was not suspended again: $KUBE_ERROR"
}

# finish TEXT: the change may go on.
finish() {
    log_status "$1"
    event_report_status
    suspend_job
    printf '%s\n' "$1" >"$VERDICT" || true
}

# warn TEXT: likewise, but somebody should know.
warn() {
    event_emit Warning Unprotected "$1"
    finish "$1"
}

# fail WHY: there is no backup. Ends this script.
fail() {
    local text
    if [ "$BEFORE_CHANGE" != require ]; then
        warn "no backup was made before this change: $1. The change goes on, for backup.beforeChange is $BEFORE_CHANGE"
        exit 0
    fi
    text="nothing was changed, and no member was touched: a backup is to be there before members leave or run another version, and none could be made: $1. Mend that, and run pulumi up again; or do without one: pulumi config set --path backup.beforeChange try"
    log "$text"
    event_emit Warning Failed "$text"
    suspend_job
    printf '%s\n' "$text" >"$VERDICT" || true
    exit 1
}

main "$@"
