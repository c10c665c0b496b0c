#!/bin/sh
# Finds the backup that recoverSnapshot requests, downloads it, and checks it against the SHA-256 in its manifest. place.sh runs
# in the same pod without the store's credentials, and reports this container's progress. The two communicate through
# lib/facts.sh.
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
. "$SCRIPTS_DIR/backup/lib/choice.sh"

: "${WANTED:?}"                           # latest, a time like 20261127T030000Z, or a backup name

# main: waits for the cluster ID from place.sh (the fact `life`), then downloads one backup.
main() {
    trap 'report_exit' EXIT
    step_begin
    facts_set begun yes
    until [ -n "$(facts_get life)" ]; do sleep 1; done
    if [ "$(facts_get life)" = needless ]; then return; fi
    store_open
    find_backup
    read_backup
    facts_set fetched yes
}

# report_exit: tells place.sh why this container exits without a backup.
report_exit() {
    local text
    if [ -n "$(facts_get fetched)" ] || [ "$(facts_get life)" = needless ]; then return 0; fi
    text=$(head -n 1 "$VERDICT") || true
    facts_set failed "${text:-client: the fetch container exited without a message}"
}

# find_backup: sets CHOSEN to the backup's path below DESTINATION, without an extension.
find_backup() {
    facts_set doing "looking for backup $WANTED in $DESTINATION"
    WHY=''
    if ! find_in store_list_by_name && ! find_in store_list_all; then
        if [ -z "$WHY" ]; then step_fail store "cannot read the store: $STORE_ERROR"; fi
        step_fail choice "$WHY ($DESTINATION)"
    fi
    log "backup $CHOSEN"
}

# find_in LIST_FUNCTION: resolves WANTED in that listing. Fails with WHY, or without it if the listing fails.
find_in() {
    "$1" >"$WORK_DIR/names" || return 1
    choice_verified_backups <"$WORK_DIR/names" >"$WORK_DIR/verified"
    choice_resolve "$WANTED" "$(facts_get life)" "$WORK_DIR/verified"
}

# read_backup: downloads the snapshot and checks it against its manifest.
read_backup() {
    local sum size
    if ! store_get_path "$CHOSEN.json" "$WORK_DIR/manifest.json"; then step_fail store "cannot read the manifest of $CHOSEN: $STORE_ERROR"; fi
    sum=$(sed -n 's/.*"sha256":"\([0-9a-f]\{64\}\)".*/\1/p' "$WORK_DIR/manifest.json")
    size=$(text_json_number "$WORK_DIR/manifest.json" size)
    if [ -z "$sum" ]; then step_fail manifest "the manifest of $CHOSEN is invalid: it has no SHA-256. Choose another backup"; fi
    facts_set doing "downloading $CHOSEN (${size:-?} bytes)"
    if ! store_get_path "$CHOSEN.db" "$SNAPSHOT"; then step_fail store "cannot download $CHOSEN.db: $STORE_ERROR"; fi
    if [ "$(sha256sum "$SNAPSHOT" | cut -c 1-64)" != "$sum" ]; then
        step_fail read-back "$CHOSEN.db does not match the SHA-256 in its manifest ($(stat -c %s "$SNAPSHOT") bytes downloaded, ${size:-?} expected). Choose another backup"
    fi
    facts_set sha256 "$sum"
    facts_set backup "$CHOSEN, revision $(text_json_number "$WORK_DIR/manifest.json" revision), $(text_json_number "$WORK_DIR/manifest.json" keys) keys"
}

main "$@"
