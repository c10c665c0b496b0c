#!/bin/sh
# Read-only checks of a snapshot file.
#
# Sets: no globals

RESTORE_OVERHEAD_KB=${RESTORE_OVERHEAD_KB:-147456}      # two 64 MB WAL segments that etcd preallocates, plus a margin

# snapshot_etcdutl ARGS...: runs etcdutl, or etcdctl, which had the snapshot commands up to etcd 3.4.
snapshot_etcdutl() {
    if command -v etcdutl >/dev/null; then etcdutl "$@"; else etcdctl "$@"; fi
}

# snapshot_error_line FILE: prints the error in a program's output, without its log.
snapshot_error_line() {
    local text
    text=$(grep -m 1 -E '^(Error|panic|fatal error)' "$1" | cut -c 1-200) || true
    printf '%s' "${text:-no error was reported}"
}

# snapshot_check FILE: prints what is wrong with a snapshot, or nothing. A snapshot ends with the SHA-256 of its content, which
# exposes a truncated or damaged file, or a plain copy of a database.
snapshot_check() {
    local size
    size=$(stat -c %s "$1")
    if [ $((size % 512)) -ne 32 ]; then
        printf '%s has no hash at its end: it is truncated or not a snapshot' "$1"
    elif [ "$(head -c $((size - 32)) "$1" | sha256sum | cut -c 1-64)" != "$(tail -c 32 "$1" | hexdump -v -e '/1 "%02x"')" ]; then
        printf '%s is damaged: its content does not match its hash' "$1"
    elif ! snapshot_etcdutl snapshot status "$1" >"$STATE_DIR/snapshot-status" 2>"$SCRATCH_DIR/snapshot-error"; then
        printf '%s cannot be read: %s' "$1" "$(snapshot_error_line "$SCRATCH_DIR/snapshot-error")"
    else
        awk -F ', ' -v file="$1" 'NF > 2 { print file " (revision " $2 ", " $3 " keys)" }' "$STATE_DIR/snapshot-status" >"$STATE_DIR/snapshot-content"
    fi
}
