#!/bin/sh
# shellcheck disable=SC2119 # store_list's arguments are optional
# Uploads to a store that may be full. Retention normally follows a new verified backup, for which a full store has no space. So here
# retention runs early, once the store's newest backup has been read back intact.
#
# Sets: WHY

# space_put FILE NAME: like store_put, but frees a full store and tries again. Fails the step if the store stays full.
space_put() {
    if store_put "$1" "$2"; then return 0; fi
    if ! store_is_full; then return 1; fi
    log "the store is full: $STORE_ERROR"
    if ! store_may_delete; then space_fail 'Nothing was deleted: only an ordinary backup does that, and only with backup.retention job'; fi
    store_delete "$2" || true
    if space_free; then
        if store_put "$1" "$2"; then return 0; fi
        if ! store_is_full; then return 1; fi
        WHY="backup.keep needs up to $(space_needed_mb) MB, beside other files and the directories of earlier cluster IDs"
    fi
    # A partial manifest must not stay, and the snapshot would take the space of the next attempt.
    store_delete "$2" || true
    store_delete "$(step_backup_file)" || true
    space_fail "$WHY"
}

# space_fail TEXT: fails the step because the store is full.
space_fail() {
    step_fail full "the store $DESTINATION is full, and a backup takes $(($(facts_get stored) / 1000000 + 1)) MB. $1. Enlarge the store, or see docs/backups.md, 'The store is full'"
}

# space_needed_mb: prints the size of all backups that may be kept, plus the next backup. The newest counts for every period.
space_needed_mb() {
    local each count=2
    for each in "$KEEP_LAST" "$KEEP_HOURLY" "$KEEP_DAILY" "$KEEP_WEEKLY"; do
        if [ "$each" -gt 0 ]; then count=$((count + each - 1)); fi
    done
    echo $((count * $(facts_get stored) / 1000000 + 1))
}

# space_free: deletes the expired backups, except bases and safety backups; fails with WHY.
space_free() {
    local newest manifest snapshot
    if ! store_list >"$WORK_DIR/names"; then
        WHY="This cluster's backups cannot be listed: $STORE_ERROR"
        return 1
    fi
    newest=$(names_of_backups <"$WORK_DIR/names" | names_with_bases none | sed -n 's/[.]json$//p' | sort | tail -n 1)
    names_with_bases none <"$WORK_DIR/names" | retention_expired "$newest" >"$WORK_DIR/too-old"
    if [ ! -s "$WORK_DIR/too-old" ]; then return 0; fi
    WHY="No backup was deleted, because the newest one, $newest, could not be read back intact. If its encryption key is missing, add that to the Secret. If it is damaged, delete its two files"
    space_is_intact "$newest" || return 1
    while read -r manifest && read -r snapshot; do
        if ! store_get "$manifest" "$WORK_DIR/back.json" || grep -q '"reason":"before a rollback' "$WORK_DIR/back.json"; then continue; fi
        log "deleting $snapshot: expired"
        if ! store_delete "$manifest" || ! store_delete "$snapshot"; then
            WHY="The expired backup $snapshot cannot be deleted: $STORE_ERROR"
            return 1
        fi
    done <"$WORK_DIR/too-old"
}

# space_is_intact NAME: whether that backup has the SHA-256 in its manifest.
space_is_intact() {
    local sum
    store_get "$1.json" "$WORK_DIR/back.json" || return 1
    sum=$(space_read "$(grep -F "$1.db" "$WORK_DIR/names")" "$(json_text "$WORK_DIR/back.json" keyFingerprint)" | archive_sha256)
    [ -n "$sum" ] && [ "$sum" = "$(json_text "$WORK_DIR/back.json" sha256)" ]
}

# space_read FILE FINGERPRINT: prints a stored snapshot, for which the work directory has no space. Run it in a subshell, because it
# selects another key.
space_read() {
    local remote unpack=cat
    remote=$(store_directory)/$1
    if [ -n "$2" ]; then
        archive_select_key "$2"
        remote=sealed:${1%.enc}
    fi
    if text_contains .db.gz "$1"; then unpack=gunzip; fi
    RCLONE_CONFIG_SEALED_REMOTE=$(store_directory) store_rclone "$STORE_SECONDS" cat "$remote" | "$unpack"
}
