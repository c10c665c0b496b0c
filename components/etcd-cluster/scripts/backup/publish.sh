#!/bin/sh
# Last step of a backup: writes the manifest beside what was proven, which makes it a backup, and then deletes those that are too old. The
# steps are told in lib/backup-steps.sh.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
for library in lib/env lib/file lib/kube job/event backup/lib/results job/result backup/lib/step backup/lib/store backup/lib/retention; do
    # shellcheck source=/dev/null
    . "$SCRIPTS_DIR/$library.sh"
done

# main: publish, then retention.
main() {
    local name
    begin
    name=$(object_name)
    if [ -z "$(fact proven)" ] || [ "$(fact proven)" != "$(fact sha256)" ]; then
        fail unproven "$name was not proven, so no manifest is written"
    fi
    open_store
    publish "$name"
    log "backup $(folder)/$name.db: revision $(fact revision), $(fact size) bytes, proven"
    tell_proven "$(folder)/$name.db"
    if ! retention "$name"; then
        # It does not fail: another try would make another backup, and could delete no more.
        complain retention "$name is there and proven, and what is too old was not deleted: $STORE_ERROR. Nothing else is wrong; the store fills up if this goes on"
        return
    fi
    printf 'proven: %s\n' "$(folder)/$name.db" >"$VERDICT" || true
    tell_run Normal BackupProven "$(folder)/$name.db was restored once, and holds what the members hold"
}

# publish NAME: the manifest, read back as well. Another run may have taken the file for one that was left behind, if clocks differ by hours.
publish() {
    if ! put "$WORK_DIR/manifest.json" "$1.json"; then
        fail publish "the manifest of $1 was not written to $(folder): $STORE_ERROR. It is no backup; backups of before are untouched"
    fi
    if ! get "$1.json" "$WORK_DIR/back.json" || ! cmp -s "$WORK_DIR/manifest.json" "$WORK_DIR/back.json"; then
        take_back "$1" "the manifest of $1 is not read back as it was written: ${STORE_ERROR:-it is another one}"
    fi
    if ! names >"$WORK_DIR/names" || ! grep -Fqx -e "$1.db" "$WORK_DIR/names"; then
        take_back "$1" "$1.db is not in $(folder) any more: ${STORE_ERROR:-somebody deleted it}"
    fi
}

# take_back NAME WHY: takes a manifest back, as far as the store lets it, and fails the step.
take_back() {
    local left=''
    drop "$1.json" || left=". Delete $(folder)/$1.json, which could not be taken back: $STORE_ERROR"
    fail publish "$2. It is no backup; backups of before are untouched$left"
}

# retention NAME: deletes what is too old; fails with STORE_ERROR. Somebody else may delete the same.
retention() {
    local each
    names >"$WORK_DIR/names" || return 1
    too_old "$1" <"$WORK_DIR/names" >"$WORK_DIR/too-old"
    while read -r each; do
        log "deleting $each: too old"
        if drop "$each"; then continue; fi
        if ! names >"$WORK_DIR/left" || grep -Fqx -e "$each" "$WORK_DIR/left"; then return 1; fi
    done <"$WORK_DIR/too-old"
}

main "$@"
