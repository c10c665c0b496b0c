#!/bin/sh
# shellcheck disable=SC2119 # store_list's arguments are optional
# Tests the store for `pulumi up` or a rollback: writes, reads, lists and deletes a small file, as a backup would, and checks the encryption key.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"
. "$SCRIPTS_DIR/lib/text.sh"
. "$SCRIPTS_DIR/lib/file.sh"
. "$SCRIPTS_DIR/lib/clock.sh"
. "$SCRIPTS_DIR/lib/log.sh"
. "$SCRIPTS_DIR/lib/kube.sh"
. "$SCRIPTS_DIR/job/json.sh"
. "$SCRIPTS_DIR/job/event.sh"
. "$SCRIPTS_DIR/backup/lib/facts.sh"
. "$SCRIPTS_DIR/backup/lib/results.sh"
. "$SCRIPTS_DIR/backup/lib/step.sh"
. "$SCRIPTS_DIR/backup/lib/store.sh"
. "$SCRIPTS_DIR/backup/lib/archive.sh"
. "$SCRIPTS_DIR/backup/lib/ownership.sh"

: "${POD_UID:?}"
# `pulumi up` is waiting for the result, so an endpoint that does not answer must fail sooner than in a backup.
STORE_RETRIES=${STORE_RETRIES:-2} STORE_PAUSE=${STORE_PAUSE:-10} STORE_SECONDS=60
HINT="Run pulumi up again after the fix, or set backup.check to off. See docs/backups.md, 'When the check of the store fails'"
FAILURE_RECORDER=emit_failure

# emit_failure CAUSE TEXT: reports the failure as an event, and not in the backup results, because no backup has failed.
emit_failure() {
    event_emit Warning Failed "the members are not affected, but the new backup settings do not work: ${2%.}. $HINT"
}

# main: fails at the first operation that a backup could not perform.
main() {
    step_begin
    store_open
    archive_check_key
    if ownership_is_needed && ! ownership_request; then return 0; fi
    # The test file gets a directory of its own, in place of a cluster ID.
    facts_set cluster check
    printf '%s\n' "$POD_UID" >"$WORK_DIR/manifest.json"
    if ! put_test_file && ! put_test_file; then
        is_full_of_backups || fail_to_write
        event_emit Warning Unprotected "$DESTINATION is full. The next backup frees it, if backup.keep allows that. See docs/backups.md, 'The store is full'"
        return
    fi
    store_get "$POD_UID" "$WORK_DIR/back.json" || fail_to 'read from'
    if ! cmp -s "$WORK_DIR/manifest.json" "$WORK_DIR/back.json"; then step_fail store "$DESTINATION returned other bytes than were written"; fi
    store_list >"$WORK_DIR/names" || fail_to list
    if store_may_delete && ! store_delete "$POD_UID"; then
        step_fail store "cannot delete from $DESTINATION: $STORE_ERROR. Grant the permission, or set backup.retention to bucket"
    fi
    log "$DESTINATION can hold backups"
}

# put_test_file: uploads with a single PUT, as the archiver does. After a HEAD or a retry, rclone would follow a bucket to another region.
put_test_file() {
    store_rclone "$STORE_SECONDS" copyto --no-check-dest --s3-no-head --s3-no-head-object --retries=1 --low-level-retries=1 \
        "$WORK_DIR/manifest.json" "$(store_directory)/$POD_UID" && store_flush "$POD_UID"
}

# is_full_of_backups: whether the write failed for lack of space in a store that holds backups of this cluster name. The new retention
# settings may free the space, but not for the safety backup of a rollback, which deletes nothing.
is_full_of_backups() {
    [ -z "${BEFORE_ROLLBACK:-}" ] && store_is_full && store_list_by_name | grep -q '[.]json$'
}

# fail_to VERB: fails the step with STORE_ERROR.
fail_to() {
    step_fail store "cannot $1 $DESTINATION: $STORE_ERROR"
}

# fail_to_write: fails the step, and says where to look after a timeout.
fail_to_write() {
    case $STORE_ERROR in
        *'timed out'* | *timeout*) STORE_ERROR="$STORE_ERROR. Check the endpoint, the proxy, and any firewall or NetworkPolicy on the way" ;;
    esac
    fail_to 'write to'
}

main "$@"
