#!/bin/sh
# What a pod with data tells the formation marker: that the cluster exists, and what else the marker must know of it. Duties of a
# running etcd.
#
# Sets: no globals

# publish_bootstrapped: a leader has been seen, so the cluster exists: from now on nobody may ever use `new`. The API server is
# needed once per disk; after that the marker is only looked at again once per start of etcd, and while it names another life.
publish_bootstrapped() {
    # Whoever could not log in yet does not know its cluster, and the marker then has no ID to tell lives apart by.
    if [ -e "$STATE_DIR/cluster-state-seen" ] && [ -e "$DATA_ROOT/cluster-id" ]; then return 0; fi
    # In a cluster that has just formed the leader writes it, and is sooner done when it is not asked for meanwhile.
    if [ ! -e "$DATA_ROOT/formed" ] && [ "$IS_LEADER" != 1 ] && [ "$ROUNDS" -lt 3 ]; then return 1; fi
    if [ -e "$DATA_ROOT/formed" ] && [ ! -e "$STATE_DIR/mismatch-since" ] && ! clock_every 15 publish-bootstrap; then return 0; fi
    disk_record_cluster_id || return 1
    if cluster_state_read_with_statefulset; then
        kube_remember_statefulset
        recovery_publish && generation_reconcile || return 1
        if [ -n "$(cluster_state_get formed)" ] || { round_is_my_turn && generation_publish; }; then
            # A new disk has nothing new to see for a while. After a restart there may be a recovery to object to.
            if [ ! -e "$DATA_ROOT/formed" ]; then clock_every 0 poll || true; fi
            file_write_durable "$DATA_ROOT/formed" yes
            file_write "$STATE_DIR/cluster-state-seen" yes
            publish_record_agreement
            return 0
        fi
    fi
    if [ -e "$DATA_ROOT/formed" ]; then return 0; fi
    if ! round_is_my_turn || kube_is_conflict; then return 1; fi
    log_status "WAITING: the cluster has formed, but ConfigMap $MARKER_NAME cannot be written: $KUBE_ERROR"
    return 1
}

# publish_reconcile: with a marker just read. Every voter looks at it now and then, so that whoever leads next has watched it as well. The leader
# writes: one that was emptied, made anew, or changed by hand under the living cluster is told again, as without it no lost disk would heal.
publish_reconcile() {
    if [ -z "$(cluster_state_get formed)" ]; then
        if [ "$IS_LEADER" = 1 ] && etcd_has_quorum; then
            log "ConfigMap $MARKER_NAME no longer says that the cluster has formed; writing it again"
            generation_publish || kube_is_conflict || log "not written: $KUBE_ERROR"
        fi
        return 0
    fi
    veto_recovery
    if [ "$IS_LEADER" != 1 ]; then
        publish_check_as_follower
        return 0
    fi
    veto_clear_stale_announcement
    if ! generation_reconcile; then
        round_poll_soon
        return 0
    fi
    publish_correct_cluster_id
    publish_record_agreement
}

# publish_check_as_follower: what a follower does with it. The leader may not reach the API server, and would never learn that the cluster lives on without it.
publish_check_as_follower() {
    if ! generation_differs; then
        publish_record_agreement
    elif [ "$STS_SEEN" = yes ] && generation_is_superseded; then
        generation_stop_etcd
    fi
}

# publish_record_agreement: the marker just read names the life that is here.
publish_record_agreement() {
    file_write "$STATE_DIR/cluster-state-agreed" "$(clock_now)"
}

# publish_correct_cluster_id: the marker just read does not contradict our life, but does not name our cluster, since it was told when etcd did not say, or by
# a member that was held; or it is of before our recovery. Who joined by it then took itself for one of the life before: see generation_adopt.
publish_correct_cluster_id() {
    local id life data
    id=$(file_read "$DATA_ROOT/cluster-id")
    life=$(disk_generation)
    if [ -z "$id" ] || { [ "$(cluster_state_get formed)" = "$id" ] && [ "$(cluster_state_get recovered)" = "$life" ]; } || ! etcd_has_quorum; then return 0; fi
    data="\"formed\":\"$id\""
    if [ -n "$life" ]; then
        etcd_read_members "$LOCAL_CLIENT_URL" || return 0
        data="$data,\"recovered\":\"$life\",\"recovered-members\":\"$life|$(cluster_state_get recovered):$(printf '%s\n' "$LIST" | awk -F , '{ printf " %s", $1 }')\""
    fi
    cluster_state_compare_and_set "$data" || true
}

# publish_has_data: a pod that has data but no leader says so in a marker that knows nothing of the cluster (a fresh one,
# beside volumes that were kept), so that nobody forms a second cluster and everybody can say what they wait for.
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
