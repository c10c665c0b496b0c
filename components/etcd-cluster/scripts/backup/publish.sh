#!/bin/sh
# Last step of a backup: writes the manifest beside what was proven, which makes it a backup, and then deletes those that are too old. The
# steps are told in lib/backup-steps.sh.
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

# main: publish, then retention.
main() {
    local name
    step_begin
    name=$(step_backup_name)
    if [ -z "$(facts_get proven)" ] || [ "$(facts_get proven)" != "$(facts_get sha256)" ]; then
        step_fail unproven "$name was not proven, so no manifest is written"
    fi
    store_open
    write_manifest "$name"
    log "backup $(store_directory)/$name.db: revision $(facts_get revision), $(facts_get size) bytes, proven"
    results_record_success "$(store_directory)/$name.db"
    if ! apply_retention "$name"; then
        # It does not fail: another try would make another backup, and could delete no more.
        step_report_failure retention "$name is there and proven, and what is too old was not deleted: $STORE_ERROR. Nothing else is wrong; the store fills up if this goes on"
        return
    fi
    printf 'proven: %s\n' "$(store_directory)/$name.db" >"$VERDICT" || true
    event_emit_result Normal BackupProven "$(store_directory)/$name.db was restored once, and holds what the members hold"
}

# write_manifest NAME: the manifest, read back as well. Another run may have taken the file for one that was left behind, if clocks differ by hours.
write_manifest() {
    if ! store_put "$WORK_DIR/manifest.json" "$1.json"; then
        step_fail publish "the manifest of $1 was not written to $(store_directory): $STORE_ERROR. It is no backup; backups of before are untouched"
    fi
    if ! store_get "$1.json" "$WORK_DIR/back.json" || ! cmp -s "$WORK_DIR/manifest.json" "$WORK_DIR/back.json"; then
        retract_manifest "$1" "the manifest of $1 is not read back as it was written: ${STORE_ERROR:-it is another one}"
    fi
    if ! store_list >"$WORK_DIR/names" || ! grep -Fqx -e "$1.db" "$WORK_DIR/names"; then
        retract_manifest "$1" "$1.db is not in $(store_directory) any more: ${STORE_ERROR:-somebody deleted it}"
    fi
}

# retract_manifest NAME WHY: takes a manifest back, as far as the store lets it, and fails the step.
retract_manifest() {
    local left=''
    store_delete "$1.json" || left=". Delete $(store_directory)/$1.json, which could not be taken back: $STORE_ERROR"
    step_fail publish "$2. It is no backup; backups of before are untouched$left"
}

# apply_retention NAME: deletes what is too old; fails with STORE_ERROR. Somebody else may delete the same.
apply_retention() {
    local each
    store_list >"$WORK_DIR/names" || return 1
    retention_expired "$1" <"$WORK_DIR/names" >"$WORK_DIR/too-old"
    while read -r each; do
        log "deleting $each: too old"
        if store_delete "$each"; then continue; fi
        if ! store_list >"$WORK_DIR/left" || grep -Fqx -e "$each" "$WORK_DIR/left"; then return 1; fi
    done <"$WORK_DIR/too-old"
}

main "$@"
