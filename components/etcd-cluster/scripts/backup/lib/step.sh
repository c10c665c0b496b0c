#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# Startup, termination and failure handling for the steps of a backup. Each step is a container, and they run in this order:
#
#   save.sh      takes a snapshot from a follower                  etcd image
#   copy.sh      packs it, uploads it and reads it back            rclone image, with the store's credentials
#   verify.sh    restores the downloaded copy and compares it      etcd image
#   publish.sh   writes the manifest and deletes expired backups   rclone image, with the store's credentials
#
# A file in the store is a backup only if it has a manifest, which is written last and only for a verified file.
#
# A restore runs its containers side by side: the archiver's program downloads a source, prepare.sh turns it into a tested data
# directory, and place.sh copies that to a member's volume.
#
# Sets: CHILD

SNAPSHOT=$WORK_DIR/snapshot.db            # copy.sh replaces it with the downloaded copy
CHILD=''                                  # PID of the command that step_run_bounded waits for
FAILURE_RECORDER=results_record_failure   # called with CAUSE TEXT; an entry point that takes no backup sets its own
FAILURE_HINT="Earlier backups are unchanged. See docs/backups.md, 'When a backup fails'"

# step_begin: starts a step. PID 1 receives TERM only through a trap, which runs only between commands or during `wait`.
step_begin() {
    trap step_on_term TERM INT
    mkdir -p "$WORK_DIR"
    results_record_step
}

# step_on_term: fails the step within the pod's grace period of 30 seconds.
step_on_term() {
    trap '' TERM INT
    step_stop_child
    step_fail stopped "the pod was terminated during step $(results_step_name): the Job timed out, the node was drained, or the pod was deleted. $FAILURE_HINT"
}

# step_stop_child: gives the running command ten seconds to stop, so that rclone can abort a multipart upload. The bucket would
# otherwise keep the parts without listing them.
step_stop_child() {
    if [ -z "$CHILD" ] || ! kill "$CHILD" 2>/dev/null; then return 0; fi
    { sleep 10 && kill -9 "$CHILD"; } >/dev/null 2>&1 &
    wait "$CHILD" || true
}

# step_report_failure CAUSE TEXT...: reports to the log, the termination message and the results. CAUSE is one word, for alerts.
step_report_failure() {
    local cause="$1"
    shift
    log "FAILED ($cause): $*"
    printf '%s: %s\n' "$cause" "$*" | cut -c 1-1000 >"$TERMINATION_LOG" || true
    "$FAILURE_RECORDER" "$cause" "$*" || true
}

# step_fail CAUSE TEXT...: reports the failure and exits.
step_fail() {
    step_report_failure "$@"
    exit 1
}

# step_report_exit FACT: records for place.sh why this container exits without having recorded FACT.
step_report_exit() {
    local text
    if [ -n "$(facts_get "$1")$(facts_get ended)" ]; then return 0; fi
    text=$(head -n 1 "$TERMINATION_LOG") || true
    facts_set failed "${text:-client: the $(results_step_name) container exited without a message}"
}

# step_backup_name: prints this backup's file name without an extension. The pod UID separates backups taken in the same second.
step_backup_name() {
    printf '%s-%s-%s' "$(facts_get taken | tr -d ':-')" "$(facts_get revision)" "$(facts_get pod)"
}

# step_backup_file: prints the name of this backup's snapshot in the store; see archive.sh.
step_backup_file() {
    printf '%s.db%s' "$(step_backup_name)" "$(facts_get extension)"
}

# step_run_bounded SECONDS COMMAND...: runs a command with a timeout, without blocking the TERM trap. Returns the command's
# status, or 143 (TERM) or 137 (KILL) after a timeout.
step_run_bounded() {
    local limit="$1" code=0
    shift
    timeout -k 5 "$limit" "$@" &
    CHILD=$!
    wait "$CHILD" || code=$?
    CHILD=''
    return "$code"
}
