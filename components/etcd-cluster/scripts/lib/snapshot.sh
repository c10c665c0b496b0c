#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# A snapshot that a person put onto the volume: whether it is whole, and whether there is room to restore it. The file is only ever
# read.
#
# Sets: no globals

RESTORE_OVERHEAD_KB=${RESTORE_OVERHEAD_KB:-147456}      # two WAL segments of 64 MB that etcd allocates at once, and a little

# snapshot_etcdutl ARGS...: etcdutl; what it does with snapshots was in etcdctl up to 3.4.
snapshot_etcdutl() {
    if command -v etcdutl >/dev/null; then etcdutl "$@"; else etcdctl "$@"; fi
}

# snapshot_error_line FILE: the error in what a program printed, without its log.
snapshot_error_line() {
    local text
    text=$(grep -m 1 -E '^(Error|panic|fatal error)' "$1" | cut -c 1-200) || true
    printf '%s' "${text:-it was not said why}"
}

# snapshot_check FILE: prints what is wrong with a snapshot. It ends with the SHA-256 of all before, which tells a file that is cut short,
# damaged, or a mere copy of a database.
snapshot_check() {
    local size
    size=$(stat -c %s "$1")
    if [ $((size % 512)) -ne 32 ]; then
        printf '%s has no hash at its end: it is only a part of a snapshot, or none' "$1"
    elif [ "$(head -c $((size - 32)) "$1" | sha256sum | cut -c 1-64)" != "$(tail -c 32 "$1" | hexdump -v -e '/1 "%02x"')" ]; then
        printf '%s is damaged: it does not have the hash that it ends with' "$1"
    elif ! snapshot_etcdutl snapshot status "$1" >"$STATE_DIR/snapshot-status" 2>"$STATE_DIR/snapshot-error"; then
        printf '%s cannot be read: %s' "$1" "$(snapshot_error_line "$STATE_DIR/snapshot-error")"
    else
        awk -F ', ' -v file="$1" 'NF > 2 { print file " (revision " $2 ", " $3 " keys)" }' "$STATE_DIR/snapshot-status" >"$STATE_DIR/snapshot-content"
    fi
}
