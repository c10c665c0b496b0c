#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# Each ordinal's report about its volume in the cluster-state ConfigMap. Together they are the evidence that no data exists.
#
#   member-N             meaning
#   empty NONCE          the volume with that nonce is empty
#   started NONCE        etcd may have started on it
#   data IDENTITY        it holds data of this cluster, which has no leader yet
#   foreign IDENTITY     it holds data of another cluster
#
# takeover.sh appends GENERATION TIME to the `data` and `foreign` reports of a destroyed stack's volumes.
#
# Sets: AGAIN

# report_write TEXT: writes this ordinal's report if it differs. It never blocks a start; callers that need it retry.
report_write() {
    if ! cluster_state_read; then return 1; fi
    if [ "$(cluster_state_get "member-$ORDINAL")" = "$1" ]; then return 0; fi
    cluster_state_set "member-$ORDINAL" "$1"
}

# report_empty: whether this volume's report is already recorded. If not, it writes the report and fails.
report_empty() {
    local nonce
    nonce=$(disk_nonce) || true
    if [ -z "$nonce" ]; then
        log_reason wait-volume-unusable "WAITING: cannot write to the volume at $DATA_ROOT as user $(id -u); is it full, read-only, or owned by another user?"
        return 1
    fi
    case $(cluster_state_get "member-$ORDINAL") in
        "empty $nonce" | 'started '*) return 0 ;;
    esac
    if cluster_state_set "member-$ORDINAL" "empty $nonce"; then
        AGAIN=yes
    else
        log_reason wait-api "WAITING: cannot report to ConfigMap $CLUSTER_STATE_NAME: $KUBE_ERROR"
    fi
    return 1
}

# report_missing COUNT: prints what blocks the bootstrap: ordinals below COUNT without a report, and any ordinal with data.
report_missing() {
    local i
    for i in $(pod_ordinals "$1"); do
        if [ -z "$(cluster_state_get "member-$i")" ]; then printf 'ordinal %s has not reported; ' "$i"; fi
    done
    awk '{ gsub(/"/, "") }
        $1 ~ /^member-/ && $2 != "empty" && $2 != "started" {
        printf "ordinal %s holds data of %s; ", substr($1, 8), $2 == "data" ? "this cluster, which must come up first" : "another cluster"
    }' "$STATE_DIR/cluster-state.$$"
}

# report_started: prints which ordinals have started a bootstrap, or nothing.
report_started() {
    awk '$1 ~ /^member-/ && $2 ~ /^"?started$/ { printf "ordinal %s has started to bootstrap a cluster; ", substr($1, 8) }' "$STATE_DIR/cluster-state.$$"
}

# report_unreported_pvcs: prints the PVCs of higher ordinals that have no pod and no report, because they may hold a quorum of
# this cluster.
report_unreported_pvcs() {
    local i names=''
    for i in $(seq "$(cluster_state_max_members)" $((MAX_REPLICAS - 1))); do
        if [ -z "$(cluster_state_get "member-$i")" ]; then names="$names datadir-$SET_NAME-$i"; fi
    done
    if [ -z "$names" ]; then return 0; fi
    # shellcheck disable=SC2086 # one word per PVC
    if kube get persistentvolumeclaims $names --ignore-not-found -o name >"$SCRATCH_DIR/claims.$$"; then
        awk -F / '{ printf "PersistentVolumeClaim %s has no pod and may hold data: scale up to include it, or delete it; ", $2 }' "$SCRATCH_DIR/claims.$$"
    else
        printf 'cannot read the PVCs of higher ordinals: %s; ' "$KUBE_ERROR"
    fi
}
