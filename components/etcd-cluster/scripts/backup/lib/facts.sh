#!/bin/sh
# Values that one container of a backup or restore pod passes to the others.

WORK_DIR=${WORK_DIR:-/work}               # on the node's disk; deleted with the pod

# facts_set KEY VALUE: records a value for the other containers.
facts_set() {
    printf '%s %s\n' "$1" "$2" >>"$WORK_DIR/facts"
}

# facts_get KEY: prints the latest value, or nothing.
facts_get() {
    if [ -e "$WORK_DIR/facts" ]; then awk -v key="$1" '$1 == key { sub(/^[^ ]+ /, ""); value = $0 } END { print value }' "$WORK_DIR/facts"; fi
}
