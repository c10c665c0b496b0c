#!/bin/sh
# Checks that the volume is readable and writable.
#
# Sets: WRITABLE_AT

WAL_KB=$((64 * 1024))      # one WAL segment, which etcd preallocates
REMOUNT_HINT="After a storage outage, delete the pod (not the PVC) to remount the volume. See docs/troubleshooting.md, 'Unreadable or unwritable volume'."

# The small files on the volume that decide how etcd starts. All must be readable.
NOTES='identity ordinal namespace member-id cluster-id epoch held newer-life formation-nonce formed unlaunched joining repairs restoring recovering forced life unnoted inherited'

# volume_await_readable: waits until every file that decides how etcd starts can be listed and read. An unreadable volume is not a
# lost one: the cause may be permissions, a detached file system or a transient disk error.
volume_await_readable() {
    local problem
    while :; do
        problem=$(volume_read_problem)
        if [ -z "$problem" ]; then return 0; fi
        log_phase waiting
        log_reason wait-volume-unusable "WAITING: the volume of $POD_NAME cannot be read as user $(id -u): $problem. It is not treated as empty, and nothing was changed. etcd starts once it is readable. $REMOUNT_HINT"
        sleep 2
    done
}

# volume_read_problem: prints the first error in listing or reading the files in NOTES and the WAL, or nothing. A directory that cannot
# be listed is not assumed to be empty.
volume_read_problem() {
    local entries path="$DATA_ROOT" name
    entries=$(volume_list "$path") || {
        echo "$entries"
        return 0
    }
    for name in $NOTES; do
        if text_has_line "$name" "$entries"; then volume_is_readable "$path/$name" || return 0; fi
    done
    for name in default.etcd member wal; do
        if ! text_has_line "$name" "$entries"; then return 0; fi
        path=$path/$name
        entries=$(volume_list "$path") || {
            echo "$entries"
            return 0
        }
    done
    for name in $(printf '%s\n' "$entries" | grep '[.]wal$'); do
        volume_is_readable "$path/$name" || return 0
    done
}

# volume_list DIRECTORY: prints one name per line. On failure it prints the error instead.
volume_list() {
    if ! ls -A "$1/" 2>"$SCRATCH_DIR/volume-error"; then
        cut -c 1-300 "$SCRATCH_DIR/volume-error"
        return 1
    fi
}

# volume_is_readable FILE: whether the first byte can be read. On failure it prints the error.
volume_is_readable() {
    if ! head -c 1 "$1" >/dev/null 2>"$SCRATCH_DIR/volume-error"; then
        cut -c 1-300 "$SCRATCH_DIR/volume-error"
        return 1
    fi
}

# volume_is_writable: whether the volume passes a test write and has space for a WAL segment. Checked before a join, because a
# joining member takes the only learner slot. A success is cached for WRITE_TEST_SECONDS.
volume_is_writable() {
    local free
    if [ -n "${WRITABLE_AT:-}" ] && ! clock_elapsed "$WRITABLE_AT" "$WRITE_TEST_SECONDS"; then return 0; fi
    WRITABLE_AT=''
    if ! volume_test_write 2>"$SCRATCH_DIR/volume-error"; then
        log_reason wait-volume-unusable "WAITING: cannot write to the volume at $DATA_ROOT as user $(id -u) ($(sed -n 1p "$SCRATCH_DIR/volume-error" | cut -c 1-200)); is it full, read-only, or owned by another user? Nothing was changed. $REMOUNT_HINT"
        return 1
    fi
    free=$(free_space_kb)
    if text_is_number "$free" && [ "$free" -lt "$WAL_KB" ]; then
        log_reason wait-volume-full "WAITING: the volume at $DATA_ROOT has $((free / 1024)) MB free, and etcd needs $((WAL_KB / 1024)) MB for its write-ahead log alone. Nothing was changed. Free some space (set-aside may hold quarantined data) or use larger volumes. See docs/troubleshooting.md, 'Unreadable or unwritable volume'."
        return 1
    fi
    WRITABLE_AT=$(clock_now)
}

# volume_test_write: creates, flushes and removes a directory with one file.
volume_test_write() {
    local dir="$DATA_ROOT/write-proof"
    rm -rf "$dir" && mkdir "$dir" && head -c 65536 /dev/zero >"$dir/file" && file_flush "$dir/file" && file_flush "$DATA_ROOT" && rm -r "$dir"
}
