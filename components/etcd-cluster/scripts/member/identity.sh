#!/bin/sh
# Refuses data that belongs to another cluster (identified by the hash of the stack's token) or to another ordinal. The volumes
# of a destroyed stack wait here until takeover.sh accepts them.

# identity_is_foreign: whether the volume holds data of another cluster. Data without an identity predates this program, and is
# adopted.
identity_is_foreign() {
    local found
    found=$(file_read "$DATA_ROOT/identity")
    disk_has_wal && [ -n "$found" ] && [ "$found" != "$(disk_expected_identity)" ]
}

# identity_is_cloned: whether the volume is a copy of another pod's volume. Two pods would run under one member ID, and each would
# be credited with writes that only the other acknowledged.
identity_is_cloned() {
    local found
    found=$(file_read "$DATA_ROOT/ordinal")
    disk_has_wal && [ -n "$found" ] && [ "$found" != "$ORDINAL" ]
}

# identity_refuse_foreign_data: waits, indefinitely if necessary, while the volume holds foreign or cloned data.
identity_refuse_foreign_data() {
    local kind=''
    while identity_is_foreign || takeover_is_due "$kind"; do
        log_phase waiting
        if identity_is_foreign; then kind=foreign; else kind=data; fi
        takeover_report "$kind" || true
        if cluster_state_read_with_statefulset && takeover_volume "$kind"; then break; fi
        identity_report_refusal "$kind"
        sleep 5
    done
    while identity_is_cloned; do
        if cluster_state_read_with_statefulset && generation_disk_is_replaceable; then
            data_mark_superseded "the volume of $POD_NAME holds the data of $SET_NAME-$(file_read "$DATA_ROOT/ordinal"), and the others have a quorum: quarantining it"
            return
        fi
        log_phase waiting
        log_reason refused-clone "REFUSED: the volume of $POD_NAME holds a copy of the data of $SET_NAME-$(file_read "$DATA_ROOT/ordinal"), and one member cannot run twice. Nothing was changed. The copy is quarantined once the other members have a quorum. Without one it may be the last copy: move it to the volume of that ordinal. See docs/old-volumes.md, 'Cloned volume'."
        sleep 5
    done
}

# identity_report_refusal foreign|data: sets the status of a volume that was not taken over. The reason code carries the output of
# kept_obstacle, for `etcd-cluster doctor`.
identity_report_refusal() {
    local steps obstacle=''
    if [ "$CLUSTER_STATE_SEEN $STS_SEEN" != 'yes yes' ]; then
        steps="ConfigMap $CLUSTER_STATE_NAME or the StatefulSet cannot be read: $KUBE_ERROR."
    elif [ -n "$(cluster_state_get formed)" ]; then
        steps=$(identity_late_steps)
    else
        obstacle=$(kept_obstacle "$1") || true
        steps=$(kept_steps "$obstacle")
    fi
    log_reason "refused-other-cluster $obstacle" "REFUSED: the volume of $POD_NAME holds data of another cluster, such as a destroyed stack. Nothing was changed. $steps See docs/operations.md, 'Destroy and recreate'."
}

# identity_late_steps: prints the remediation for a refused volume when this stack already has data. It never advises deleting all PVCs.
identity_late_steps() {
    if takeover_matches_cluster && takeover_matches_generation; then
        printf 'To keep this volume too: "%s".' "$(kept_command || echo etcd-cluster doctor)"
    elif kept_list "$ORDINAL" >/dev/null; then
        printf 'This stack has other data already. To delete the data on this volume for good, in this Kubernetes context: "%s && %s delete pvc/datadir-%s pod/%s". To use it instead, destroy the cluster without deletePvcsOnDestroy as docs/operations.md describes, and then run pulumi up.' \
            "$(kept_context_guard)" "kubectl -n $POD_NAMESPACE" "$POD_NAME" "$POD_NAME"
    else
        printf 'This stack has other data already, and the PVC cannot be read: %s.' "$KUBE_ERROR"
    fi
}
