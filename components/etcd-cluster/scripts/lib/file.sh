#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# Atomic and durable file writes. ../README.md lists every state file.
#
# Sets: LINE

# file_read PATH: prints the file's content, or nothing when there is none.
file_read() {
    if [ -f "$1" ]; then cat "$1"; fi
}

# file_first_line PATH: sets LINE to the file's first line, or to nothing when there is none. It starts no process: for what is read all the time.
file_first_line() {
    LINE=''
    if [ -f "$1" ]; then IFS= read -r LINE <"$1" || true; fi
}

# file_write PATH TEXT: replaces the file in one step; a reader or a crash never sees half of it. When it fails (the volume is
# full) the file is what it was: errexit does not hold in a function whose result is asked for, so each step says it itself.
file_write() {
    printf '%s\n' "$2" >"$1.tmp" && mv -f "$1.tmp" "$1"
}

# file_write_durable PATH TEXT: file_write that is on the disk when it returns; for what must survive a power loss.
file_write_durable() {
    printf '%s\n' "$2" >"$1.tmp" && file_flush "$1.tmp" && mv -f "$1.tmp" "$1" && file_flush "$(dirname "$1")"
}

# file_flush PATH...: what was written to these files and folders is on the disk when it returns. busybox's own image has `fsync` for that, and a
# `sync` that flushes the whole node, and tells no error; other builds have no `fsync`, and a `sync` that takes paths.
file_flush() {
    if command -v fsync >/dev/null; then fsync "$@"; else sync "$@"; fi
}
