#!/bin/sh
# Second container of the rollout pod. It runs in the shell image, so it can report why the etcd image of rollout.sh cannot be
# pulled, and fail the Job if that is terminal; Kubernetes would retry forever. It exits once rollout.sh runs. With cert-manager
# it stays until the certificate is issued, because a container's exit makes the kubelet refresh the Secret mounts.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"
. "$SCRIPTS_DIR/lib/text.sh"
. "$SCRIPTS_DIR/lib/file.sh"
. "$SCRIPTS_DIR/lib/clock.sh"
. "$SCRIPTS_DIR/lib/log.sh"
. "$SCRIPTS_DIR/lib/kube.sh"
. "$SCRIPTS_DIR/lib/cluster-state.sh"
. "$SCRIPTS_DIR/job/json.sh"
. "$SCRIPTS_DIR/job/event.sh"
. "$SCRIPTS_DIR/job/observe.sh"
. "$SCRIPTS_DIR/job/classify.sh"
. "$SCRIPTS_DIR/job/causes-file.sh"
. "$SCRIPTS_DIR/job/terminal.sh"
. "$SCRIPTS_DIR/job/logins.sh"

LONGEST=${LONGEST:-1200}                  # maximum run time in seconds: the pod cannot finish while this container runs
ROLLOUT_DIR=$STATE_DIR
env_use_state_dir "$STATE_DIR/watch"      # the containers have separate PID namespaces, so $$ is not unique

# main: checks the image pull every few seconds until rollout.sh runs.
main() {
    local began
    trap 'exit 143' TERM INT
    began=$(clock_now)
    until is_done || clock_elapsed "$began" "$LONGEST"; do
        if [ ! -e "$ROLLOUT_DIR/pods" ] && observe_is_due; then check_image; fi
        sleep 1
    done
}

# is_done: whether rollout.sh has started and is not waiting for cert-manager.
is_done() {
    if [ ! -e "$ROLLOUT_DIR/pods" ]; then return 1; fi
    [ -z "${CERTIFICATES:-}" ] || [ -e "$ROLLOUT_DIR/certified" ] || [ -e "$ROLLOUT_DIR/ended" ]
}

# check_image: reports a failed image pull, and fails the Job if it is terminal.
check_image() {
    local text
    : >"$STATE_DIR/causes"
    observe_events
    text=$(pull_failure)
    if [ -z "$text" ]; then return 0; fi
    printf -- '- image %s the etcd image cannot be pulled: %s\n' "$(classify_image "$text")" "$text" >"$STATE_DIR/causes"
    log_status "waiting: the etcd image cannot be pulled: $text"
    event_report_status
    text=$(terminal_cause)
    if [ -n "$text" ]; then end_job "$(causes_file_get text "$text")"; fi
}

# pull_failure: prints the kubelet's latest image error for this pod.
pull_failure() {
    local text
    text=$(observe_last_event Pod "$POD_NAME" "${POD_UID:-}" Failed 'Failed to pull image')
    if [ -z "$text" ]; then text=$(observe_last_event Pod "$POD_NAME" "${POD_UID:-}" InspectFailed ''); fi
    if [ -z "$text" ]; then text=$(observe_last_event Pod "$POD_NAME" "${POD_UID:-}" ErrImageNeverPull ''); fi
    printf '%s' "$text"
}

# end_job TEXT: fails the Job by shortening its deadline, because the rollout container never starts and so cannot fail.
end_job() {
    cluster_state_read || true
    log_status "gave up: $1. No member was restarted.$(logins_warning) Fix the cause and run pulumi up again"
    event_emit Warning Failed "$(file_read "$STATE_DIR/status")"
    printf '%s\n' "$(file_read "$STATE_DIR/status")" >"$TERMINATION_LOG" || true
    kube patch job "$JOB_NAME" --type=merge -p '{"spec":{"activeDeadlineSeconds":1}}' >/dev/null || log "cannot stop the Job: $KUBE_ERROR"
}

main "$@"
