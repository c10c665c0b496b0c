#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# A monotonic clock, and timers built on it.
#
# Sets: NOW

# clock_read: sets NOW: seconds on a clock that only goes forward and that nobody sets. It begins anew with the machine, so it is only kept
# beside files that do the same: in memory, never on the volume nor in the marker. Duties ask for it many times a round, so neither this nor
# what is built on it starts a process.
clock_read() {
    local idle
    read -r NOW idle <"$UPTIME"
    NOW=${NOW%%.*}
}

# clock_now: prints it.
clock_now() {
    clock_read
    printf '%s\n' "$NOW"
}

# clock_is_valid SINCE: whether that is one of `clock_now`; one that is ahead is of another boot.
clock_is_valid() {
    clock_read
    text_is_number "$1" && [ "$1" -le "$NOW" ]
}

# clock_age SINCE: how many seconds ago that moment was; nothing when it is none.
clock_age() {
    if clock_is_valid "$1"; then echo $((NOW - $1)); fi
}

# clock_elapsed SINCE SECONDS: whether that long has passed since that moment.
clock_elapsed() {
    clock_is_valid "$1" && [ $((NOW - $1)) -ge "$2" ]
}

# clock_every SECONDS NAME: true when that long has passed since it was last true in this pod.
clock_every() {
    file_first_line "$STATE_DIR/last-$2"
    if clock_is_valid "$LINE" && ! clock_elapsed "$LINE" "$1"; then return 1; fi
    printf '%s\n' "$NOW" >"$STATE_DIR/last-$2"
}

# clock_first_seen PATH [WHAT]: prints since when that file, in memory, has noted the same; it begins anew when that is something else, or its
# moment is of another boot.
clock_first_seen() {
    local since='' what=''
    if [ -e "$1" ]; then read -r since what <"$1"; fi
    if [ "$what" != "${2:-}" ] || ! clock_is_valid "$since"; then
        since=$(clock_now)
        file_write "$1" "$since${2:+ $2}"
    fi
    printf '%s\n' "$since"
}
