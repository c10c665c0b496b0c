#!/bin/sh
# Reads and deletes the databases that rollbacks have replaced; see ../data.sh. contract/entry-points.ts explains the steps.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"

# In each of the two meta pages with which a database of bbolt begins.
PAGE_SIZE_OFFSET=24 PAGE_COUNT_OFFSET=56

# main send NONCE | delete NONCE: runs that step.
main() {
    local directory="$SAFETY_COPY-$2"
    case $1 in
        send) send_as_snapshot "$directory/member/snap/db" ;;
        delete) rm -rf "$directory" ;;
        *) exit 2 ;;
    esac
}

# send_as_snapshot DATABASE: prints the pages in use and then their SHA-256, so that the receiver notices a stream that has ended early.
# The file also has up to 16 MB that etcd has preallocated.
send_as_snapshot() {
    local size first second pages sum="$SCRATCH_DIR/safety-sum.$$"
    size=$(read_number "$1" "$PAGE_SIZE_OFFSET")
    first=$(read_number "$1" "$PAGE_COUNT_OFFSET")
    second=$(read_number "$1" $((size + PAGE_COUNT_OFFSET)))
    pages=$((first > second ? first : second))
    dd if="$1" bs="$size" count="$pages" 2>/dev/null | sha256sum >"$sum" &
    dd if="$1" bs="$size" count="$pages"
    wait $!
    cut -c 1-64 "$sum" | xxd -r -p
}

# read_number FILE OFFSET: prints the unsigned 32-bit number there. Without a byte count, busybox 1.37.0 reads one byte.
read_number() {
    hexdump -s "$2" -n 4 -e '1/4 "%u"' "$1"
}

main "$@"
