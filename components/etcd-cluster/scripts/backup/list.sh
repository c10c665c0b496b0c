#!/bin/sh
# Prints one line for each verified backup in the store: "backup PATH MANIFEST". PATH is NAME/CLUSTER_ID/STEM, and MANIFEST is
# JSON, or empty if it is unreadable. With BASES=newest, it omits the older bases, of which a month may have a thousand.
# contract/backup-listing.ts declares the variables and the answer.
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

# main: lists the store and downloads the manifests.
main() {
    local path complete=yes
    step_begin
    store_open
    # Other directories on a volume may be unreadable.
    if ! store_list_all >"$WORK_DIR/names" && ! store_list_by_name >"$WORK_DIR/names"; then step_fail store "cannot read $DESTINATION: $STORE_ERROR"; fi
    choice_verified_backups <"$WORK_DIR/names" >"$WORK_DIR/verified"
    selected_manifests >"$WORK_DIR/selected"
    if [ -n "${AMBIGUOUS:-}" ]; then echo "ambiguous $AMBIGUOUS"; fi
    if [ ! -s "$WORK_DIR/selected" ]; then return 0; fi
    if ! store_rclone 600 copy --no-traverse --transfers 16 --files-from-raw "$WORK_DIR/selected" "${DESTINATION%/}/" "$WORK_DIR/manifests"; then
        # A lifecycle rule may have moved old manifests to a cold storage class.
        if [ -z "$(find "$WORK_DIR/manifests" -type f 2>/dev/null)" ]; then step_fail store "cannot read the manifests in $DESTINATION: $STORE_ERROR"; fi
        complete=no
    fi
    while read -r path; do
        # After a complete download, a missing manifest was deleted by retention.
        if [ -e "$WORK_DIR/manifests/$path" ] || [ "$complete" = no ]; then
            printf 'backup %s %s\n' "${path%.json}" "$(file_read "$WORK_DIR/manifests/$path" | tr -d '\n')"
        fi
    done <"$WORK_DIR/selected"
}

# selected_manifests: prints the paths of the manifests to list. With BACKUP_SELECTOR, that is the chosen backup's, or none.
selected_manifests() {
    if [ -z "${BACKUP_SELECTOR:-}" ]; then
        choice_manifest_paths <"$WORK_DIR/verified" | names_with_bases "${BASES:-all}"
    elif choice_resolve "$BACKUP_SELECTOR" "${CLUSTER_ID:?}" "$WORK_DIR/verified" "${PREVIOUS_CLUSTER_IDS:-}"; then
        printf '%s\n' "$CHOSEN" | sed 's/$/.json/'
    fi
}

main "$@"
