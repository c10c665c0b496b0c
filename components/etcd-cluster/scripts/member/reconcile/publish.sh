#!/bin/sh
# Publishes to the cluster-state ConfigMap that the cluster exists, with its ID and recovery generation, and repairs those keys.

# publish_bootstrapped: records that the cluster has had a leader, so that no pod ever bootstraps it again. The API server is
# required once per disk. After that the ConfigMap is checked once per etcd start, and while it names another generation.
publish_bootstrapped() {
    # A member that cannot log in yet lacks the cluster ID, which the ConfigMap needs to tell generations apart.
    if [ -e "$STATE_DIR/cluster-state-seen" ] && [ -e "$DATA_ROOT/cluster-id" ]; then return 0; fi
    # Right after bootstrap the leader writes the ConfigMap, and finishes sooner if the followers do not poll meanwhile.
    if [ ! -e "$DATA_ROOT/formed" ] && [ "$IS_LEADER" != 1 ] && [ "$ROUNDS" -lt 3 ]; then return 1; fi
    if [ -e "$DATA_ROOT/formed" ] && [ ! -e "$STATE_DIR/mismatch-since" ] && ! clock_every 15 publish-bootstrap; then return 0; fi
    disk_record_cluster_id || return 1
    if cluster_state_read_with_statefulset; then
        kube_remember_statefulset
        recovery_publish && generation_reconcile || return 1
        if [ -n "$(cluster_state_get formed)" ] || { round_is_my_turn && generation_publish; }; then
            publish_revisions
            # A new disk can postpone its first poll. After a restart there may be a recovery to veto.
            if [ ! -e "$DATA_ROOT/formed" ]; then clock_every 0 poll || true; fi
            file_write_durable "$DATA_ROOT/formed" yes
            file_write "$STATE_DIR/cluster-state-seen" yes
            publish_record_agreement
            return 0
        fi
    fi
    if [ -e "$DATA_ROOT/formed" ]; then return 0; fi
    if ! round_is_my_turn || kube_is_conflict; then return 1; fi
    log_reason wait-api "WAITING: the cluster is bootstrapped, but ConfigMap $CLUSTER_STATE_NAME cannot be written: $KUBE_ERROR"
    return 1
}

# publish_reconcile: runs on every voter after a poll, so that the next leader has watched the ConfigMap too. The leader rewrites
# a ConfigMap that was emptied, recreated or edited, because a member that loses its disk cannot rejoin without it.
publish_reconcile() {
    if [ -z "$(cluster_state_get formed)" ]; then
        if [ "$IS_LEADER" = 1 ] && etcd_has_quorum; then
            log "ConfigMap $CLUSTER_STATE_NAME has lost the record that the cluster exists; rewriting it"
            generation_publish || kube_is_conflict || log "ConfigMap not updated: $KUBE_ERROR"
        fi
        return 0
    fi
    veto_recovery
    adoption_publish_old_members
    if [ "$IS_LEADER" != 1 ]; then
        publish_check_as_follower
        return 0
    fi
    if ! generation_reconcile; then
        round_poll_soon
        return 0
    fi
    publish_correct_cluster_id
    publish_revisions
    cluster_state_spend_permit
    publish_record_agreement
}

# publish_revisions: records whether the revisions have ever reached 10^14, for restore_revision_bump.
publish_revisions() {
    if file_read "$SCRATCH_DIR/metrics.$$" | grep -Eq '^etcd_debugging_mvcc_current_revision .*e[+]1[4-9]$'; then
        cluster_state_set_if_changed revisions high
    elif [ -z "$(cluster_state_get revisions)" ] && [ -n "$(request_snapshot_name "$(disk_generation)")" ]; then
        cluster_state_set revisions low || true
    fi
}

# publish_check_as_follower: stops a follower whose recovery generation is superseded. Followers check too, because a leader that is cut
# off from the API server would never notice a recovery.
publish_check_as_follower() {
    if ! generation_differs; then
        publish_record_agreement
    elif generation_is_rollback || { [ "$STS_SEEN" = yes ] && generation_is_superseded; }; then
        generation_stop_etcd
    fi
}

# publish_record_agreement: records when the ConfigMap last named this disk's generation.
publish_record_agreement() {
    file_write "$STATE_DIR/cluster-state-agreed" "$(clock_now)"
}

# publish_correct_cluster_id: adds the cluster ID or the generation's name to a ConfigMap that lacks them but does not contradict this
# generation. Such a ConfigMap was written before etcd reported the ID, by a fenced member, or before the recovery. Members that joined
# since then assumed the previous generation; see generation_adopt.
publish_correct_cluster_id() {
    local id generation data
    id=$(file_read "$DATA_ROOT/cluster-id")
    generation=$(disk_generation)
    if [ -z "$id" ] || { [ "$(cluster_state_get formed)" = "$id" ] && [ "$(cluster_state_get recovered)" = "$generation" ]; } || ! etcd_has_quorum; then return 0; fi
    data="\"formed\":\"$id\""
    if [ -n "$generation" ]; then
        etcd_read_members "$LOCAL_CLIENT_URL" || return 0
        data="$data,\"recovered\":\"$generation\",\"recovered-members\":\"$generation|$(cluster_state_get recovered):$(membership_ids)\""
    fi
    cluster_state_compare_and_set "$data" || true
}

# publish_has_data: reports this leaderless pod's data to a ConfigMap that knows no cluster (a new one beside retained volumes). The
# report prevents a second bootstrap, and lets the other pods name what they are waiting for.
publish_has_data() {
    clock_every 15 publish-data || return 0
    if cluster_state_read && [ -z "$(cluster_state_get formed)" ]; then
        if ! cluster_state_is_initialized; then bootstrap_init_cluster_state || true; fi
        case $(cluster_state_get "member-$ORDINAL") in
            'started '* | 'data '*) ;;
            *) cluster_state_set "member-$ORDINAL" "data $(disk_expected_identity | cut -c 1-12)" || true ;;
        esac
    fi
}
