#!/bin/sh
# Takes a verified backup before a scale-down, a storage migration or a change of the etcd image. It runs as a Job that Pulumi
# waits for before it updates the StatefulSet, and it detects those changes by reading the live StatefulSet.
#
#   any other change, or a new cluster    succeeds at once
#   the backup is verified                succeeds
#   no quorum, and only a new image       succeeds with a warning: a login needs a quorum, and the new image may be the fix
#   it fails, BEFORE_CHANGE=require       fails, and so does `pulumi up`; the StatefulSet and its pods are unchanged
#   it fails, BEFORE_CHANGE=try           succeeds with a warning
#
# The backup is a separate Job (BACKUP_JOB) that Pulumi creates suspended. Resuming it needs permission for that one Job, whereas
# permission to create Jobs would give access to everything in the namespace.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"
. "$SCRIPTS_DIR/lib/text.sh"
. "$SCRIPTS_DIR/lib/file.sh"
. "$SCRIPTS_DIR/lib/clock.sh"
. "$SCRIPTS_DIR/lib/log.sh"
. "$SCRIPTS_DIR/lib/kube.sh"
. "$SCRIPTS_DIR/job/json.sh"
. "$SCRIPTS_DIR/job/event.sh"
. "$SCRIPTS_DIR/job/observe.sh"

: "${BACKUP_JOB:?}" "${BEFORE_CHANGE:?}" "${RESULTS_NAME:?}" "${DESIRED_REPLICAS:?}" "${DESIRED_IMAGE:?}"
TRIES=${TRIES:-2}                         # attempts of the backup, because the store may be briefly unavailable
ANSWER_SECONDS=${ANSWER_SECONDS:-120}     # timeout for the API server
BEGIN_SECONDS=${BEGIN_SECONDS:-180}       # timeout for the backup pod to start: its image, volume or Secret may be missing
BACK_OFF=600                              # longest delay before Kubernetes replaces a Job's failed pod
LONGEST=${LONGEST:-3600}                  # timeout for the whole backup

# main: runs the backup if the change needs one.
main() {
    local why
    trap 'exit 143' TERM INT
    await_statefulset
    why=$(backup_reason)
    if [ -z "$why" ]; then
        allow_change 'this change needs no backup'
        return
    fi
    log_status "taking a backup first because $why"
    observe_events
    resume
    follow
}

# await_statefulset: reads the StatefulSet and sets IMAGE. A missing StatefulSet counts as zero replicas.
await_statefulset() {
    local started
    started=$(clock_now)
    until kube_read_statefulset && read_image; do
        case $KUBE_ERROR in
            *'(NotFound)'*)
                STS_REPLICAS=0 IMAGE=''
                return
                ;;
        esac
        if clock_elapsed "$started" "$ANSWER_SECONDS"; then exit_without_backup "cannot read the StatefulSet: $KUBE_ERROR"; fi
        sleep 1
    done
}

# read_image: sets IMAGE to the etcd image in the live pod template.
read_image() {
    kube get statefulset "$SET_NAME" -o 'jsonpath={.spec.template.spec.containers[?(@.name=="etcd")].image}' >"$SCRATCH_DIR/answer" || return 1
    IMAGE=$(cat "$SCRATCH_DIR/answer")
}

# backup_reason: prints why this change needs a backup, or nothing.
backup_reason() {
    if [ "$STS_REPLICAS" -eq 0 ]; then
        return 0
    elif [ "$DESIRED_REPLICAS" -lt "$STS_REPLICAS" ]; then
        printf '%s of %s members will be removed' $((STS_REPLICAS - DESIRED_REPLICAS)) "$STS_REPLICAS"
    elif [ -n "${STORAGE_MIGRATION:-}" ]; then
        printf 'the members will move to volumes of %s' "$STORAGE_MIGRATION"
    elif [ "$DESIRED_IMAGE" != "$IMAGE" ]; then
        printf 'the members will run %s instead of %s' "$DESIRED_IMAGE" "$IMAGE"
    fi
}

# resume: resumes the backup Job. An interrupted gate may have resumed it already.
resume() {
    local started
    started=$(clock_now)
    until read_job && clear_results && kube patch job "$BACKUP_JOB" --field-manager=etcd-pods --type=merge -p '{"spec":{"suspend":false}}' >/dev/null; do
        if text_contains '(NotFound)' "$KUBE_ERROR"; then
            exit_without_backup "$KUBE_ERROR. To create it again, run pulumi up --refresh --target '**etcd:*:*Cluster**'"
        fi
        if clock_elapsed "$started" "$ANSWER_SECONDS"; then exit_without_backup "cannot start the backup Job: $KUBE_ERROR"; fi
        sleep 1
    done
    FAILED_BEFORE=$JOB_FAILED
}

# clear_results: clears the results of an earlier `pulumi up`. A running Job keeps its step, which it reports only once.
clear_results() {
    local data='"failed-run":""'
    if [ "$JOB_SUSPENDED" = yes ]; then data="$data,\"running\":\"\""; fi
    kube patch configmap "$RESULTS_NAME" --field-manager=etcd-pods --type=merge -p "{\"data\":{$data}}" >/dev/null
}

# read_job: sets BACKUP_UID, JOB_FAILED (the number of failed pods), JOB_DONE and JOB_SUSPENDED (yes or no).
read_job() {
    kube get job "$BACKUP_JOB" -o 'jsonpath={.metadata.uid} f{.status.failed} c{.status.succeeded} s{.spec.suspend}' >"$SCRATCH_DIR/answer" || return 1
    # shellcheck disable=SC2046 # four words by construction
    set -- $(cat "$SCRATCH_DIR/answer")
    BACKUP_UID=$1 JOB_FAILED=${2#f} JOB_DONE=no JOB_SUSPENDED=no
    if [ "$4" = strue ]; then JOB_SUSPENDED=yes; fi
    JOB_FAILED=${JOB_FAILED:-0}
    if [ "$3" = c1 ]; then JOB_DONE=yes; fi
}

# read_results: reads the results ConfigMap; see backup-restore/steps/results.ts.
read_results() {
    # shellcheck disable=SC2016 # the $ signs belong to the template
    kube get configmap "$RESULTS_NAME" -o 'go-template={{range $k, $v := .data}}{{$k}} {{$v}}{{"\n"}}{{end}}' >"$STATE_DIR/results"
}

# result KEY: prints one value that read_results saw, or nothing.
result() {
    awk -v key="$1" '$1 == key { sub(/^[^ ]+ /, ""); print; exit }' "$STATE_DIR/results"
}

# are_enough_ready: prints yes if a majority of the members is Ready, so that only the backup pod fails to reach them, or if the
# API server does not answer. Otherwise prints no.
are_enough_ready() {
    if ! kube get statefulset "$SET_NAME" -o 'jsonpath={.status.readyReplicas}' >"$SCRATCH_DIR/answer"; then
        echo yes
        return
    fi
    if [ "$(($(cat "$SCRATCH_DIR/answer") + 0))" -gt $((STS_REPLICAS / 2)) ]; then echo yes; else echo no; fi
}

# follow: waits until the backup succeeds or fails.
follow() {
    local started step has_started=no limit="$BEGIN_SECONDS"
    started=$(clock_now)
    if [ "$FAILED_BEFORE" -gt 0 ]; then limit=$((limit + BACK_OFF)); fi
    while :; do
        if read_job && read_results; then
            # Suspending the Job would stop its pod, so the gate waits until the Job is done. A verified backup counts even if retention
            # then fails.
            if [ "$JOB_DONE" = yes ] || { [ "$(result proven-run)" = "$BACKUP_UID" ] && [ "$JOB_FAILED" -gt "$FAILED_BEFORE" ]; }; then
                allow_change "backup $(result proven) is verified; the change can proceed"
                return
            fi
            if is_volume_new; then
                yield_to_volume_job
                continue
            fi
            # Removing members would make a lost quorum worse, and new volumes cannot fix it.
            if [ -z "${STORAGE_MIGRATION:-}" ] && [ "$(result failed-run)" = "$BACKUP_UID" ] && [ "$DESIRED_REPLICAS" -ge "$STS_REPLICAS" ]; then
                case "$(are_enough_ready) $(result failed)" in
                    'no no-source:'*)
                        warn "no backup was taken before this change because the cluster has no quorum: $(result failed). The change proceeds, since it may be the fix"
                        return
                        ;;
                esac
            fi
            if [ $((JOB_FAILED - FAILED_BEFORE)) -ge "$TRIES" ]; then
                if [ "$(result failed-run)" = "$BACKUP_UID" ]; then exit_without_backup "$(result failed)"; fi
                exit_without_backup "the backup pods failed without a message; see kubectl describe job $BACKUP_JOB"
            fi
            step=$(result running)
            if [ "${step%% *}" = "$BACKUP_UID" ]; then
                has_started=yes
                log_status "waiting: the backup before this change is at step ${step#* }"
            elif [ "$has_started" = yes ]; then
                log_status 'waiting: the backup before this change is running, and so is another backup'
            elif clock_elapsed "$started" "$limit"; then
                exit_without_backup "the backup pod did not start within $limit s: $(pod_problem)"
            else
                log_status "waiting: for the pod of the backup before this change: $(pod_problem)"
            fi
        fi
        if clock_elapsed "$started" "$LONGEST"; then exit_without_backup "the backup did not finish within $LONGEST s"; fi
        event_report_status
        # Each poll starts kubectl twice, which takes CPU from the backup.
        sleep 2
    done
}

# is_volume_new: whether the backup failed on a volume that is not writable yet; see own-volume.sh.
is_volume_new() {
    case "$(result failed-run) $(result failed)" in
        "$BACKUP_UID new-volume:"*) [ -n "${VOLUME_JOB:-}" ] ;;
        *) return 1 ;;
    esac
}

# yield_to_volume_job: pauses the backup until VOLUME_JOB has suspended itself. Their retries would otherwise always overlap.
yield_to_volume_job() {
    local started
    started=$(clock_now)
    suspend_job
    log_status "waiting: Job $VOLUME_JOB is making the new volume writable"
    until [ "$(kube get job "$VOLUME_JOB" -o 'jsonpath={.spec.suspend}')" = true ]; do
        if clock_elapsed "$started" "$BEGIN_SECONDS"; then exit_without_backup "$(result failed)"; fi
        event_report_status
        sleep 1
    done
    resume
}

# pod_problem: prints the latest warning about the backup Job or its pod since this script started.
pod_problem() {
    local event
    if observe_is_due; then observe_events; fi
    event=$(observe_last_job_event "$BACKUP_JOB")
    if [ -n "$event" ] && observe_is_new_event "$event"; then
        observe_get text "$event"
    else
        printf 'no problem is reported; see kubectl -n %s describe pod --selector=job-name=%s' "$POD_NAMESPACE" "$BACKUP_JOB"
    fi
}

# suspend_job: suspends the backup Job again, as Pulumi created it. This stops a running pod; a completed Job stays completed.
suspend_job() {
    if [ -z "${BACKUP_UID:-}" ]; then return 0; fi
    kube patch job "$BACKUP_JOB" --field-manager=etcd-pods --type=merge -p '{"spec":{"suspend":true}}' >/dev/null || log "cannot suspend Job $BACKUP_JOB again: $KUBE_ERROR"
}

# allow_change TEXT: lets the change proceed.
allow_change() {
    log_status "$1"
    event_report_status
    suspend_job
    printf '%s\n' "$1" >"$TERMINATION_LOG" || true
}

# warn TEXT: lets the change proceed, with a warning event.
warn() {
    event_emit Warning Unprotected "$1"
    allow_change "$1"
}

# exit_without_backup WHY: fails the Job, or with BEFORE_CHANGE=try lets the change proceed with a warning.
exit_without_backup() {
    local text
    if [ "$BEFORE_CHANGE" != require ]; then
        warn "no backup was taken before this change: $1. The change proceeds because backup.beforeChange is $BEFORE_CHANGE"
        exit 0
    fi
    text="no member was changed: a scale-down, a storage migration or a new etcd image requires a backup, and the backup failed: $1. Fix that and run pulumi up again, or proceed without a backup: pulumi config set --path backup.beforeChange try"
    log "$text"
    event_emit Warning Failed "$text"
    suspend_job
    printf '%s\n' "$text" >"$TERMINATION_LOG" || true
    exit 1
}

main "$@"
