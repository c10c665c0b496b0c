#!/bin/sh
# Finds the backup that recoverSnapshot asks for, and reads it from the store: what is read must have the SHA-256 of its manifest. Beside
# backup-place.sh, in the same pod, which says what this one finds out, and has no keys of the store; the two speak by `facts_set` and `facts_get`.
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

: "${WANTED:?}"                           # latest, a time as in the names of backups, or such a name

# main: one backup, or why there is none.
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

# report_exit: for the container beside this one, when this one ends without its work done.
report_exit() {
    local text
    if [ -n "$(facts_get fetched)" ] || [ "$(facts_get life)" = needless ]; then return 0; fi
    text=$(head -n 1 "$VERDICT") || true
    facts_set failed "${text:-client: the client of the store ended without a word}"
}

# find_backup: sets CHOSEN, its path below the destination, without an ending.
find_backup() {
    facts_set doing "looking for the backup $WANTED in $DESTINATION"
    WHY=''
    if ! find_in store_list_by_name && ! find_in store_list_all; then
        if [ -z "$WHY" ]; then step_fail store "the store cannot be read: $STORE_ERROR"; fi
        step_fail choice "$WHY ($DESTINATION)"
    fi
    log "backup $CHOSEN"
}

# find_in LIST: whether the backup that is meant is there; fails with WHY, but for a list that cannot be had.
find_in() {
    "$1" >"$WORK_DIR/names" || return 1
    choice_verified_backups <"$WORK_DIR/names" >"$WORK_DIR/verified"
    choice_resolve "$WANTED" "$(facts_get life)" "$WORK_DIR/verified"
}

# read_backup: the file, as its manifest says that it is.
read_backup() {
    local sum size
    if ! store_get_path "$CHOSEN.json" "$WORK_DIR/manifest.json"; then step_fail store "the manifest of $CHOSEN cannot be read: $STORE_ERROR"; fi
    sum=$(sed -n 's/.*"sha256":"\([0-9a-f]\{64\}\)".*/\1/p' "$WORK_DIR/manifest.json")
    size=$(text_json_number "$WORK_DIR/manifest.json" size)
    if [ -z "$sum" ]; then step_fail manifest "the manifest of $CHOSEN has no SHA-256: it is damaged, or none. Name another backup"; fi
    facts_set doing "reading $CHOSEN, ${size:-?} bytes, from the store"
    if ! store_get_path "$CHOSEN.db" "$SNAPSHOT"; then step_fail store "$CHOSEN.db cannot be read: $STORE_ERROR"; fi
    if [ "$(sha256sum "$SNAPSHOT" | cut -c 1-64)" != "$sum" ]; then
        step_fail read-back "the store gives back something else as $CHOSEN.db than its manifest tells: $(stat -c %s "$SNAPSHOT") bytes instead of ${size:-?}, or other ones. Name another backup"
    fi
    facts_set sha256 "$sum"
    facts_set backup "$CHOSEN, revision $(text_json_number "$WORK_DIR/manifest.json" revision), $(text_json_number "$WORK_DIR/manifest.json" keys) keys"
}

main "$@"
