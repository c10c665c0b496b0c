#!/bin/sh
# Backup step 2 (see lib/step.sh): uploads the snapshot and reads it back. The next step restores the downloaded copy, because a
# store may report success and still keep different bytes.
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

# main: uploads, downloads and compares checksums.
main() {
    local name sum
    step_begin
    store_open
    name=$(step_backup_name).db
    delete_abandoned "$name"
    log "uploading $name to $(store_directory)"
    if ! store_put "$SNAPSHOT" "$name"; then
        step_fail upload "cannot upload $name to $(store_directory): $STORE_ERROR. $FAILURE_HINT"
    fi
    log 'reading it back'
    if ! store_get "$name" "$WORK_DIR/back.db"; then
        step_fail read-back "$name was uploaded to $(store_directory) but cannot be read back: $STORE_ERROR. It does not count as a backup. $FAILURE_HINT"
    fi
    sum=$(sha256sum "$WORK_DIR/back.db" | cut -c 1-64)
    if [ "$sum" != "$(facts_get sha256)" ]; then
        step_fail read-back "the store returned $(stat -c %s "$WORK_DIR/back.db") bytes with SHA-256 $sum for $name, but the upload had $(facts_get size) bytes with $(facts_get sha256). It does not count as a backup. Do not trust this store. $FAILURE_HINT"
    fi
    mv "$WORK_DIR/back.db" "$SNAPSHOT"
    log 'the download matches the upload'
}

# delete_abandoned NAME: deletes unverified snapshots of earlier runs, which would fill the store if every run failed. Each one is
# listed again on its own, because the full listing may have missed its manifest.
delete_abandoned() {
    local file
    # The directory may not exist yet.
    if ! store_list >"$WORK_DIR/names"; then return 0; fi
    retention_abandoned "$1" <"$WORK_DIR/names" >"$WORK_DIR/unfinished"
    while read -r file; do
        if store_list --include "/${file%.db}.*" >"$WORK_DIR/left" && [ "$(cat "$WORK_DIR/left")" = "$file" ]; then
            log "deleting $file: it was never verified"
            store_delete "$file" || log "cannot delete $file: $STORE_ERROR"
        fi
    done <"$WORK_DIR/unfinished"
}

main "$@"
