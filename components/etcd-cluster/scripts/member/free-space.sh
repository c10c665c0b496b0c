#!/bin/sh
# The free space on the volume, and the quarantined data that may be deleted for more; see quarantine.sh.

# free_space_kb: prints the KB that are free now.
free_space_kb() {
    df -Pk "$DATA_ROOT" | awk 'NR == 2 { print $4 }'
}

# free_space_reclaimable_kb [PATH...]: prints the KB that are free once the expendable data and these paths are deleted.
# shellcheck disable=SC2120 # receive.sh passes the paths
free_space_reclaimable_kb() {
    local mark
    for mark in "$QUARANTINE"*/expendable; do
        if [ -e "$mark" ]; then set -- "$@" "${mark%/*}"; fi
    done
    du -sk /dev/null "$@" 2>/dev/null | awk -v sum="$(free_space_kb)" '{ sum += $1 } END { printf "%.0f\n", sum }'
}

# free_space_reclaim KB: deletes the expendable data unless that much is free. The mark goes last, so that an interrupted run is repeated.
free_space_reclaim() {
    local mark
    for mark in "$QUARANTINE"*/expendable; do
        if [ ! -e "$mark" ] || [ "$(free_space_kb)" -ge "$1" ]; then continue; fi
        log "deleting the quarantined data in ${mark%/*} for its space. It has no write that is not kept elsewhere"
        rm -rf "${mark%/*}/member"
        rm -rf "${mark%/*}"
    done
}
