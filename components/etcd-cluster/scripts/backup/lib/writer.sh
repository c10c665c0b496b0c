#!/bin/sh
# Lets only one cluster write to a directory of a bucket. Volumes that are copied to the same namespace of another Kubernetes cluster
# keep their cluster ID, so the copy would mix its backups with the original's, and expire them.
#
# The file `writer` has the lines of origin.sh, and one must match.

# writer_check: fails the step if another cluster writes to this directory, and otherwise records this cluster. It rewrites the record
# each time, so that no lifecycle rule frees the directory. A copy of a namespace has its own copy of a backup volume.
writer_check() {
    local own="$WORK_DIR/origin" found="$SCRATCH_DIR/writer"
    case $DESTINATION in
        /*) return 0 ;;
    esac
    # In a restore pod, only place.sh can read the origin.
    if [ ! -e "$own" ]; then origin_print "${RESULTS_NAME:-}" >"$own"; fi
    if [ ! -s "$own" ]; then return 0; fi
    if ! store_get writer "$found" && ! store_is_missing; then
        step_fail upload "cannot check who writes to $(store_directory): $STORE_ERROR. $FAILURE_HINT"
    fi
    if [ -s "$found" ] && ! grep -Fqx -f "$own" "$found"; then
        step_fail shared "$(store_directory) belongs to the cluster from which these volumes were copied, so nothing was written or deleted. Set another prefix in backup, and run pulumi up. Only if the original is gone for good, delete the file 'writer' in that directory instead. See docs/backups.md, 'A copy of the cluster'"
    fi
    # A full store, or one that refuses overwrites, must not stop the backup here.
    store_rclone "$STORE_SECONDS" copyto --no-check-dest "$own" "$(store_directory)/writer" || log "cannot record the directory's writer: $STORE_ERROR"
}
