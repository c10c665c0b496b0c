#!/bin/sh
# Refuses data that belongs to another cluster (identified by the hash of the stack's token) or to another ordinal. The volumes
# of a destroyed stack get this stack's identity once the user has confirmed them.
#
# Sets: no globals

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
    while identity_is_foreign; do
        log_phase waiting
        if cluster_state_read_with_statefulset && identity_keep_volume; then break; fi
        log_reason refused-other-cluster "REFUSED: the volume of $POD_NAME holds data of another cluster, such as a destroyed stack. Nothing was changed. $(identity_next_steps) See docs/operations.md, 'Destroy and recreate'."
        report_write "foreign $(file_read "$DATA_ROOT/identity" | cut -c 1-12)" || true
        sleep 5
    done
    while identity_is_cloned; do
        if cluster_state_read_with_statefulset && generation_disk_is_replaceable; then
            data_mark_superseded "the volume of $POD_NAME holds the data of $SET_NAME-$(file_read "$DATA_ROOT/ordinal"), and the others have a quorum: quarantining it"
            return
        fi
        log_phase waiting
        log_reason refused-clone "REFUSED: the volume of $POD_NAME holds a copy of the data of $SET_NAME-$(file_read "$DATA_ROOT/ordinal"), and one member cannot run twice. Nothing was changed. The copy is quarantined once the other members have a quorum. Without one it may be the last copy: move it to the volume of that ordinal. See docs/disaster-recovery.md, 'Cloned volume'."
        sleep 5
    done
}

# identity_next_steps: prints what to do about foreign data. It never advises deleting all PVCs once this stack has data.
identity_next_steps() {
    if [ "$CLUSTER_STATE_SEEN" != yes ]; then
        printf 'ConfigMap %s cannot be read: %s.' "$CLUSTER_STATE_NAME" "$KUBE_ERROR"
    elif [ -z "$(cluster_state_get formed)" ]; then
        kept_steps
    elif identity_matches_kept_cluster; then
        printf 'To keep this volume too: "%s".' "$(kept_command || echo etcd-cluster doctor)"
    elif kept_list "$ORDINAL" >/dev/null; then
        printf 'This stack has other data already. To delete the data on this volume for good, in this Kubernetes context: "%s && %s delete pvc/datadir-%s pod/%s". To use it instead, run pulumi destroy without deletePvcsOnDestroy, and then pulumi up.' \
            "$(kept_context_guard)" "kubectl -n $POD_NAMESPACE" "$POD_NAME" "$POD_NAME"
    else
        printf 'This stack has other data already, and the PVC cannot be read: %s.' "$KUBE_ERROR"
    fi
}

# identity_keep_volume: gives the volume this stack's identity, if it belongs to the cluster that the user has chosen to keep. Once
# that cluster serves, its other volumes need no confirmation: a scale-up may reuse one long after the setting was removed.
identity_keep_volume() {
    if identity_matches_kept_cluster && etcd_ask_others "$(cluster_state_max_members)" "$(cluster_state_cluster_id)"; then
        log "the volume of $POD_NAME belongs to the kept cluster, which is serving"
    elif kept_is_confirmed && identity_claim_cluster; then
        log "keeping the data of $POD_NAME, as confirmKeptVolumes says"
        # A learner cannot change the password, and gets it from the voters.
        if [ ! -e "$DATA_ROOT/joining" ]; then inherit_mark volume || return 1; fi
    else
        return 1
    fi
    report_write "data $(disk_expected_identity | cut -c 1-12)" && file_write_durable "$DATA_ROOT/identity" "$(disk_expected_identity)"
}

# identity_claim_cluster: succeeds once the cluster state names this volume's cluster as kept, and as bootstrapped. Only the first
# volume decides, because the volumes of a second cluster would be quarantined as superseded.
identity_claim_cluster() {
    if [ -z "$(cluster_state_get formed)$(cluster_state_get kept)" ]; then
        cluster_state_compare_and_set "\"kept\":\"$(file_read "$DATA_ROOT/identity") $(file_read "$DATA_ROOT/cluster-id")\"" || true
        cluster_state_read || return 1
    fi
    identity_matches_kept_cluster || return 1
    fence_publish
    cluster_state_read && [ -n "$(cluster_state_get formed)" ]
}

# identity_matches_kept_cluster: whether this volume has the recorded identity or cluster ID. A volume that was not in use has
# missed a new cluster ID after a restore, or a new identity after an earlier destroy.
identity_matches_kept_cluster() {
    local value
    for value in $(cluster_state_get kept); do
        if grep -Fqsx -e "$value" "$DATA_ROOT/identity" "$DATA_ROOT/cluster-id"; then return 0; fi
    done
    return 1
}
