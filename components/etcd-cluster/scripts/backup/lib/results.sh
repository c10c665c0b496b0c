#!/bin/sh
# How a backup tells what came of it, outside of its own pod, which is gone soon: the last results in one ConfigMap (RESULTS_NAME), from
# which `npm run status`, the metrics and a change that waits for a backup have them, and one event of the StatefulSet for each run, also
# one of several tries. That nothing can be told is never a failure: the backup is what it is.
#
# The ConfigMap is at most 2 KB:
#
# running        the Job's UID, and the step that it is at
# proven         where the newest proven backup is
# proven-run     the UID of the Job that made it
# proven-taken   when its snapshot was taken, as a date; proven-time: the same in seconds since 1970
# proven-size    in bytes
# proven-revision
# failed         the last failure: one word for its cause, and a text
# failed-run     the UID of the Job that failed; failed-time: when, in seconds since 1970
#
# Sets: no globals

# results_write LINES: writes into that ConfigMap; LINES is JSON without its braces.
results_write() {
    if [ -z "${RESULTS_NAME:-}" ]; then return 0; fi
    if ! kube patch configmap "$RESULTS_NAME" --field-manager=etcd-pods --type=merge -p "{\"data\":{$1}}" >/dev/null; then
        log "ConfigMap $RESULTS_NAME was not written, so others do not hear of this: $KUBE_ERROR"
    fi
}

# results_record_step: that this step has begun.
results_record_step() {
    results_write "\"running\":\"${JOB_UID:-} $(results_step_name)\""
}

# results_record_failure CAUSE TEXT: that this try has failed.
results_record_failure() {
    results_write "\"failed\":\"$(text_json_escape "$(printf '%s: %s' "$1" "$2" | cut -c 1-700)")\",\"failed-run\":\"${JOB_UID:-}\",\"failed-time\":\"$(date -u +%s)\""
    event_emit_result Warning BackupFailed "$1: $2"
}

# results_record_success WHERE: that there is a new proven backup.
results_record_success() {
    results_write "\"proven\":\"$1\",\"proven-run\":\"${JOB_UID:-}\",\"proven-taken\":\"$(facts_get taken)\",\"proven-time\":\"$(facts_get time)\",\"proven-size\":\"$(facts_get size)\",\"proven-revision\":\"$(facts_get revision)\""
}

# results_step_name: which of the steps this script is.
results_step_name() {
    local name="${0##*/}"
    printf '%s' "${name%.sh}"
}
