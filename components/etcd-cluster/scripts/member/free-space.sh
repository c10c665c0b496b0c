#!/bin/sh
# How large a backup the member's volume can take. The restore Job and the command both ask the member.

MARGIN_KB=16384                           # free space for a member that keeps writing during the copy

# free_space_for_directory: prints the KB for a new data directory. Its WAL files later take the space of the old ones, if there are any.
free_space_for_directory() {
    local reserve="$RESTORE_OVERHEAD_KB"
    if [ -d "$DATA_DIR/member/wal" ]; then reserve=$MARGIN_KB; fi
    echo $(($(df -Pk "$DATA_ROOT" | awk 'NR == 2 { print $4 }') - reserve))
}

# free_space_for_backup: prints the same with the quarantined data and earlier restores' directories, which receive.sh may delete.
free_space_for_backup() {
    du -sk "$DATA_ROOT/set-aside" "$DATA_ROOT/incoming"* "$DATA_ROOT"/backup-*.db/ 2>/dev/null |
        awk -v sum="$(free_space_for_directory)" '{ sum += $1 } END { printf "%.0f\n", sum }'
}
