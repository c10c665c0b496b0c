#!/bin/sh
# Takes over the volumes of a destroyed stack. Its cluster-state ConfigMap is gone, so only the volumes know of a recovery, and a
# majority of them may have missed it. Each volume therefore reports its recovery generation, and no etcd starts until the chosen
# volumes agree; see lib/kept.sh. The first of them records the kept cluster and generation for the others.
#
# KIND is `foreign` for a volume with another identity, which needs confirmKeptVolumes. It is `data` if this stack has the token
# of the destroyed one.

# takeover_is_due WAS_DUE: whether a volume with this stack's identity has served under an earlier stack, and not yet under this one. A
# restart must not need the API server, so without an answer it succeeds only if WAS_DUE is not empty.
takeover_is_due() {
    if [ ! -e "$DATA_ROOT/formed" ] || ! disk_has_wal || disk_is_from_other_namespace; then return 1; fi
    if ! cluster_state_read; then
        [ -n "$1" ]
        return
    fi
    if [ -n "$(cluster_state_get "epoch-$ORDINAL")" ]; then return 1; fi
    [ -n "$(cluster_state_get kept)" ] || takeover_stack_is_new
}

# takeover_stack_is_new: whether the cluster state is the first of its stack, and knows no cluster.
takeover_stack_is_new() {
    [ -z "$(cluster_state_get formed)" ] && [ -n "$(cluster_state_get bootstrap-in)" ] && cluster_state_may_bootstrap
}

# takeover_generation: prints a word that identifies the volume's recovery generation.
takeover_generation() {
    if [ -n "$(disk_generation)" ]; then disk_generation | sha256sum | cut -c 1-12; else echo first; fi
}

# takeover_report KIND: reports the volume's recovery generation, and when the volume joined it. The time is only shown to the user.
takeover_report() {
    report_write "$1 $(file_read "$DATA_ROOT/identity" | cut -c 1-12) $(takeover_generation) $(stat -c %Y "$DATA_ROOT/life" 2>/dev/null || echo 0)"
}

# takeover_volume KIND: gives the volume to this stack, if it belongs to the kept cluster. Once that cluster serves, its other
# volumes need no confirmation: a scale-up may reuse one long after the setting was removed.
takeover_volume() {
    local step=log
    if takeover_matches_cluster && etcd_ask_others "$(cluster_state_max_members)" "$(cluster_state_cluster_id)"; then
        takeover_matches_generation || takeover_fence_if_older || return 1
        log "the volume of $POD_NAME belongs to the kept cluster, which is serving"
    elif kept_is_chosen "$1" && takeover_claim "$1"; then
        log "keeping the data of $POD_NAME"
        # A learner cannot change the password, and gets it from the voters.
        if kept_is_confirmed && [ ! -e "$DATA_ROOT/joining" ]; then step=volume; fi
    else
        return 1
    fi
    # An unfinished `volume` or `snapshot` step of the destroyed stack stays, because it applies the Raft log too.
    if ! inherit_pending | grep -qvx log; then inherit_mark "$step" || return 1; fi
    report_write "data $(disk_expected_identity | cut -c 1-12)" && rm -f "$DATA_ROOT/formed" &&
        file_write_durable "$DATA_ROOT/identity" "$(disk_expected_identity)"
}

# takeover_fence_if_older: fences a volume that has missed every recovery, so that it is replaced without starting etcd. Fails for
# any other volume, because two recovery generations have no known order.
takeover_fence_if_older() {
    [ -z "$(disk_generation)" ] && [ -n "$(generation_current)" ] && fence_record_generation
}

# takeover_claim KIND: succeeds once the cluster state names this volume's cluster and generation as kept, and as bootstrapped.
# Only the first volume decides, because the volumes of a second cluster would be quarantined as superseded.
takeover_claim() {
    local obstacle
    if [ -z "$(cluster_state_get formed)$(cluster_state_get kept)" ]; then
        if ! obstacle=$(kept_obstacle "$1") || [ -n "$obstacle" ]; then return 1; fi
        cluster_state_compare_and_set "\"kept\":\"$(file_read "$DATA_ROOT/identity") $(file_read "$DATA_ROOT/cluster-id")\",\"kept-generation\":\"$(takeover_generation)\"" || true
        cluster_state_read || return 1
    fi
    takeover_matches_cluster && takeover_matches_generation || return 1
    fence_publish
    cluster_state_read && [ -n "$(cluster_state_get formed)" ]
}

# takeover_matches_cluster: whether this volume has the recorded identity or cluster ID. A volume that was not in use has missed a
# new cluster ID after a restore, or a new identity after an earlier destroy.
takeover_matches_cluster() {
    local value
    for value in $(cluster_state_get kept); do
        if grep -Fqsx -e "$value" "$DATA_ROOT/identity" "$DATA_ROOT/cluster-id"; then return 0; fi
    done
    return 1
}

# takeover_matches_generation: whether this volume has the kept generation, or that of a recovery since then. Version 0.4.0 records
# no generation.
takeover_matches_generation() {
    case $(cluster_state_get kept-generation) in
        '' | "$(takeover_generation)") return 0 ;;
    esac
    [ -n "$(disk_generation)" ] && [ "$(disk_generation)" = "$(generation_current)" ]
}
