#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# A monotonic clock, and timers built on it.
#
# Sets: NOW

# clock_read: sets NOW to the monotonic time in seconds. It restarts with the machine, so timestamps belong in memory, never on
# the volume or in a ConfigMap. The reconcile loop calls it many times per round, so it must not start a process.
clock_read() {
    local idle
    read -r NOW idle <"$UPTIME"
    NOW=${NOW%%.*}
}

# clock_now: prints the monotonic time.
clock_now() {
    clock_read
    printf '%s\n' "$NOW"
}

# clock_is_valid SINCE: whether SINCE is a timestamp from clock_now. One in the future comes from another boot.
clock_is_valid() {
    clock_read
    text_is_number "$1" && [ "$1" -le "$NOW" ]
}

# clock_age SINCE: prints the seconds since that timestamp, or nothing if it is invalid.
clock_age() {
    if clock_is_valid "$1"; then echo $((NOW - $1)); fi
}

# clock_elapsed SINCE SECONDS: whether SECONDS have passed since that timestamp.
clock_elapsed() {
    clock_is_valid "$1" && [ $((NOW - $1)) -ge "$2" ]
}

# clock_is_recent SINCE SECONDS: whether that timestamp is valid and less than SECONDS old.
clock_is_recent() {
    clock_is_valid "$1" && ! clock_elapsed "$1" "$2"
}

# clock_every SECONDS NAME: succeeds at most once every SECONDS for each NAME in this pod.
clock_every() {
    file_first_line "$STATE_DIR/last-$2"
    if clock_is_recent "$LINE" "$1"; then return 1; fi
    printf '%s\n' "$NOW" >"$STATE_DIR/last-$2"
}

# clock_first_seen PATH [WHAT]: prints when WHAT was first recorded in that state file. The timer restarts if WHAT changes or the
# timestamp comes from another boot.
clock_first_seen() {
    local since='' what=''
    if [ -e "$1" ]; then read -r since what <"$1"; fi
    if [ "$what" != "${2:-}" ] || ! clock_is_valid "$since"; then
        since=$(clock_now)
        file_write "$1" "$since${2:+ $2}"
    fi
    printf '%s\n' "$since"
}
