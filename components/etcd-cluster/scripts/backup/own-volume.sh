#!/bin/sh
# The entry point of the Job that makes a new backup.volume writable; see lib/ownership.sh. The kubelet has applied fsGroup before this
# script starts. The script only suspends its Job, because a completed Job could not run for the next new volume.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"
. "$SCRIPTS_DIR/lib/text.sh"
. "$SCRIPTS_DIR/lib/file.sh"
. "$SCRIPTS_DIR/lib/clock.sh"
. "$SCRIPTS_DIR/lib/log.sh"
. "$SCRIPTS_DIR/lib/kube.sh"

# main: suspends the Job and waits to be terminated. If anything fails, the Job tries again with a new pod.
main() {
    trap 'exit 143' TERM INT
    if [ ! -w "${DESTINATION:?}" ]; then
        log 'the volume is still not writable: another pod was using it, or its driver ignores fsGroup'
        exit 1
    fi
    kube patch job "${JOB_NAME:?}" --field-manager=etcd-pods --type=merge -p '{"spec":{"suspend":true}}' >/dev/null || log "cannot suspend Job $JOB_NAME: $KUBE_ERROR"
    sleep 60 &
    wait $!
    exit 1
}

main "$@"
