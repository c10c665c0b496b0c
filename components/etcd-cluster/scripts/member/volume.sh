#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# The volume itself: whether what is on it can be read, and whether it takes what etcd writes.
#
# Sets: WRITABLE_AT

WAL_KB=$((64 * 1024))      # one file of the write-ahead log, which etcd makes whole before it writes

# The small files on the volume that decide how etcd starts. All must be readable.
NOTES='identity ordinal member-id cluster-id epoch held newer-life formation-nonce formed unlaunched joining repairs restoring recovering forced life unnoted'

# volume_await_readable: waits, for as long as it takes, until everything on the volume that decides how etcd starts can be listed and
# read. What is there and cannot be read is no lost disk: permissions, a file system that went away, a disk that fails for a moment.
volume_await_readable() {
    local problem
    while :; do
        problem=$(volume_read_problem)
        if [ -z "$problem" ]; then return 0; fi
        log_phase waiting
        log_status "WAITING: the volume of $POD_NAME cannot be read as user $(id -u): $problem. It is not taken for empty, and nothing was changed. etcd starts as soon as it can be read. If the storage was away and is back, delete the pod, not the claim, so that the volume is mounted anew; see docs/troubleshooting.md, 'Unreadable or unwritable volume'."
        sleep 2
    done
}

# volume_read_problem: prints what of the volume exists and cannot be listed or read; nothing when all can. A listing that fails says nothing
# about what is in it.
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

# volume_list FOLDER: prints what is in it, a name a line; or, and fails, why it cannot be listed.
volume_list() {
    if ! ls -A "$1/" 2>"$STATE_DIR/volume-error"; then
        cut -c 1-300 "$STATE_DIR/volume-error"
        return 1
    fi
}

# volume_is_readable FILE: whether its first byte can be read; prints why not.
volume_is_readable() {
    if ! head -c 1 "$1" >/dev/null 2>"$STATE_DIR/volume-error"; then
        cut -c 1-300 "$STATE_DIR/volume-error"
        return 1
    fi
}

# volume_is_writable: whether etcd could begin on this volume: a folder and a file can be made, written and synced, and a write-ahead log
# has room. Whoever joins holds the one place for a learner, so nobody joins before. Proven anew every ten seconds.
volume_is_writable() {
    local free
    if [ -n "${WRITABLE_AT:-}" ] && ! clock_elapsed "$WRITABLE_AT" 10; then return 0; fi
    WRITABLE_AT=''
    if ! volume_test_write 2>"$STATE_DIR/volume-error"; then
        log_status "WAITING: cannot write to the volume at $DATA_ROOT as user $(id -u) ($(sed -n 1p "$STATE_DIR/volume-error" | cut -c 1-200)); is it full, read-only, or owned by somebody else? Nothing was changed. If the storage was away and is back, delete the pod, not the claim, so that the volume is mounted anew; see docs/troubleshooting.md, 'Unreadable or unwritable volume'."
        return 1
    fi
    free=$(df -Pk "$DATA_ROOT" | awk 'NR == 2 { print $4 }')
    if text_is_number "$free" && [ "$free" -lt "$WAL_KB" ]; then
        log_status "WAITING: the volume at $DATA_ROOT has $((free / 1024)) MB free, and etcd needs $((WAL_KB / 1024)) MB for its write-ahead log alone. Nothing was changed. Make room (a copy of old data may be in set-aside), or use larger volumes; see docs/troubleshooting.md, 'Unreadable or unwritable volume'."
        return 1
    fi
    WRITABLE_AT=$(clock_now)
}

# volume_test_write: makes a folder with a file on the volume, and takes it away again.
volume_test_write() {
    local proof="$DATA_ROOT/write-proof"
    rm -rf "$proof" && mkdir "$proof" && head -c 65536 /dev/zero >"$proof/file" && file_flush "$proof/file" && file_flush "$DATA_ROOT" && rm -r "$proof"
}
