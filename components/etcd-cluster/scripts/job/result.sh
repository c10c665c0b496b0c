#!/bin/sh
# What a Job of a schedule says that nobody waits for: one event of the StatefulSet, where people look. Sourced, never run.

# tell_run TYPE REASON TEXT: the one event of this run. A try that comes later writes it anew, so that it says in the end how the run ended.
tell_run() {
    local all="/api/v1/namespaces/$POD_NAMESPACE/events" name="${JOB_NAME:-}.end" at
    if [ -z "${JOB_NAME:-}" ]; then return 0; fi
    at=$(date -u +%Y-%m-%dT%H:%M:%SZ)
    if ! read_statefulset; then
        log "no event was written: $KUBE_ERROR"
        return 0
    fi
    {
        printf '{"apiVersion":"v1","kind":"Event","metadata":{"name":"%s","namespace":"%s"},' "$name" "$POD_NAMESPACE"
        printf '"involvedObject":{"apiVersion":"apps/v1","kind":"StatefulSet","namespace":"%s","name":"%s","uid":"%s"},' "$POD_NAMESPACE" "$SET_NAME" "$STS_UID"
        printf '"type":"%s","reason":"%s","message":"%s","source":{"component":"etcd-cluster"},' "$1" "$2" "$(clean "$3 (Job $JOB_NAME)")"
        printf '"firstTimestamp":"%s","lastTimestamp":"%s","count":1}\n' "$at" "$at"
    } >"$STATE_DIR/event"
    if kube create --raw "$all" -f "$STATE_DIR/event" >/dev/null; then return 0; fi
    if ! kube replace --raw "$all/$name" -f "$STATE_DIR/event" >/dev/null; then log "no event was written: $KUBE_ERROR"; fi
}
