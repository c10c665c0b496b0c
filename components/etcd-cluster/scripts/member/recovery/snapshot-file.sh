#!/bin/sh
# Checks a snapshot file on the volume before a restore. The file is only read.

# snapshot_file_fingerprint FILE: prints a value that changes when the file is replaced.
snapshot_file_fingerprint() {
    stat -c '%i %s %Y' "$1"
}

# snapshot_file_is_checked NAME: whether the cached check result belongs to this file.
snapshot_file_is_checked() {
    [ "$(snapshot_file_fingerprint "$DATA_ROOT/$1")" = "$(file_read "$STATE_DIR/snapshot-mark")" ]
}

# snapshot_file_should_recheck: whether a restore failed over a minute ago on a full volume, which says nothing about the file.
snapshot_file_should_recheck() {
    file_read "$STATE_DIR/snapshot-problem" | grep -q 'no space left on device' && clock_every 60 recheck-snapshot
}

# snapshot_file_problem NAME: prints why the file cannot be restored, or nothing. The whole file is read once, not at every poll;
# etcdutl verifies it again during the restore.
snapshot_file_problem() {
    local file="$DATA_ROOT/$1" fingerprint
    # A directory comes from the restore Job, which has tested it. Moving it into place needs no free space.
    if [ -d "$file" ]; then
        file_write "$STATE_DIR/snapshot-content" "$file"
        return
    fi
    if [ ! -f "$file" ]; then
        printf '%s does not exist' "$file"
        return
    fi
    if snapshot_file_should_recheck || ! snapshot_file_is_checked "$1"; then
        log_reason restoring "checking the snapshot $file"
        fingerprint=$(snapshot_file_fingerprint "$file")
        file_write "$STATE_DIR/snapshot-problem" "$(snapshot_check "$file")"
        file_write "$STATE_DIR/snapshot-mark" "$fingerprint"
    fi
    if [ -n "$(file_read "$STATE_DIR/snapshot-problem")" ]; then
        file_read "$STATE_DIR/snapshot-problem"
    elif [ "$(snapshot_file_space_left "$file")" -lt 0 ]; then
        printf 'the volume lacks %s MB to restore %s beside the existing data, which is kept until the restore is complete. %s' $((1 - $(snapshot_file_space_left "$file") / 1024)) "$file" "$NO_SPACE_HINT"
    fi
}

# snapshot_file_space_left FILE [keep]: prints the KB left free after a restore. Quarantined data counts as free, unless `keep`.
snapshot_file_space_left() {
    local free needed spare=0
    free=$(df -Pk "$DATA_ROOT" | awk 'NR == 2 { print $4 }')
    needed=$(($(stat -c %s "$1") / 1024 + RESTORE_OVERHEAD_KB))
    if [ "${2:-}" != keep ] && [ -d "$DATA_ROOT/set-aside" ]; then spare=$(du -sk "$DATA_ROOT/set-aside" | cut -f 1); fi
    echo $((free + spare - needed))
}
