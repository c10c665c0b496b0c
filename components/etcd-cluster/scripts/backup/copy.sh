#!/bin/sh
# Second step of a backup: sends the snapshot to the store, and reads it back. What is read back is what the next step restores: a store
# may say that all is well and keep something else. The steps are told in lib/backup-steps.sh.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"
. "$SCRIPTS_DIR/lib/text.sh"
. "$SCRIPTS_DIR/lib/file.sh"
. "$SCRIPTS_DIR/lib/clock.sh"
. "$SCRIPTS_DIR/lib/log.sh"
. "$SCRIPTS_DIR/lib/kube.sh"
. "$SCRIPTS_DIR/job/event.sh"
. "$SCRIPTS_DIR/backup/lib/facts.sh"
. "$SCRIPTS_DIR/backup/lib/results.sh"
. "$SCRIPTS_DIR/backup/lib/step.sh"
. "$SCRIPTS_DIR/backup/lib/store.sh"
. "$SCRIPTS_DIR/backup/lib/retention.sh"

# main: there and back.
main() {
    local name sum
    step_begin
    store_open
    name=$(step_backup_name).db
    delete_abandoned "$name"
    log "uploading $name to $(store_directory)"
    if ! store_put "$SNAPSHOT" "$name"; then
        step_fail upload "$name was not uploaded to $(store_directory): $STORE_ERROR. Backups of before are untouched"
    fi
    log 'reading it back'
    if ! store_get "$name" "$WORK_DIR/back.db"; then
        step_fail read-back "$name was uploaded to $(store_directory), and cannot be read back: $STORE_ERROR. It is no backup, and has no manifest; backups of before are untouched"
    fi
    sum=$(sha256sum "$WORK_DIR/back.db" | cut -c 1-64)
    if [ "$sum" != "$(facts_get sha256)" ]; then
        step_fail read-back "the store gives back $(stat -c %s "$WORK_DIR/back.db") bytes with SHA-256 $sum as $name, and was given $(facts_get size) with $(facts_get sha256). It is no backup, and has no manifest; backups of before are untouched. Do not trust this store"
    fi
    mv "$WORK_DIR/back.db" "$SNAPSHOT"
    log 'it is what was sent'
}

# delete_abandoned NAME: deletes what earlier runs have left without a proof, which would fill the store where each of them fails. Each is looked at once more by
# itself: what a list lacks may be there all the same.
delete_abandoned() {
    local file
    # A folder that is not there yet has none.
    if ! store_list >"$WORK_DIR/names"; then return 0; fi
    retention_abandoned "$1" <"$WORK_DIR/names" >"$WORK_DIR/unfinished"
    while read -r file; do
        if store_list --include "/${file%.db}.*" >"$WORK_DIR/left" && [ "$(cat "$WORK_DIR/left")" = "$file" ]; then
            log "deleting $file: it was never proven"
            store_delete "$file" || log "not deleted: $STORE_ERROR"
        fi
    done <"$WORK_DIR/unfinished"
}

main "$@"
