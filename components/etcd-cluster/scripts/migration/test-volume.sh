#!/bin/sh
# Writes to a volume of the new storage as a member would, before a storage migration touches any member.
set -eu

TEST_DIR=${TEST_DIR:-/test-volume}

# main: fails if the file cannot be written and flushed.
main() {
    dd if=/dev/urandom of="$TEST_DIR/write-test" bs=1048576 count=8 conv=fsync
    rm "$TEST_DIR/write-test"
}

main "$@"
