#!/bin/sh
# Checks a snapshot file on the volume before a restore. The file is only read.

SMALL_FILES_KB=1024      # the Raft snapshot and the directories of restored data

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
    else
        snapshot_file_space_problem "$file"
    fi
}

# snapshot_file_space_problem FILE: prints why there is no space to restore FILE, or nothing.
snapshot_file_space_problem() {
    local left
    left=$(($(free_space_reclaimable_kb) - $(snapshot_file_needed_kb "$1")))
    if [ "$left" -ge 0 ]; then return 0; fi
    printf 'the volume lacks %s MB to restore %s beside the existing data, which is kept until the restore is complete. %s' $((1 - left / 1024)) "$1" "$NO_SPACE_HINT"
}

# snapshot_file_needed_kb FILE: prints the free space that a restore of FILE needs.
snapshot_file_needed_kb() {
    echo $(($(stat -c %s "$1") / 1024 + $(snapshot_file_overhead "$1")))
}

# snapshot_file_overhead FILE: prints the KB that a restore needs besides the copy of FILE. A recovery needs no more than a
# defragmentation: its one WAL file takes the place of the spare one that etcd has preallocated.
snapshot_file_overhead() {
    local wal="$DATA_DIR/member/wal"
    if [ "$1" != "$DATABASE" ]; then
        echo "$RESTORE_OVERHEAD_KB"
    elif [ -s "$wal/0.tmp" ] || [ -s "$wal/1.tmp" ]; then
        echo "$SMALL_FILES_KB"
    else
        echo $((SMALL_FILES_KB + WAL_KB))
    fi
}
