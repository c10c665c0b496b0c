#!/bin/sh
# Runs rclone with the store's credentials, for backup-restore/store/.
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

# main KEY REMOTE ARGS...: runs rclone with ARGS. With a KEY, which is a fingerprint or `current`, the remote "sealed" shows the files
# of that key in REMOTE decrypted. Their names end in .FINGERPRINT.enc.
main() {
    local key="$1"
    store_open
    if [ "$key" = current ]; then
        archive_check_key
        key=$(archive_fingerprint "$KEY_DIR/key")
    fi
    if [ -n "$key" ]; then
        archive_select_key "$key"
        export RCLONE_CONFIG_SEALED_REMOTE="$2" RCLONE_CONFIG_SEALED_SUFFIX=".$key.enc"
    fi
    shift 2
    exec rclone --config '' "$@"
}

main "$@"
