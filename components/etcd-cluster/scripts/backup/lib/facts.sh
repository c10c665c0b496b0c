#!/bin/sh
# Values that one container of a restore pod passes to the others.
#
# Sets: LAST_BEAT SAME_BEATS

SILENT_CALLS=100                          # at least half a minute

# facts_set KEY VALUE: records a value for the other containers.
facts_set() {
    printf '%s %s\n' "$1" "$2" >>"$WORK_DIR/facts"
}

# facts_get KEY: prints the latest value, or nothing.
facts_get() {
    if [ -e "$WORK_DIR/facts" ]; then awk -v key="$1" '$1 == key { sub(/^[^ ]+ /, ""); value = $0 } END { print value }' "$WORK_DIR/facts"; fi
}

# facts_start_heartbeat: lets the other containers see when this one is killed. A pod fails only once all of them have ended.
facts_start_heartbeat() {
    local beat=0
    while kill -0 $$ && echo $((beat += 1)) >"$WORK_DIR/heartbeat"; do command sleep 1; done >/dev/null 2>&1 &
}

# facts_heartbeat_has_stopped: whether it has not changed for SILENT_CALLS calls. A clock would also count a pause of the whole node.
facts_heartbeat_has_stopped() {
    if [ ! -e "$WORK_DIR/heartbeat" ]; then return 1; fi
    file_first_line "$WORK_DIR/heartbeat"
    if [ "$LINE" != "${LAST_BEAT-none}" ]; then LAST_BEAT=$LINE SAME_BEATS=0; fi
    [ $((SAME_BEATS += 1)) -gt "$SILENT_CALLS" ]
}
