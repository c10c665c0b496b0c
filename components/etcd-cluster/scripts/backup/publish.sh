#!/bin/sh
# shellcheck disable=SC2119 # store_list's arguments are optional
# Backup step 4 (see lib/step.sh): uploads the manifest, which makes the verified file a backup, and deletes expired backups.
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
. "$SCRIPTS_DIR/backup/lib/names.sh"
. "$SCRIPTS_DIR/backup/lib/retention.sh"
. "$SCRIPTS_DIR/backup/lib/archive.sh"
. "$SCRIPTS_DIR/backup/lib/space.sh"

# main: publishes the backup and applies retention.
main() {
    local name path
    step_begin
    name=$(step_backup_name)
    if [ -z "$(facts_get proven)" ] || [ "$(facts_get proven)" != "$(facts_get sha256)" ]; then
        step_fail unproven "$name was not verified, so it gets no manifest. $FAILURE_HINT"
    fi
    store_open
    upload_manifest "$name"
    path=$(store_directory)/$(step_backup_file)
    log "backup $path: revision $(facts_get revision), $(facts_get size) bytes, verified"
    facts_set backup "$name"
    results_record_success "$path"
    if store_may_delete && ! apply_retention "$name"; then
        # The step succeeds, because a retry would only add another backup.
        step_report_failure retention "$name is stored and verified, but expired backups were not deleted: $STORE_ERROR. Grant the permission to delete, or set backup.retention to bucket and add a lifecycle rule"
        return
    fi
    printf 'proven: %s\n' "$path" >"$TERMINATION_LOG" || true
    event_emit_result Normal BackupProven "$path was verified: a test restore matches the live members"
}

# upload_manifest NAME: uploads the manifest and reads it back. Also checks that the snapshot still exists: another run, whose
# clock is hours ahead, may have deleted it as abandoned.
upload_manifest() {
    if ! space_put "$WORK_DIR/manifest.json" "$1.json"; then
        step_fail publish "cannot upload the manifest of $1 to $(store_directory): $STORE_ERROR. The backup is incomplete. $FAILURE_HINT"
    fi
    if ! store_get "$1.json" "$WORK_DIR/back.json" || ! cmp -s "$WORK_DIR/manifest.json" "$WORK_DIR/back.json"; then
        retract_manifest "$1" "the manifest of $1 was not read back intact: ${STORE_ERROR:-its content differs}"
    fi
    if ! store_list >"$WORK_DIR/names" || ! grep -Fqx -e "$(step_backup_file)" "$WORK_DIR/names"; then
        retract_manifest "$1" "$(step_backup_file) is missing from $(store_directory): ${STORE_ERROR:-it was deleted}"
    fi
}

# retract_manifest NAME WHY: tries to delete the manifest, and fails the step.
retract_manifest() {
    local left=''
    store_delete "$1.json" || left=". Delete $(store_directory)/$1.json, which could not be removed: $STORE_ERROR"
    step_fail publish "$2. The backup is incomplete$left. $FAILURE_HINT"
}

# apply_retention NAME: deletes expired backups; fails with STORE_ERROR. Another run may be deleting the same files.
apply_retention() {
    local each bases=all
    store_list >"$WORK_DIR/names" || return 1
    # The archiver deletes its bases itself, with their segments.
    if [ -n "${KEEP_BASES:-}" ]; then bases=none; fi
    names_with_bases "$bases" <"$WORK_DIR/names" | retention_expired "$1" >"$WORK_DIR/too-old"
    while read -r each; do
        log "deleting $each: expired"
        if store_delete "$each"; then continue; fi
        if ! store_list >"$WORK_DIR/left" || grep -Fqx -e "$each" "$WORK_DIR/left"; then return 1; fi
    done <"$WORK_DIR/too-old"
}

main "$@"
