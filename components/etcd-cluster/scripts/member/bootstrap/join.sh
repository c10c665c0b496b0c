#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# Joins a pod without data to an existing cluster, as a learner with an ID that the cluster has never seen. Every step rereads the
# member list, so it can be killed and repeated.
#
# Sets: AGAIN

# join_step: one step towards joining, after the cluster state was read. Succeeds if etcd may start.
join_step() {
    local mine
    if ! kube_read_statefulset; then
        log_reason wait-api "WAITING to join: cannot read StatefulSet $SET_NAME: $KUBE_ERROR"
        return 1
    fi
    kube_remember_statefulset
    if ! join_is_desired; then
        log_reason leaving "not joining: StatefulSet $SET_NAME asks for $STS_REPLICAS replicas, so $POD_NAME is surplus"
        return 1
    fi
    if [ -n "$(request_pending)" ]; then
        preflight_report_waiting "$(request_pending)"
        return 1
    fi
    if ! join_volume_is_expanded; then return 1; fi
    if ! etcd_ask_others "$(cluster_state_max_members)" "$(cluster_state_cluster_id)"; then
        if [ -z "$(cluster_state_get formed)" ]; then
            log_reason wait-existing-cluster "WAITING to join the cluster that joinExisting names: $CTL_ERROR. Nothing was changed there."
            return 1
        fi
        log_reason wait-quorum "WAITING to join: no voter with a quorum answers ($CTL_ERROR). A cluster already exists, so no new one is created and no data is changed. etcd-cluster doctor says why the other pods are down. See docs/troubleshooting.md, 'No leader'."
        return 1
    fi
    if [ -n "${JOIN_EXISTING:-}" ] && [ -n "$(adoption_name_conflicts)" ]; then
        log_reason wait-name-conflict "WAITING to join: the cluster that joinExisting names already has members named $(adoption_name_conflicts | tr '\n' ' ')like the pods of this stack. Nothing was changed there. Run etcd-cluster migrate back, and recreate this stack with another name."
        return 1
    fi
    if ! adoption_is_compatible "$VOTER" || ! adoption_keeps_promotions || ! quarantine_leaves_room; then return 1; fi
    mine=$(membership_by_url "$(pod_peer_url "$ORDINAL")")
    # An entry with another URL (another cluster domain, say) still belongs to this pod, and its data is lost too.
    if [ -z "$mine" ]; then mine=$(membership_by_name "$POD_NAME"); fi
    if [ -z "$mine" ]; then
        join_add_learner
    elif join_is_late_for_bootstrap "$mine"; then
        cluster_state_set "member-$ORDINAL" "started $(disk_nonce)" "$(cluster_state_get version)" && join_plan_late_start
    elif join_never_launched "$mine"; then
        join_plan "$(membership_get id "$mine")"
    else
        join_replace_member "$mine"
        return 1
    fi
}

# join_is_desired: whether the StatefulSet includes this ordinal, and preStop has not begun to remove the member.
join_is_desired() {
    [ ! -e "$STATE_DIR/leaving" ] && [ "$STS_LIVE" = yes ] && [ "$ORDINAL" -lt "$STS_REPLICAS" ]
}

# join_volume_is_expanded: waits for this PVC, which was created with the original size, to be expanded. After JOIN_EXPANSION_SECONDS
# the join is tried anyway, because the data may fit.
join_volume_is_expanded() {
    if pvc_expand "$ORDINAL"; then
        rm -f "$STATE_DIR/growing"
    elif ! clock_elapsed "$(clock_first_seen "$STATE_DIR/growing")" "$JOIN_EXPANSION_SECONDS"; then
        log_reason wait-expansion "WAITING to join: $EXPANSION_STATUS"
        return 1
    fi
}

# join_is_late_for_bootstrap LINE: whether LINE is this pod's unused bootstrap entry, because the other members started sooner.
join_is_late_for_bootstrap() {
    [ "$(membership_get id "$1")" = "$(bootstrap_member_id)" ] && join_never_served "$1" && join_was_reported_empty
}

# join_never_served LINE: whether no etcd has announced itself under this entry of the member list. A bootstrap entry has a name from
# the beginning, so it looks started; only the member itself publishes client URLs.
join_never_served() {
    [ -z "$(membership_get client-urls "$1")" ]
}

# join_was_reported_empty: whether the cluster state still reports this volume, by its nonce, as empty. The report changes before etcd
# first starts, so etcd never ran on the volume.
join_was_reported_empty() {
    [ "$(cluster_state_get "member-$ORDINAL")" = "empty $(disk_nonce)" ]
}

# join_plan_late_start: plans a start in the existing cluster with this ordinal's bootstrap ID.
join_plan_late_start() {
    log_reason starting 'the other members have bootstrapped the cluster; starting as one of its initial members'
    disk_record_member "$(bootstrap_member_id)" || return 1
    plan_write existing "$(membership_initial_cluster)"
}

# join_never_launched LINE: whether this volume added the member in LINE, and etcd never ran as that member. An entry that the volume
# does not know may have acknowledged writes on a lost volume. A started entry may have done so on the original of a copied volume.
join_never_launched() {
    [ "$(file_read "$DATA_ROOT/unlaunched")" = "$(membership_get id "$1")" ] && [ "$(membership_get state "$1")" = unstarted ]
}

# join_replace_member LINE: removes this pod's old entry, whose data is lost, but only once the learner slot is free to rejoin.
join_replace_member() {
    local id
    id=$(membership_get id "$1")
    if ! learner_slot_is_free "$id"; then return 0; fi
    log_reason starting "the data of member $id at $POD_NAME's address is lost; replacing the member"
    if membership_remove "$VOTER" "$id"; then
        AGAIN=yes
    else
        log_reason wait-voters "WAITING to replace member $id of $POD_NAME, whose data is lost: $CTL_ERROR. The other members keep the data."
    fi
}

# join_add_learner: adds this pod as a learner, or waits for its turn: etcd allows one learner, which serializes joins. The member
# list decides whether it worked, because a call that timed out may still have been committed.
join_add_learner() {
    local mine
    if ! learner_slot_is_free none; then return 1; fi
    rm -rf "$DATA_DIR"
    # shellcheck disable=SC2046 # one flag, or none
    if ! etcd_ctl "$VOTER" member add "$POD_NAME" $(adoption_learner_flag) --peer-urls="$(pod_peer_url "$ORDINAL")" >/dev/null; then
        case $CTL_ERROR in
            *'unhealthy cluster'*) log_reason wait-voters "WAITING to join: too many voters are down for etcd to add a member ($CTL_ERROR). Bring them back, or delete the PVC and pod of a voter that is lost. See docs/operations.md, 'Scale up while a member is down'." ;;
            *) log_reason queued "waiting for a turn to join: $CTL_ERROR" ;;
        esac
        return 1
    fi
    if ! etcd_read_members "$VOTER"; then return 1; fi
    mine=$(membership_by_url "$(pod_peer_url "$ORDINAL")")
    if [ "$(membership_get state "$mine")" != unstarted ]; then return 1; fi
    log "added as learner $(membership_get id "$mine")"
    join_plan "$(membership_get id "$mine")"
}

# join_plan ID: plans a start as the new member ID. It rereads the recovery generation, which the leader may have corrected.
join_plan() {
    log_reason starting "joining the cluster as member $1"
    file_write "$DATA_ROOT/unlaunched" "$1" && cluster_state_read && file_write_durable "$DATA_ROOT/life" "$(generation_current)" &&
        file_write "$DATA_ROOT/joining" 0 && disk_record_member "$1" || return 1
    if [ -n "$(cluster_state_get formed)" ]; then
        file_write "$DATA_ROOT/formed" yes || return 1
    else
        adoption_announce_join || return 1
    fi
    plan_write existing "$(membership_initial_cluster)"
}

# join_promote: promotes the local learner once it is started and otherwise healthy. etcd would also promote a learner that has
# not published its name, and so count a voter that does not serve.
join_promote() {
    local mine url
    if [ "${ORPHANED:-no}" = no ]; then log_reason starting "member $SERVER_ID is a learner, catching up"; fi
    if ! etcd_http_get "$LOCAL_METRICS_URL/readyz?exclude=non_learner" >/dev/null; then return 1; fi
    if ! cluster_state_read_with_statefulset || ! join_is_desired || ! etcd_ask_others "$(cluster_state_max_members)" "$(cluster_state_cluster_id)"; then return 1; fi
    mine=$(membership_by_id "$SERVER_ID")
    if ! membership_is_started "$mine"; then return 1; fi
    # Try every member: before 3.5.28 and 3.6.6, a follower cannot forward this call to the leader when auth is on.
    # shellcheck disable=SC2046 # one word per ordinal
    for url in ${JOIN_EXISTING:-} $(pod_client_urls $(pod_other_ordinals "$(cluster_state_max_members)")); do
        if etcd_ctl "$url" member promote "$SERVER_ID" >/dev/null; then
            log 'promoted to voter'
            return 0
        fi
    done
    log "not promoted yet: $CTL_ERROR"
}
