#!/bin/sh
# Backup step 1 (see lib/step.sh): takes a snapshot from a follower and checks its structure. copy.sh checks its hash.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"
. "$SCRIPTS_DIR/lib/text.sh"
. "$SCRIPTS_DIR/lib/file.sh"
. "$SCRIPTS_DIR/lib/clock.sh"
. "$SCRIPTS_DIR/lib/log.sh"
. "$SCRIPTS_DIR/lib/pod.sh"
. "$SCRIPTS_DIR/lib/kube.sh"
. "$SCRIPTS_DIR/lib/etcd.sh"
. "$SCRIPTS_DIR/lib/membership.sh"
. "$SCRIPTS_DIR/lib/snapshot.sh"
. "$SCRIPTS_DIR/job/json.sh"
. "$SCRIPTS_DIR/job/event.sh"
. "$SCRIPTS_DIR/job/query.sh"
. "$SCRIPTS_DIR/backup/lib/facts.sh"
. "$SCRIPTS_DIR/backup/lib/results.sh"
. "$SCRIPTS_DIR/backup/lib/step.sh"
. "$SCRIPTS_DIR/backup/lib/source.sh"

: "${POD_UID:?}"
TAKEN=${TAKEN:-}                          # overrides the time in the name, so that the archiver's base sorts after one dated in the future
SAFETY_SOURCE=${SAFETY_SOURCE:-}          # the member from which a rollback has already brought the snapshot; see lib/safety.sh

# main: saves one snapshot in the work directory.
main() {
    step_begin
    if [ -n "$SAFETY_SOURCE" ]; then SOURCE=$SAFETY_SOURCE; else take_snapshot; fi
    if ! snapshot_read_status "$SNAPSHOT"; then
        step_fail save "the snapshot from $SOURCE cannot be read, and was not uploaded: $(snapshot_error_line "$SCRATCH_DIR/snapshot-error"). $FAILURE_HINT"
    fi
    record_snapshot
    log "saved $(facts_get size) bytes, revision $(facts_get revision), $(facts_get keys) keys"
}

# take_snapshot: writes SNAPSHOT, and records when and in which cluster it was taken.
take_snapshot() {
    source_await
    source_check_free_space
    facts_set taken "${TAKEN:-$(date -u +%Y-%m-%dT%H:%M:%SZ)}"
    facts_set time "$(date -u +%s)"
    log "saving from $SOURCE"
    if ! source_save_snapshot; then
        step_fail save "cannot save a snapshot from $SOURCE: $CTL_ERROR. $FAILURE_HINT"
    fi
    facts_set cluster "$CLUSTER"
}

# record_snapshot: records the facts that the later steps need.
record_snapshot() {
    facts_set source "$SOURCE"
    facts_set pod "$POD_UID"
    facts_set size "$(stat -c %s "$SNAPSHOT")"
    facts_set revision "$(awk -F ', ' 'NF > 2 { print $2; exit }' "$STATE_DIR/snapshot-status")"
    facts_set keys "$(awk -F ', ' 'NF > 2 { print $3; exit }' "$STATE_DIR/snapshot-status")"
}

main "$@"
