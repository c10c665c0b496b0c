#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# The three objects that a pod may see: its StatefulSet (get), the formation marker (get, patch), in which pods write and Pulumi
# does not, and the recovery request (get), in which Pulumi writes and pods do not.
# kubectl verifies the server's certificate with the pod's own CA bundle. It must get no override flag: with one it
# forgets the in-cluster configuration, so the time-out is the shell's.
#
# Sets: KUBE_ERROR STS_LIVE STS_PODS STS_REPLICAS STS_SETTLED STS_SIZE STS_UID

STORAGE_SIZE=etcd-cluster/storage-size    # kept in step with manifests/stateful-set.ts

KUBE_ERROR=''                             # why the last call failed

# kube ARGS...: kubectl, bounded. The last error is kept for the message of whoever gives up. It ends before its memory needs collecting, and
# to do so all the same takes a third of its CPU time.
kube() {
    local code=0
    GOGC=off GOMEMLIMIT=64MiB timeout 5 kubectl --namespace="$POD_NAMESPACE" "$@" 2>"$STATE_DIR/kube-error.$$" || code=$?
    case $code in
        0) return 0 ;;
        124 | 143) KUBE_ERROR='no answer from the API server within 5 s' ;;
        *) KUBE_ERROR=$(tail -n 1 "$STATE_DIR/kube-error.$$" | cut -c 1-300) ;;
    esac
    return 1
}

# kube_read_statefulset: sets STS_UID, STS_LIVE (yes|no), STS_REPLICAS, STS_PODS, STS_SETTLED (yes when the controller has
# seen the newest spec), and STS_SIZE, which is empty but for volumes that have grown: see growth.sh. Fails, with KUBE_ERROR, when the API
# does not answer or the answer makes no sense.
kube_read_statefulset() {
    local fields
    fields='{.metadata.uid} {.spec.replicas} {.metadata.generation} g{.status.observedGeneration} p{.status.replicas} d{.metadata.deletionTimestamp}'
    fields="$fields s{.metadata.annotations.$STORAGE_SIZE}"
    kube get statefulset "$SET_NAME" -o "jsonpath=$fields" >"$STATE_DIR/statefulset.$$" || return 1
    # shellcheck disable=SC2046 # the answer is seven words by construction
    kube_parse_statefulset $(cat "$STATE_DIR/statefulset.$$")
}

# kube_parse_statefulset WORDS...: sets them from such an answer.
kube_parse_statefulset() {
    if [ $# -ne 7 ] || ! text_is_number "$2" || ! text_is_number "$3"; then
        KUBE_ERROR="the API server's answer about StatefulSet $SET_NAME makes no sense"
        return 1
    fi
    STS_UID=$1 STS_REPLICAS=$2 STS_PODS=${5#p} STS_SIZE=${7#s} STS_LIVE=yes STS_SETTLED=no
    if [ "$6" != d ]; then STS_LIVE=no; fi
    if [ "g$3" = "$4" ]; then STS_SETTLED=yes; fi
    if ! text_is_number "$STS_PODS"; then STS_PODS=0; fi
}

# kube_remember_statefulset: keeps the UID of the StatefulSet, just read, that this pod belongs to; preStop compares it, so that a pod
# never leaves on the word of another StatefulSet of the same name. One that lives for a while beside another was orphaned, and
# adopted by that one.
kube_remember_statefulset() {
    local known
    known=$(file_read "$STATE_DIR/statefulset-uid")
    if [ -z "$known" ]; then file_write "$STATE_DIR/statefulset-uid" "$STS_UID"; fi
    if [ "${known:-$STS_UID}" = "$STS_UID" ] || [ "$STS_LIVE" != yes ] || [ "$STS_SETTLED" != yes ]; then
        rm -f "$STATE_DIR/adopted-by"
        return
    fi
    if clock_elapsed "$(clock_first_seen "$STATE_DIR/adopted-by" "$STS_UID")" 30; then
        log "StatefulSet $SET_NAME is another one ($STS_UID), and has adopted this pod"
        file_write "$STATE_DIR/statefulset-uid" "$STS_UID"
        rm -f "$STATE_DIR/adopted-by"
    fi
}

# kube_is_conflict: whether the last write failed because somebody wrote since the marker was read: then the next look will do.
kube_is_conflict() {
    case $KUBE_ERROR in
        *'(Conflict)'*) return 0 ;;
    esac
    return 1
}
