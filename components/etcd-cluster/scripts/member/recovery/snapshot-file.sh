#!/bin/sh
# Checks a snapshot file on the volume before a restore. The file is only read.
#
# Sets: no globals

# snapshot_file_fingerprint FILE: changes whenever another file lies there.
snapshot_file_fingerprint() {
    stat -c '%i %s %Y' "$1"
}

# snapshot_file_is_checked NAME: whether that file was read from end to end, and it is known what is wrong with it.
snapshot_file_is_checked() {
    [ "$(snapshot_file_fingerprint "$DATA_ROOT/$1")" = "$(file_read "$STATE_DIR/snapshot-mark")" ]
}

# snapshot_file_should_recheck: whether a restore failed because the volume was full, which says nothing about the file, and that is a minute ago.
snapshot_file_should_recheck() {
    file_read "$STATE_DIR/snapshot-problem" | grep -q 'no space left on device' && clock_every 60 recheck-snapshot
}

# snapshot_file_problem NAME: prints why that file of the volume cannot be restored; nothing when it can. It is read from end to end
# once, not at every look; etcdutl checks it again while it restores.
snapshot_file_problem() {
    local file="$DATA_ROOT/$1" mark
    if [ ! -f "$file" ]; then
        printf '%s is not there' "$file"
        return
    fi
    if snapshot_file_should_recheck || ! snapshot_file_is_checked "$1"; then
        log_status "checking the snapshot $file"
        mark=$(snapshot_file_fingerprint "$file")
        file_write "$STATE_DIR/snapshot-problem" "$(snapshot_check "$file")"
        file_write "$STATE_DIR/snapshot-mark" "$mark"
    fi
    if [ -n "$(file_read "$STATE_DIR/snapshot-problem")" ]; then
        file_read "$STATE_DIR/snapshot-problem"
    elif [ "$(snapshot_file_space_left "$file")" -lt 0 ]; then
        printf 'the volume lacks %s MB to restore %s beside the data that is there, which is not deleted before. %s' $((1 - $(snapshot_file_space_left "$file") / 1024)) "$file" "$NO_SPACE_HINT"
    fi
}

# snapshot_file_space_left FILE [keep]: prints how many KB of the volume would be left beside the restored data; `keep`: with what was set aside
# earlier still there.
snapshot_file_space_left() {
    local free needed spare=0
    free=$(df -Pk "$DATA_ROOT" | awk 'NR == 2 { print $4 }')
    needed=$(($(stat -c %s "$1") / 1024 + RESTORE_OVERHEAD_KB))
    if [ "${2:-}" != keep ] && [ -d "$DATA_ROOT/set-aside" ]; then spare=$(du -sk "$DATA_ROOT/set-aside" | cut -f 1); fi
    echo $((free + spare - needed))
}
