#!/bin/sh
# Beside rollout.sh, in the same pod, but in the image that brings the shell: says why the image of etcd, in which rollout.sh runs, cannot
# be pulled, and ends the Job when it never can be: Kubernetes itself would try for ever. Ends as soon as rollout.sh runs, and with a
# certificate of cert-manager when that has been issued: the end of a container makes the kubelet bring what has come into a Secret.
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
. "$SCRIPTS_DIR/job/classify.sh"
. "$SCRIPTS_DIR/job/terminal.sh"

LONGEST=${LONGEST:-1200}                  # seconds after which it ends in any case: the pod ends when all its containers have
ROLLOUT_DIR=$STATE_DIR
STATE_DIR=$STATE_DIR/watch                # two process tables, so the numbers of processes do not tell their files apart

# main: looks every few seconds.
main() {
    local began
    trap 'exit 143' TERM INT
    mkdir -p "$STATE_DIR"
    began=$(clock_now)
    until is_done || clock_elapsed "$began" "$LONGEST"; do
        if [ ! -e "$ROLLOUT_DIR/pods" ] && observe_is_due; then check_image; fi
        sleep 1
    done
}

# is_done: whether rollout.sh runs, and has its certificate if it needs one of cert-manager, or has ended.
is_done() {
    if [ ! -e "$ROLLOUT_DIR/pods" ]; then return 1; fi
    [ -z "${CERTIFICATES:-}" ] || [ -e "$ROLLOUT_DIR/certified" ] || [ -e "$ROLLOUT_DIR/ended" ]
}

# check_image: what the kubelet says of this pod's images.
check_image() {
    local text
    : >"$STATE_DIR/causes"
    observe_events
    text=$(pull_failure)
    if [ -z "$text" ]; then return 0; fi
    printf -- '- image %s the image of etcd cannot be pulled: %s\n' "$(classify_image "$text")" "$text" >"$STATE_DIR/causes"
    log_status "waiting: the image of etcd cannot be pulled: $text"
    event_report_status
    text=$(terminal_cause)
    if [ -n "$text" ]; then end_job "$(printf '%s' "$text" | cut -d ' ' -f 4-)"; fi
}

# pull_failure: what the kubelet said last about an image that did not come.
pull_failure() {
    local text
    text=$(observe_last_event Pod "$POD_NAME" "${POD_UID:-}" Failed 'Failed to pull image')
    if [ -z "$text" ]; then text=$(observe_last_event Pod "$POD_NAME" "${POD_UID:-}" InspectFailed ''); fi
    if [ -z "$text" ]; then text=$(observe_last_event Pod "$POD_NAME" "${POD_UID:-}" ErrImageNeverPull ''); fi
    printf '%s' "$text"
}

# end_job TEXT: there is no container whose end would be the Job's failure, so its time is up.
end_job() {
    log_status "gave up: $1. No member was restarted. Mend that, and run pulumi up again"
    event_emit Warning Failed "$(file_read "$STATE_DIR/status")"
    printf '%s\n' "$(file_read "$STATE_DIR/status")" >"${VERDICT:-/dev/termination-log}" || true
    kube patch job "$JOB_NAME" --type=merge -p '{"spec":{"activeDeadlineSeconds":1}}' >/dev/null || log "the Job was not ended: $KUBE_ERROR"
}

main "$@"
