#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# Startup, termination and failure handling for the scripts of a restore. Its containers run side by side: the program of
# backup-restore/ downloads a source, prepare.sh turns it into a tested data directory, and place.sh copies that to a member's volume.

SNAPSHOT=$WORK_DIR/snapshot.db

# step_begin: starts a step. PID 1 receives TERM only through a trap, which runs only between commands or during `wait`.
step_begin() {
    trap step_on_term TERM INT
    mkdir -p "$WORK_DIR"
}

# step_on_term: fails the step within the pod's grace period of 30 seconds.
step_on_term() {
    trap '' TERM INT
    step_fail stopped "the pod was terminated during step $(step_name): the Job timed out, the node was drained, or the pod was deleted"
}

# step_fail CAUSE TEXT...: reports to the log and the termination message, and exits. CAUSE is one word.
step_fail() {
    local cause="$1"
    shift
    log "FAILED ($cause): $*"
    printf '%s: %s\n' "$cause" "$*" | cut -c 1-1000 >"$TERMINATION_LOG" || true
    exit 1
}

# step_report_exit FACT: records for place.sh why this container exits without having recorded FACT.
step_report_exit() {
    local text
    if [ -n "$(facts_get "$1")$(facts_get ended)" ]; then return 0; fi
    text=$(head -n 1 "$TERMINATION_LOG") || true
    facts_set failed "${text:-client: the $(step_name) container exited without a message}"
}

# step_name: prints the name of the running step.
step_name() {
    local name="${0##*/}"
    printf '%s' "${name%.sh}"
}
