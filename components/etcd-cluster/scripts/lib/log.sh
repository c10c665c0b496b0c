#!/bin/sh
# The log, and the status and phase files that the probes read.
#
# Sets: no globals

# log TEXT...: one line with the time, to stderr (stdout belongs to results).
log() {
    printf '%s %s: %s\n' "$(date -u +%Y-%m-%dT%H:%M:%SZ)" "$POD_NAME" "$*" >&2
}

# log_status TEXT...: says what this pod is doing; the readiness probe prints it into `kubectl describe pod`.
# Logged only when it changes, so an hour's wait is one line. A hook and the duties may say something at the same time, so each writes a
# file of its own first.
log_status() {
    file_first_line "$STATE_DIR/status"
    if [ "$*" != "$LINE" ]; then
        printf '%s\n' "$*" >"$STATE_DIR/status.$$"
        mv -f "$STATE_DIR/status.$$" "$STATE_DIR/status"
        log "$*"
    fi
}

# log_phase waiting|starting|running: what the liveness probe may expect of etcd.
log_phase() {
    file_write "$STATE_DIR/phase" "$1"
}
