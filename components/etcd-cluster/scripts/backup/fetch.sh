#!/bin/sh
# Downloads and unpacks one snapshot for backup-restore/contents/base.ts, which chooses it and checks its hash.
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

: "${BACKUP_FILE:?}"                      # the snapshot's path below DESTINATION
KEY_FINGERPRINT=${KEY_FINGERPRINT:-}      # from its manifest; empty if it is not encrypted

# main: leaves the unpacked file as SNAPSHOT.
main() {
    local extension="${BACKUP_FILE##*.db}"
    step_begin
    store_open
    if [ -n "$KEY_FINGERPRINT" ]; then archive_select_key "$KEY_FINGERPRINT"; fi
    if ! store_get_path "$BACKUP_FILE" "$SNAPSHOT$extension"; then step_fail store "cannot download $BACKUP_FILE: $STORE_ERROR"; fi
    archive_unpack "$BACKUP_FILE" "$extension"
}

main "$@"
