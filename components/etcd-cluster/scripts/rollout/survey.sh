#!/bin/sh
# Keeps a new stack from starting empty beside its own backups. Its pods do not bootstrap until the cluster state has the key `surveyed`.
# The rollout has no credentials for the store, so it resumes a suspended Job, which records its finding in an annotation of its own
# and suspends itself; see backup-restore/commands/survey.ts. A cluster that has data never runs that Job.

SURVEY_JOB=$SET_NAME-backup-survey
SURVEY_SECONDS=${SURVEY_SECONDS:-300}     # for the survey's pod to pull its images, mount its volume and read the store

# survey_step CHECK: one poll while the bootstrap waits for the survey. CHECK is the value of backup.check.
survey_step() {
    local finding
    if [ ! -e "$STATE_DIR/survey-since" ]; then
        survey_start
        return
    fi
    finding=$(kube get job "$SURVEY_JOB" -o 'jsonpath={.metadata.annotations.etcd-cluster/finding}') || true
    case $finding in
        empty) survey_permit_bootstrap ;;
        'found: '*) abort_empty_start "the store has backups of $SET_NAME. ${finding#* }" ;;
        'unreadable: '*) survey_handle_failure "$1" "${finding#* }" ;;
        *) survey_await "$1" ;;
    esac
}

# survey_start: resumes the Job, and removes the finding of an earlier `pulumi up`.
survey_start() {
    if survey_patch '{"metadata":{"annotations":{"etcd-cluster/finding":null}},"spec":{"suspend":false}}'; then
        file_write "$STATE_DIR/survey-since" "$(clock_now)"
    elif text_contains '(NotFound)' "$KUBE_ERROR"; then
        abort_with "cannot search the store for backups before the first start: $KUBE_ERROR. To recreate the Job, run pulumi up --refresh --target '**etcd:*:*Cluster**'"
    else
        log_status "waiting: cannot resume Job $SURVEY_JOB: $KUBE_ERROR"
    fi
}

# survey_await CHECK: reports the wait, and ends it after SURVEY_SECONDS.
survey_await() {
    local event problem=''
    event=$(observe_last_job_event "$SURVEY_JOB")
    if [ -n "$event" ] && observe_is_new_event "$event"; then problem=": $(observe_get text "$event")"; fi
    log_status "waiting: Job $SURVEY_JOB is searching the store for backups of $SET_NAME before the first start$problem"
    if ! clock_elapsed "$(file_read "$STATE_DIR/survey-since")" "$SURVEY_SECONDS"; then return 0; fi
    survey_patch '{"spec":{"suspend":true}}' || log "cannot suspend Job $SURVEY_JOB: $KUBE_ERROR"
    survey_handle_failure "$1" "Job $SURVEY_JOB did not answer within $SURVEY_SECONDS s$problem"
}

# survey_handle_failure CHECK WHY: aborts because the store is unreadable, unless backup.check is off.
survey_handle_failure() {
    local why
    why=$(printf '%s' "${2%.}" | cut -c 1-500)
    if [ "$1" != off ]; then
        abort_with "refused to start an empty cluster: the store may have backups of $SET_NAME, and cannot be read: $why. Fix that and run pulumi up again. See docs/backups.md, 'The first start'"
    fi
    event_emit_once Warning Unprotected "starting without data because backup.check is off, although the store cannot be read: $why"
    survey_permit_bootstrap
}

# survey_permit_bootstrap: lets the pods bootstrap. The next poll repeats a failed write.
survey_permit_bootstrap() {
    if cluster_state_set surveyed yes; then log_status 'starting a new cluster'; else log_status "waiting: $KUBE_ERROR"; fi
}

# survey_patch JSON: patches the Job; fails with KUBE_ERROR.
survey_patch() {
    kube patch job "$SURVEY_JOB" --field-manager=etcd-pods --type=merge -p "$1" >/dev/null
}
