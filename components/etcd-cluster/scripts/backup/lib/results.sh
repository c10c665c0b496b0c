#!/bin/sh
# Reports the outcome of a backup, because its pod is soon gone: in the results ConfigMap (RESULTS_NAME; scripts/README.md lists
# its keys), which `etcd-cluster status`, serve.sh and gate.sh read, and in one StatefulSet event per Job. A backup never fails because
# its outcome cannot be reported.

# results_write FIELDS: merges FIELDS, a JSON object without its braces, into the ConfigMap.
results_write() {
    if [ -z "${RESULTS_NAME:-}" ]; then return 0; fi
    if ! kube patch configmap "$RESULTS_NAME" --field-manager=etcd-pods --type=merge -p "{\"data\":{$1}}" >/dev/null; then
        log "cannot record the result in ConfigMap $RESULTS_NAME: $KUBE_ERROR"
    fi
}

# results_record_step: records that this step has started.
results_record_step() {
    results_write "\"running\":\"${JOB_UID:-} $(results_step_name)\""
}

# results_record_failure CAUSE TEXT: records that this attempt failed. TEXT is cut so that the ConfigMap stays below 2 KB.
results_record_failure() {
    results_write "\"failed\":\"$(json_escape "$(printf '%s: %s' "$1" "$2" | cut -c 1-700)")\",\"failed-run\":\"${JOB_UID:-}\",\"failed-time\":\"$(date -u +%s)\""
    event_emit_result Warning BackupFailed "$1: $2"
}

# results_record_success PATH: records a new verified backup.
results_record_success() {
    results_write "\"proven\":\"$1\",\"proven-run\":\"${JOB_UID:-}\",\"proven-taken\":\"$(facts_get taken)\",\"proven-time\":\"$(facts_get time)\",\"proven-size\":\"$(facts_get size)\",\"proven-revision\":\"$(facts_get revision)\""
}

# results_step_name: prints the name of the running step.
results_step_name() {
    local name="${0##*/}"
    printf '%s' "${name%.sh}"
}
