#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# Atomic and durable file writes. ../README.md lists every state file.
#
# Sets: LINE

# file_read PATH: prints the file, or nothing if it does not exist.
file_read() {
    if [ -f "$1" ]; then cat "$1"; fi
}

# file_first_line PATH: sets LINE to the file's first line, or to nothing. It starts no process, which suits frequent reads.
file_first_line() {
    LINE=''
    if [ -f "$1" ]; then IFS= read -r LINE <"$1" || true; fi
}

# file_write PATH TEXT: replaces the file atomically. On failure (a full volume) the old content stays. The steps are chained with
# &&, because errexit is off in a function whose status is tested.
file_write() {
    printf '%s\n' "$2" >"$1.tmp" && mv -f "$1.tmp" "$1"
}

# file_write_durable PATH TEXT: file_write for content that must survive a power loss.
file_write_durable() {
    printf '%s\n' "$2" >"$1.tmp" && file_flush "$1.tmp" && mv -f "$1.tmp" "$1" && file_flush "$(dirname "$1")"
}

# file_flush PATH...: flushes these files and directories to disk. The official busybox image has `fsync`, and its `sync` flushes
# the whole node and reports no errors. Other builds have no `fsync`, but their `sync` takes paths.
file_flush() {
    if command -v fsync >/dev/null; then fsync "$@"; else sync "$@"; fi
}
