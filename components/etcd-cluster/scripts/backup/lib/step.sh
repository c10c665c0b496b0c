#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# What the four steps of a backup share: what one has found out for the next, how it fails, how etcd is asked.
# Each step is a container of the same pod, and they run one after the other:
#
#   backup-save      takes a snapshot from a follower                  etcd's image
#   backup-copy      sends it to the store, and reads it back          rclone's image, with the keys of the store
#   backup-verify    restores what was read back, and compares         etcd's image
#   backup-publish   writes the manifest, and deletes what is too old  rclone's image, with the keys of the store
#
# A file of the store without a manifest is no backup. The manifest is written last, and only about what was restored.
#
# Two more bring one back, side by side: backup-fetch reads it from the store, in rclone's image and with the keys of the store, and
# backup-place puts it onto the volume of a member.
#
# Sets: CHILD

VERDICT=${VERDICT:-/dev/termination-log}  # what it says last is shown by `kubectl describe`
SNAPSHOT=$WORK_DIR/snapshot.db            # what was taken; from backup-copy on what was read back
CHILD=''                                  # the command that is waited for

# step_begin: what each step does first. Process 1 hears TERM only by a trap, and runs it only between commands or in `wait`.
step_begin() {
    trap step_on_term TERM INT
    mkdir -p "$STATE_DIR" "$WORK_DIR"
    results_record_step
}

# step_on_term: somebody ended the pod, which has half a minute left: the Job's deadline, a person, or whoever empties the node.
step_on_term() {
    trap '' TERM INT
    step_stop_child
    step_fail stopped "it was ended from outside while it was at the step $(results_step_name): its time was up, or its node was emptied, or somebody deleted it. Backups of before are untouched"
}

# step_stop_child: asks the command that is waited for to end, and gives it ten seconds: rclone takes back the parts of a file that it was sending, which
# a bucket would keep otherwise, and show to nobody.
step_stop_child() {
    if [ -z "$CHILD" ] || ! kill "$CHILD" 2>/dev/null; then return 0; fi
    { sleep 10 && kill -9 "$CHILD"; } >/dev/null 2>&1 &
    wait "$CHILD" || true
}

# step_report_failure CAUSE TEXT...: tells wherever people look. CAUSE is one word, for alerts; the text says what happened, what is safe and what to do.
step_report_failure() {
    local cause="$1"
    shift
    log "FAILED ($cause): $*"
    printf '%s: %s\n' "$cause" "$*" | cut -c 1-1000 >"$VERDICT" || true
    results_record_failure "$cause" "$*" || true
}

# step_fail CAUSE TEXT...: the same, and ends the step.
step_fail() {
    step_report_failure "$@"
    exit 1
}

# step_backup_name: the name of this backup without its ending, below the folder of the cluster. No other pod has this UID, so that two that
# run in the same second never meet.
step_backup_name() {
    printf '%s-%s-%s' "$(facts_get taken | tr -d ':-')" "$(facts_get revision)" "$(facts_get pod)"
}

# step_run_bounded SECONDS COMMAND...: a command that is ended when it takes longer; a stop of the pod is heard meanwhile. Its result is the
# command's, or 143 (TERM) or 137 (KILL) when it was ended.
step_run_bounded() {
    local limit="$1" code=0
    shift
    timeout -k 5 "$limit" "$@" &
    CHILD=$!
    wait "$CHILD" || code=$?
    CHILD=''
    return "$code"
}
