#!/bin/sh
# The entry point of the Job that makes a new backup.volume writable; see backup-restore/store/new-volume.ts. The kubelet has
# applied fsGroup before this script starts, unless another pod was using the volume. The Job needs many completions, so a pod that exits
# with 0 is followed by another until one suspends the Job.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"
. "$SCRIPTS_DIR/lib/text.sh"
. "$SCRIPTS_DIR/lib/file.sh"
. "$SCRIPTS_DIR/lib/clock.sh"
. "$SCRIPTS_DIR/lib/log.sh"
. "$SCRIPTS_DIR/lib/kube.sh"

QUIET_ATTEMPTS=5      # pods that may find the volume in use before that counts as a failure
REQUEST_SECONDS=8     # how long the pod that has resumed the Job keeps the volume

# main: suspends the Job and waits to be terminated, or leaves a volume that is not writable to the Job's next pod.
main() {
    trap 'exit 0' TERM INT
    if [ ! -w "${DESTINATION:?}" ]; then
        yield_to_next_pod
        return
    fi
    kube patch job "${JOB_NAME:?}" --field-manager=etcd-pods --type=merge -p '{"spec":{"suspend":true}}' >/dev/null || log "cannot suspend Job $JOB_NAME: $KUBE_ERROR"
    sleep 60 &
    wait $!
    exit 1
}

# yield_to_next_pod: waits until the volume should be free. That is normal for a local volume, so the pod must not end in the state
# Error. Exits with 1 after QUIET_ATTEMPTS, because Kubernetes delays the next pod only after a failure.
yield_to_next_pod() {
    local attempts
    if ! attempts=$(kube get job "${JOB_NAME:?}" -o 'jsonpath={.status.succeeded}') || [ "${attempts:-0}" -ge "$QUIET_ATTEMPTS" ]; then
        log 'the volume is still not writable: another pod was using it, or its driver ignores fsGroup'
        exit 1
    fi
    log 'the volume is not writable yet, probably because another pod is using it; the next pod tries again'
    sleep "$REQUEST_SECONDS" &
    wait $!
}

main "$@"
