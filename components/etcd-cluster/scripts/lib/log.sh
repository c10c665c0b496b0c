#!/bin/sh
# The log, and the status and phase files that the probes read.

# log TEXT...: writes a timestamped line to stderr (stdout is for results).
log() {
    printf '%s %s: %s\n' "$(date -u +%Y-%m-%dT%H:%M:%SZ)" "$POD_NAME" "$*" >&2
}

# log_status TEXT...: records what a Job is doing.
log_status() {
    log_reason '' "$*"
}

# log_reason 'CODE [FIELD=VALUE]' TEXT: records what a member is doing; the readiness probe shows it in `kubectl describe pod`. Only
# changes are logged. A hook and the reconcile loop may call it at the same time, so each process uses its own temporary file.
log_reason() {
    file_first_line "$STATE_DIR/status"
    if [ "$2" != "$LINE" ]; then
        printf '%s\n' "$2" ${1:+"reason-code: $1"} >"$SCRATCH_DIR/status.$$"
        mv -f "$SCRATCH_DIR/status.$$" "$STATE_DIR/status"
        log "$2"
    fi
}

# log_phase waiting|starting|running: records the phase, from which the liveness probe knows whether etcd must answer.
log_phase() {
    file_write "$STATE_DIR/phase" "$1"
}
