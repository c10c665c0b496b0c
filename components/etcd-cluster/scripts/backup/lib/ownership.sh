#!/bin/sh
# A newly provisioned backup.volume belongs to root. Only fsGroup makes it writable, but fsGroup changes every file on a volume, so
# only the pod of the suspended Job VOLUME_JOB has it.

# ownership_is_needed: whether the store is an empty volume that this pod cannot write to.
ownership_is_needed() {
    [ -n "${VOLUME_JOB:-}" ] && [ ! -w "$DESTINATION" ] && [ -r "$DESTINATION" ] &&
        [ -z "$(find "$DESTINATION" -mindepth 1 -maxdepth 1 ! -name lost+found)" ]
}

# ownership_request: resumes the Job VOLUME_JOB, and succeeds if the volume soon becomes writable. Otherwise this pod must exit first:
# the volume may attach to only one node, and the kubelet does not change a local volume that is in use. The Job then retries until it
# has the volume to itself. If it is retrying already, this pod does not wait, because a backup's attempts would leave it no gap.
ownership_request() {
    local seconds
    if [ "$(kube get job "$VOLUME_JOB" -o 'jsonpath={.spec.suspend}')" = false ]; then return 1; fi
    kube patch job "$VOLUME_JOB" --field-manager=etcd-pods --type=merge -p '{"spec":{"suspend":false}}' >/dev/null ||
        step_fail store "cannot resume Job $VOLUME_JOB, which makes the empty volume writable: $KUBE_ERROR. If it was deleted, run pulumi up --refresh --target '**etcd:*:*Cluster**'"
    log "the volume is empty and not writable; Job $VOLUME_JOB gives it to this pod's group"
    for seconds in 2 2 2 2; do
        sleep "$seconds"
        if [ -w "$DESTINATION" ]; then return 0; fi
    done
    return 1
}
