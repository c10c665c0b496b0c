#!/bin/sh
# Backup step 2 (see lib/step.sh): checks, compresses, encrypts and uploads the snapshot, and reads it back. The next step restores
# the downloaded copy, because a store may report success and still keep different bytes.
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
. "$SCRIPTS_DIR/backup/lib/ownership.sh"
. "$SCRIPTS_DIR/backup/lib/origin.sh"
. "$SCRIPTS_DIR/backup/lib/writer.sh"

# main: packs and uploads the snapshot, then downloads and unpacks it, and compares checksums.
main() {
    local name file sum
    step_begin
    store_open
    archive_check_key
    if ownership_is_needed && ! ownership_request; then
        step_fail new-volume "the volume is new and not writable yet. Job $VOLUME_JOB is fixing that, so a later attempt should succeed"
    fi
    writer_check
    if store_may_delete; then delete_abandoned "$(step_backup_name)"; fi
    record_hash
    archive_pack
    name=$(step_backup_file)
    file=$SNAPSHOT$(facts_get extension)
    facts_set stored "$(stat -c %s "$file")"
    log "uploading $name to $(store_directory)"
    if ! space_put "$file" "$name"; then
        step_fail upload "cannot upload $name to $(store_directory): $STORE_ERROR. $FAILURE_HINT"
    fi
    log 'reading it back'
    if ! store_get "$name" "$file"; then
        step_fail read-back "$name was uploaded to $(store_directory) but cannot be read back: $STORE_ERROR. It does not count as a backup. $FAILURE_HINT"
    fi
    archive_unpack "the download of $name" "$(facts_get extension)"
    sum=$(archive_sha256 <"$SNAPSHOT")
    if [ "$sum" != "$(facts_get sha256)" ]; then
        step_fail read-back "the store returned $(stat -c %s "$SNAPSHOT") bytes with SHA-256 $sum for $name, but the upload had $(facts_get size) bytes with $(facts_get sha256). It does not count as a backup. Do not trust this store. $FAILURE_HINT"
    fi
    log 'the download matches the upload'
}

# record_hash: records the snapshot's SHA-256, or fails the step unless it ends with the hash of its content.
record_hash() {
    local whole content
    archive_sha256 <"$SNAPSHOT" >"$SCRATCH_DIR/sha256" &
    whole=$!
    content=$(rclone --config '' cat --count $(($(facts_get size) - 32)) "$SNAPSHOT" | archive_sha256)
    wait "$whole"
    if [ "$content" != "$(tail -c 32 "$SNAPSHOT" | hexdump -v -e '/1 "%02x"')" ]; then
        step_fail save "the snapshot from $(facts_get source) does not match its hash, and was not uploaded. $FAILURE_HINT"
    fi
    facts_set sha256 "$(cat "$SCRATCH_DIR/sha256")"
}

# delete_abandoned NAME: deletes unverified snapshots of earlier runs, which would fill the store if every run failed. Each snapshot is
# listed again on its own, because the full listing may have missed its manifest.
delete_abandoned() {
    local file
    # The directory may not exist yet.
    if ! store_list >"$WORK_DIR/names"; then return 0; fi
    retention_abandoned "$1" <"$WORK_DIR/names" >"$WORK_DIR/unfinished"
    while read -r file; do
        if store_list --include "/${file%%.*}.*" >"$WORK_DIR/left" && [ "$(cat "$WORK_DIR/left")" = "$file" ]; then
            log "deleting $file: it was never verified"
            store_delete "$file" || log "cannot delete $file: $STORE_ERROR"
        fi
    done <"$WORK_DIR/unfinished"
}

main "$@"
