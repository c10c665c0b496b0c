#!/bin/sh
# Receives a snapshot file on the volume, and deletes it again. contract/entry-points.ts explains the command's steps.
# The restore Job reads the file with `size`, which prints nothing if it does not exist, and `send`.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"

PART=snapshot.db.part

# main receive | accept NAME SHA256 | size NAME | send NAME | delete NAME | is-absent NAME: runs that step.
main() {
    cd "$DATA_ROOT"
    case $1 in
        # The shell must outlive dd: containerd 1.6 cuts the input of a process that closes its output.
        receive) dd of="$PART" bs=1M conv=fsync ;;
        accept) accept_upload "$2" "$3" ;;
        size) if [ -e "./$2" ]; then stat -c %s "./$2"; fi ;;
        send) cat "./$2" ;;
        delete) rm -f "$2" ;;
        is-absent) ls >/dev/null && [ ! -e "$2" ] && [ ! -e "$DATA_ROOT/restoring" ] && [ ! -e "$DATA_DIR" ] ;;
        *) exit 2 ;;
    esac
}

# accept_upload NAME SHA256: gives the received file that name, and prints its path. Deletes it if its hash differs.
accept_upload() {
    if [ "$(sha256sum <"$PART" | cut -c 1-64)" != "$2" ] || ! mv "$PART" "$1"; then
        rm -f "$PART"
        echo 'the copy has another SHA-256; run the command again' >&2
        exit 1
    fi
    echo "$DATA_ROOT/$1"
}

main "$@"
