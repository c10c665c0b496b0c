#!/bin/sh
# Lets only one cluster write to a directory of a bucket. Volumes that are copied to the same namespace of another Kubernetes cluster
# keep their cluster ID, so the copy would mix its backups with the original's, and expire them.
#
# The file `writer` has two lines that identify the writer, and one must match. The API server's CA outlasts `pulumi destroy`, and the
# results ConfigMap outlasts a rotation of that CA. A copy has neither.

API_CA=${API_CA:-/var/run/secrets/kubernetes.io/serviceaccount/ca.crt}

# writer_identity: prints the lines that identify this cluster, as far as they can be read.
writer_identity() {
    if [ -s "$API_CA" ]; then printf 'namespace %s, API server CA %s\n' "$POD_NAMESPACE" "$(sha256sum <"$API_CA" | cut -c 1-16)"; fi
    if [ -n "${RESULTS_NAME:-}" ]; then kube get configmap "$RESULTS_NAME" -o 'jsonpath=ConfigMap {.metadata.uid}{"\n"}' || true; fi
}

# writer_check: fails the step if another cluster writes to this directory, and otherwise records this cluster. It rewrites the record
# each time, so that no lifecycle rule frees the directory. A copy of a namespace has its own copy of a backup volume.
writer_check() {
    local own="$SCRATCH_DIR/own-writer" found="$SCRATCH_DIR/writer"
    case $DESTINATION in
        /*) return 0 ;;
    esac
    writer_identity >"$own"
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
