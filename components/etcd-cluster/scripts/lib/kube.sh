#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# Calls to the Kubernetes API, and this pod's StatefulSet.
# kubectl verifies the server with the pod's CA bundle. Any override flag makes it drop the in-cluster configuration, so the
# timeout is applied by the shell.
#
# Sets: KUBE_ERROR STS_LIVE STS_PODS STS_REPLICAS STS_SETTLED STS_SIZE STS_UID

STORAGE_SIZE=etcd-cluster/storage-size    # the StatefulSet's annotation with the desired volume size
BACKUP_CHECK=etcd-cluster/backup-check    # its annotation with the value of backup.check, if the stack has a store

KUBE_ERROR=''                             # why the last call failed

# kube ARGS...: runs kubectl with a timeout, and sets KUBE_ERROR on failure. Garbage collection is off: kubectl exits before it
# needs any, and it would take a third of the CPU time.
kube() {
    local code=0
    GOGC=off GOMEMLIMIT=64MiB timeout "$KUBECTL_SECONDS" kubectl --namespace="$POD_NAMESPACE" "$@" 2>"$SCRATCH_DIR/kube-error.$$" || code=$?
    case $code in
        0) return 0 ;;
        124 | 143) KUBE_ERROR="no answer from the API server within $KUBECTL_SECONDS s" ;;
        *) KUBE_ERROR=$(tail -n 1 "$SCRATCH_DIR/kube-error.$$" | cut -c 1-300) ;;
    esac
    return 1
}

# kube_read_statefulset: sets STS_UID, STS_LIVE (yes|no), STS_REPLICAS, STS_PODS, STS_SETTLED (yes once the controller has seen
# the latest spec) and STS_SIZE (see pvc.sh). Sets KUBE_ERROR and fails if there is no valid response.
kube_read_statefulset() {
    local fields
    fields='{.metadata.uid} {.spec.replicas} {.metadata.generation} g{.status.observedGeneration} p{.status.replicas} d{.metadata.deletionTimestamp}'
    fields="$fields s{.metadata.annotations.$STORAGE_SIZE}"
    kube get statefulset "$SET_NAME" -o "jsonpath=$fields" >"$SCRATCH_DIR/statefulset.$$" || return 1
    # shellcheck disable=SC2046 # the answer is seven words by construction
    kube_parse_statefulset $(cat "$SCRATCH_DIR/statefulset.$$")
}

# kube_parse_statefulset WORDS...: sets the STS_ variables from the seven words that describe the StatefulSet.
kube_parse_statefulset() {
    if [ $# -ne 7 ] || ! text_is_number "$2" || ! text_is_number "$3"; then
        KUBE_ERROR="the API server sent an invalid response for StatefulSet $SET_NAME"
        return 1
    fi
    STS_UID=$1 STS_REPLICAS=$2 STS_PODS=${5#p} STS_SIZE=${7#s} STS_LIVE=yes STS_SETTLED=no
    if [ "$6" != d ]; then STS_LIVE=no; fi
    if [ "g$3" = "$4" ]; then STS_SETTLED=yes; fi
    if ! text_is_number "$STS_PODS"; then STS_PODS=0; fi
}

# kube_remember_statefulset: records the UID of this pod's StatefulSet. preStop compares it, so that another StatefulSet with the
# same name cannot make the member leave. A pod that keeps running under a new UID was orphaned and then adopted.
kube_remember_statefulset() {
    local known
    known=$(file_read "$STATE_DIR/statefulset-uid")
    if [ -z "$known" ]; then file_write "$STATE_DIR/statefulset-uid" "$STS_UID"; fi
    if [ "${known:-$STS_UID}" = "$STS_UID" ] || [ "$STS_LIVE" != yes ] || [ "$STS_SETTLED" != yes ]; then
        rm -f "$STATE_DIR/adopted-by"
        return
    fi
    if clock_elapsed "$(clock_first_seen "$STATE_DIR/adopted-by" "$STS_UID")" "$STATEFULSET_ADOPTION_SECONDS"; then
        log "StatefulSet $SET_NAME was recreated (UID $STS_UID) and has adopted this pod"
        file_write "$STATE_DIR/statefulset-uid" "$STS_UID"
        rm -f "$STATE_DIR/adopted-by"
    fi
}

# kube_is_conflict: whether the last write failed because the object changed after it was read, so that a retry may succeed.
kube_is_conflict() {
    text_contains '(Conflict)' "$KUBE_ERROR"
}
