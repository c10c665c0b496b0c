#!/bin/sh
# Receives the data directory that the restore Job has prepared from a backup. The Job runs this with `kubectl exec`. The directory
# gets the name in the request only when it is complete, and loses it before it is deleted, so restore.sh never sees a part of one.
# Each copy has its own directory, because an evicted pod of the Job may overlap with its successor.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"
. "$SCRIPTS_DIR/lib/text.sh"
. "$SCRIPTS_DIR/lib/file.sh"
. "$SCRIPTS_DIR/lib/snapshot.sh"

INCOMING=$DATA_ROOT/incoming              # with a suffix, a copy in progress; without one, a directory that is being deleted
MARGIN_KB=16384                           # free space for a member that keeps writing during the copy

# main describe | unpack KB COPY | accept NAME COPY | discard: runs that step.
main() {
    case $1 in
        describe) echo "$(($(free_kb) + $(disposable_kb))) $(snapshot_minor_version)" ;;
        unpack) unpack "$2" "$INCOMING-$3" ;;
        accept) accept "$DATA_ROOT/$2" "$INCOMING-$3" ;;
        discard) discard ;;
        *) exit 2 ;;
    esac
}

# free_kb: prints how large a new data directory may be. Its WAL files later take the space of the old ones, if there are any.
free_kb() {
    local reserve="$RESTORE_OVERHEAD_KB"
    if [ -d "$DATA_DIR/member/wal" ]; then reserve=$MARGIN_KB; fi
    echo $(($(df -Pk "$DATA_ROOT" | awk 'NR == 2 { print $4 }') - reserve))
}

# disposable_kb: prints the size of the quarantined data and of earlier restores' directories, which unpack may delete.
disposable_kb() {
    du -sk "$DATA_ROOT/set-aside" "$INCOMING"* "$DATA_ROOT"/backup-*.db/ 2>/dev/null | awk '{ sum += $1 } END { print sum + 0 }'
}

# unpack KB DIRECTORY: extracts the archive on standard input, and prints the checksums of its files.
unpack() {
    local flushing
    discard
    if [ "$(free_kb)" -lt "$1" ]; then rm -rf "$DATA_ROOT/set-aside"; fi
    mkdir -m 700 "$2"
    tar -x -o -C "$2"
    # shellcheck disable=SC2046 # one word per path; etcd's paths contain no spaces
    file_flush $(find "$2") &
    flushing=$!
    snapshot_checksums "$2"
    wait "$flushing"
}

# accept PATH DIRECTORY: renames the complete copy to PATH, where restore.sh finds it. Fails if an overlapping pod has delivered its
# copy, because mv would put this one inside it.
accept() {
    [ ! -d "$1" ]
    mv "$2" "$1"
    file_flush "$DATA_ROOT"
}

# discard: deletes the directories of this and earlier restores. A user's snapshot named backup-*.db is a file, and stays.
discard() {
    local directory
    rm -rf "$INCOMING"
    for directory in "$INCOMING"-* "$DATA_ROOT"/backup-*.db; do
        if [ ! -d "$directory" ]; then continue; fi
        mv "$directory" "$INCOMING"
        rm -rf "$INCOMING"
    done
}

main "$@"
