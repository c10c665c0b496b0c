#!/bin/sh
# Lists, uploads, downloads or deletes files for courier.sh. PATH is below the directory of all clusters with this name.
# In WORK_DIR, `names` lists the files, and `files/` holds them. An encrypted file's name ends in .FINGERPRINT.enc.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"
. "$SCRIPTS_DIR/lib/text.sh"
. "$SCRIPTS_DIR/lib/file.sh"
. "$SCRIPTS_DIR/lib/clock.sh"
. "$SCRIPTS_DIR/lib/log.sh"
. "$SCRIPTS_DIR/lib/kube.sh"
. "$SCRIPTS_DIR/job/json.sh"
. "$SCRIPTS_DIR/job/event.sh"
. "$SCRIPTS_DIR/backup/lib/facts.sh"
. "$SCRIPTS_DIR/backup/lib/results.sh"
. "$SCRIPTS_DIR/backup/lib/step.sh"
. "$SCRIPTS_DIR/backup/lib/store.sh"
. "$SCRIPTS_DIR/backup/lib/archive.sh"

# main ACTION PATH FINGERPRINT: carries out one action. PATH may be a dot.
main() {
    local path="${2#.}"
    case $path in
        *..*) step_fail store "$path is outside this cluster's directory" ;;
    esac
    REMOTE=${DESTINATION%/}/$SET_NAME${path:+/$path}
    store_open
    case $1 in
        list) list ;;
        tree) list --recursive --files-only ;;
        keys) list_keys ;;
        put) put ;;
        get) get "$3" ;;
        delete) store_rclone 1200 delete --no-traverse --files-from-raw "$WORK_DIR/names" "$REMOTE" ;;
    esac || step_fail store "cannot $1 files in ${DESTINATION%/}/$SET_NAME: $STORE_ERROR"
}

# list OPTIONS...: writes "SIZE;PATH" lines to `names`. A directory exists only once it has a file.
list() {
    store_rclone 600 lsf --format sp "$@" "$REMOTE" >"$WORK_DIR/names" && return
    case $STORE_ERROR in
        *'directory not found'*) ;;
        *) return 1 ;;
    esac
}

# list_keys: writes the fingerprint of each encryption key to `names`.
list_keys() {
    local file
    for file in "$KEY_DIR"/*; do
        if [ -f "$file" ]; then archive_fingerprint "$file"; fi
    done >"$WORK_DIR/names"
}

# put: uploads `files/` with one request each, and no other. The verification reads them back.
put() {
    if [ -n "${ENCRYPTED_WITH:-}" ]; then
        archive_check_key
        archive_use_key "$KEY_DIR/key"
        use_encryption "$(archive_fingerprint "$KEY_DIR/key")"
    fi
    store_rclone 60 copy --no-check-dest --s3-no-head --s3-no-head-object "$WORK_DIR/files" "$REMOTE"
}

# get FINGERPRINT: downloads the files, which are not encrypted if FINGERPRINT is empty.
get() {
    if [ -n "$1" ]; then
        archive_select_key "$1"
        use_encryption "$1"
    fi
    store_rclone 600 copy --no-traverse --transfers 8 --buffer-size 0 --files-from-raw "$WORK_DIR/names" "$REMOTE" "$WORK_DIR/files"
}

# use_encryption FINGERPRINT: makes REMOTE show the files of that key decrypted.
use_encryption() {
    export RCLONE_CONFIG_SEALED_REMOTE="$REMOTE" RCLONE_CONFIG_SEALED_SUFFIX=".$1.enc"
    REMOTE=sealed:
}

main "$@"
