#!/bin/sh
# Finds the backup that recoverSnapshot requests, downloads it, and checks it against the SHA-256 in its manifest. place.sh runs
# in the same pod without the store's credentials, and reports this container's progress. The containers communicate through
# lib/facts.sh.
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
. "$SCRIPTS_DIR/backup/lib/names.sh"
. "$SCRIPTS_DIR/backup/lib/choice.sh"
. "$SCRIPTS_DIR/backup/lib/archive.sh"

: "${BACKUP_SELECTOR:?}"                  # latest, a time like 20261127T030000Z, or a backup name
DESIRED_VERSION=${DESIRED_VERSION:-}      # the etcd version that the members will run

# main: waits for the cluster ID from place.sh (the fact `life`), then downloads one backup.
main() {
    trap 'step_report_exit fetched' EXIT
    step_begin
    facts_set begun yes
    until [ -n "$(facts_get life)" ]; do
        if [ -n "$(facts_get ended)" ]; then return 0; fi
        sleep 0.3
    done
    # Once a rollback has stopped the members, the latest backup is its safety backup.
    if [ -n "$(facts_get selector)" ]; then BACKUP_SELECTOR=$(facts_get selector); fi
    # Backups that were taken since the confirmation, such as the safety backup of a failed attempt, do not change its target.
    case "$BACKUP_SELECTOR $(facts_get confirmation)" in
        "latest "*"@$(facts_get life)") BACKUP_SELECTOR=$(facts_get confirmation | sed 's/@.*//') ;;
    esac
    store_open
    find_backup
    read_manifest
    check_version
    check_space
    check_confirmation
    download
    facts_set fetched yes
}

# find_backup: sets CHOSEN to the backup's path below DESTINATION, without an extension.
find_backup() {
    facts_set doing "looking for backup $BACKUP_SELECTOR in $DESTINATION"
    WHY=''
    if ! find_in store_list_by_name && ! find_in store_list_all; then
        if [ -z "$WHY" ]; then step_fail store "cannot read the store: $STORE_ERROR"; fi
        step_fail choice "$WHY ($DESTINATION)"
    fi
    log "backup $CHOSEN"
    if grep -Eq "^[0-9]{15,} [^ ]+ $SET_NAME/" "$WORK_DIR/verified"; then facts_set high-revisions yes; fi
}

# find_in LIST_FUNCTION: resolves BACKUP_SELECTOR in that listing. Fails with WHY, or without it if the listing fails.
find_in() {
    "$1" >"$WORK_DIR/names" || return 1
    choice_verified_backups <"$WORK_DIR/names" >"$WORK_DIR/verified"
    choice_resolve "$BACKUP_SELECTOR" "$(facts_get life)" "$WORK_DIR/verified" "$(facts_get previous-cluster-ids)"
}

# read_manifest: downloads the manifest, selects its key, and records a description of the backup.
read_manifest() {
    local origin=''
    if ! store_get_path "$CHOSEN.json" "$WORK_DIR/manifest.json"; then step_fail store "cannot read the manifest of $CHOSEN: $STORE_ERROR"; fi
    if ! manifest_text sha256 | grep -qx '[0-9a-f]\{64\}'; then step_fail manifest "the manifest of $CHOSEN is invalid: it has no SHA-256. Choose another backup"; fi
    if [ -n "$(manifest_text keyFingerprint)" ]; then archive_select_key "$(manifest_text keyFingerprint)"; fi
    if [ -n "$(manifest_text namespace)" ]; then origin=", taken in namespace $(manifest_text namespace) by stack $(manifest_text stack)"; fi
    facts_set backup "$CHOSEN, revision $(json_number "$WORK_DIR/manifest.json" revision), $(json_number "$WORK_DIR/manifest.json" keys) keys$origin"
}

# manifest_text KEY: prints a string from the manifest, or nothing. Backups of format 2 lack some keys.
manifest_text() {
    json_text "$WORK_DIR/manifest.json" "$1"
}

# check_version: refuses a backup of a newer minor version, on which the members' etcd would crash.
check_version() {
    local version
    version=$(manifest_text etcdVersion)
    if text_is_older_minor "${DESIRED_VERSION%.*}" "$(printf '%s' "$version" | cut -d . -f 1,2)"; then
        step_fail version "$CHOSEN was taken from etcd $version, and etcd $DESIRED_VERSION cannot open it. Set version to $version, or choose an older backup"
    fi
}

# check_space: refuses a backup that is larger than the fact `room`: the KB of free space that place.sh found on a serving member.
check_space() {
    local room size
    room=$(facts_get room)
    size=$(json_number "$WORK_DIR/manifest.json" size)
    if [ -z "$room" ] || [ $((${size:-0} / 1024)) -le "$room" ]; then return 0; fi
    step_fail rollback "the member's volume lacks $(((size / 1024 - room) / 1024 + 1)) MB to hold $CHOSEN beside its data. See docs/disaster-recovery.md, 'The backup does not fit'"
}

# check_confirmation: refuses to replace the data of a serving cluster, unless the user has confirmed this backup for this cluster.
# A restore changes the cluster ID, so a confirmation works only once.
check_confirmation() {
    local expected
    expected=${CHOSEN##*/}@$(facts_get life)
    if [ -z "$(facts_get confirmation)" ] || [ "$(facts_get confirmation)" = "$expected" ]; then return 0; fi
    step_fail unconfirmed "the cluster has a quorum, so a restore would discard its writes since backup $(facts_get backup). If you want that, run 'pulumi config set confirmRollback $expected'; if not, unset recoverFrom and recoverSnapshot. See docs/disaster-recovery.md, 'Roll back to an earlier backup'"
}

# download: downloads and unpacks the snapshot, and checks it against its manifest while prepare.sh restores it.
download() {
    local extension size
    extension=$(manifest_text file | grep -oE '([.]gz)?([.]enc)?$' || true)
    size=$(json_number "$WORK_DIR/manifest.json" size)
    facts_set doing "downloading $CHOSEN (${size:-?} bytes)"
    if ! store_get_path "$CHOSEN.db$extension" "$SNAPSHOT$extension"; then step_fail store "cannot download $CHOSEN.db$extension: $STORE_ERROR"; fi
    archive_unpack "$CHOSEN.db$extension" "$extension"
    facts_set revision "$(json_number "$WORK_DIR/manifest.json" revision)"
    facts_set downloaded yes
    if [ "$(archive_sha256 <"$SNAPSHOT")" != "$(manifest_text sha256)" ]; then
        step_fail read-back "$CHOSEN.db$extension does not match the SHA-256 in its manifest ($(stat -c %s "$SNAPSHOT") bytes downloaded, ${size:-?} expected). Choose another backup"
    fi
}

main "$@"
