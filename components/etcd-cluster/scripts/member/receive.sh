#!/bin/sh
# Receives the data directory that the restore Job has prepared from a backup. The Job runs this with `kubectl exec`. The directory
# gets the name in the request only when it is complete, and loses it before it is deleted, so restore.sh never sees a part of one.
# Each copy has its own directory, because an evicted pod of the Job may overlap with its successor.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"
. "$SCRIPTS_DIR/lib/text.sh"
. "$SCRIPTS_DIR/lib/file.sh"
. "$SCRIPTS_DIR/lib/log.sh"
. "$SCRIPTS_DIR/lib/snapshot.sh"
. "$SCRIPTS_DIR/member/free-space.sh"

INCOMING=$DATA_ROOT/incoming              # with a suffix, a copy in progress; without one, a directory that is being deleted

# main describe | unpack KB COPY | accept NAME COPY | discard: runs that step.
main() {
    case $1 in
        describe) describe_volume ;;
        unpack) unpack "$2" "$INCOMING-$3" ;;
        accept) accept "$DATA_ROOT/$2" "$INCOMING-$3" ;;
        discard) discard ;;
        *) exit 2 ;;
    esac
}

# describe_volume: prints the KB that a copy can use, the minor version of etcd, and the KB of the whole volume.
describe_volume() {
    local free
    free=$(free_space_reclaimable_kb "$INCOMING"* "$DATA_ROOT"/backup-*.db/)
    echo "$free $(snapshot_minor_version) $(df -Pk "$DATA_ROOT" | awk 'NR == 2 { print $2 }')"
}

# unpack KB DIRECTORY: extracts the archive on standard input, which needs KB, and prints the checksums of its files.
unpack() {
    local flushing
    discard
    free_space_reclaim "$1"
    mkdir -m 700 "$2"
    tar -x -o -C "$2"
    # shellcheck disable=SC2046 # one word per path; etcd's paths contain no spaces
    file_flush $(find "$2") &
    flushing=$!
    (cd "$2" && md5sum member/*/*)
    wait "$flushing"
}

# accept PATH DIRECTORY: renames the complete copy to PATH, where restore.sh finds it. Fails if an overlapping pod has delivered
# its directory, because mv would put this one inside it.
accept() {
    if [ -e "$1" ]; then return 1; fi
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
