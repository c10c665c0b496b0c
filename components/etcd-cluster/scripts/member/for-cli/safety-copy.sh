#!/bin/sh
# Reads and deletes the databases that rollbacks have replaced; see ../data.sh. contract/entry-points.ts explains the steps.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"

# main send NONCE | delete NONCE: runs that step.
main() {
    local directory="$SAFETY_COPY-$2"
    case $1 in
        send) send_as_snapshot "$directory/member/snap/db" ;;
        delete) rm -rf "$directory" ;;
        *) exit 2 ;;
    esac
}

# send_as_snapshot DATABASE: prints the file and then its SHA-256, so that the receiver notices a stream that has ended early.
send_as_snapshot() {
    local sum="$SCRATCH_DIR/safety-sum.$$"
    sha256sum "$1" >"$sum" &
    cat "$1"
    wait $!
    cut -c 1-64 "$sum" | xxd -r -p
}

main "$@"
