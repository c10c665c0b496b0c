#!/bin/sh
# Finds the backup that recoverSnapshot asks for, and reads it from the store: what is read must have the SHA-256 of its manifest. Beside
# backup-place.sh, in the same pod, which says what this one finds out, and has no keys of the store; the two speak by `note` and `fact`.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
for library in lib/env lib/file lib/kube job/event backup/lib/results job/query job/result backup/lib/step backup/lib/store backup/lib/choice; do
    # shellcheck source=/dev/null
    . "$SCRIPTS_DIR/$library.sh"
done

: "${WANTED:?}"                           # latest, a time as in the names of backups, or such a name

# main: one backup, or why there is none.
main() {
    trap 'last_words' EXIT
    begin
    note begun yes
    until [ -n "$(fact life)" ]; do sleep 1; done
    if [ "$(fact life)" = needless ]; then return; fi
    open_store
    find_backup
    read_backup
    note fetched yes
}

# last_words: for the container beside this one, when this one ends without its work done.
last_words() {
    local text
    if [ -n "$(fact fetched)" ] || [ "$(fact life)" = needless ]; then return 0; fi
    text=$(head -n 1 "$VERDICT") || true
    note failed "${text:-client: the client of the store ended without a word}"
}

# find_backup: sets CHOSEN, its path below the destination, without an ending.
find_backup() {
    note doing "looking for the backup $WANTED in $DESTINATION"
    WHY=''
    if ! finds_in ours && ! finds_in everything; then
        if [ -z "$WHY" ]; then fail store "the store cannot be read: $STORE_ERROR"; fi
        fail choice "$WHY ($DESTINATION)"
    fi
    log "backup $CHOSEN"
}

# finds_in LIST: whether the backup that is meant is there; fails with WHY, but for a list that cannot be had.
finds_in() {
    "$1" >"$WORK_DIR/names" || return 1
    proven <"$WORK_DIR/names" >"$WORK_DIR/proven-ones"
    choose "$WANTED" "$(fact life)" "$WORK_DIR/proven-ones"
}

# read_backup: the file, as its manifest says that it is.
read_backup() {
    local sum size
    if ! bring "$CHOSEN.json" "$WORK_DIR/manifest.json"; then fail store "the manifest of $CHOSEN cannot be read: $STORE_ERROR"; fi
    sum=$(sed -n 's/.*"sha256":"\([0-9a-f]\{64\}\)".*/\1/p' "$WORK_DIR/manifest.json")
    size=$(number_in "$WORK_DIR/manifest.json" size)
    if [ -z "$sum" ]; then fail manifest "the manifest of $CHOSEN has no SHA-256: it is damaged, or none. Name another backup"; fi
    note doing "reading $CHOSEN, ${size:-?} bytes, from the store"
    if ! bring "$CHOSEN.db" "$SNAPSHOT"; then fail store "$CHOSEN.db cannot be read: $STORE_ERROR"; fi
    if [ "$(sha256sum "$SNAPSHOT" | cut -c 1-64)" != "$sum" ]; then
        fail read-back "the store gives back something else as $CHOSEN.db than its manifest tells: $(stat -c %s "$SNAPSHOT") bytes instead of ${size:-?}, or other ones. Name another backup"
    fi
    note sha256 "$sum"
    note backup "$CHOSEN, revision $(number_in "$WORK_DIR/manifest.json" revision), $(number_in "$WORK_DIR/manifest.json" keys) keys"
}

main "$@"
