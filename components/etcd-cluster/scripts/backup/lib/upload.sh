#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# A snapshot file as the source of a restore. The command sends it to this pod through ../for-cli.sh. For the config keys, it is on the
# member's volume. prepare.sh checks its hash.
#
# Sets: WHY

UPLOAD_SECONDS=${UPLOAD_SECONDS:-7200}    # timeout for a file from the user's machine

# upload_measure NAME: records the size of that file on the member's volume; fails with WHY.
upload_measure() {
    if target_exec /dev/null stat -c %s "$DATA_ROOT/$1" >"$SCRATCH_DIR/there"; then
        facts_set size "$(cat "$SCRATCH_DIR/there")"
        return 0
    fi
    WHY="cannot read $1 on the volume of $TARGET: $KUBE_ERROR"
    if text_contains 'No such file' "$KUBE_ERROR"; then
        WHY="$DATA_ROOT/$1 does not exist on $TARGET. Run etcd-cluster snapshot upload FILE --member $MEMBER, which names it snapshot.db"
    fi
    return 1
}

# upload_receive SOURCE: writes SNAPSHOT, and records it as the source; fails with WHY.
upload_receive() {
    case $1 in
        file:*) upload_copy "${1#*:}" ;;
        *) approval_await_command file "$UPLOAD_SECONDS" test -e "$SNAPSHOT" ;;
    esac || return 1
    # A stream through the API server can end early without an error.
    WHY="only $(stat -c %s "$SNAPSHOT") of the file's $(facts_get size) bytes arrived. Try again"
    if [ "$(stat -c %s "$SNAPSHOT")" != "$(facts_get size)" ]; then return 1; fi
    facts_set name "file-$(tail -c 32 "$SNAPSHOT" | hexdump -v -e '/1 "%02x"' | cut -c 1-16)"
    facts_set backup "the snapshot $(facts_get name)"
    facts_set downloaded yes
    facts_set fetched yes
}

# upload_copy NAME: copies that file from the member's volume; fails with WHY.
upload_copy() {
    log_status "waiting: reading $1 from the volume of $TARGET"
    if target_exec /dev/null cat "$DATA_ROOT/$1" >"$SNAPSHOT"; then return 0; fi
    WHY="cannot read $1 on the volume of $TARGET: $KUBE_ERROR"
    return 1
}

# upload_delete SOURCE: deletes the restored file from the member's volume, if `snapshot upload` has put it there.
upload_delete() {
    if [ "$1" != file:snapshot.db ]; then return 0; fi
    target_exec /dev/null rm -f "$DATA_ROOT/snapshot.db" || log "snapshot.db stays on the volume of $TARGET: $KUBE_ERROR"
}
