#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# How a pod without data becomes a member of a formed cluster: always as a learner, under an ID that the cluster has
# never known. Every step looks at the list again, so each may be killed and repeated.
#
# Sets: AGAIN

# join_step: one step, with a formed marker just read. Succeeds when etcd may start.
join_step() {
    local mine
    if ! kube_read_statefulset; then
        log_status "WAITING to join: cannot read StatefulSet $SET_NAME: $KUBE_ERROR"
        return 1
    fi
    kube_remember_statefulset
    if ! join_is_desired; then
        log_status "not joining: StatefulSet $SET_NAME asks for $STS_REPLICAS replicas and $POD_NAME is beyond them"
        return 1
    fi
    if [ -n "$(request_pending)" ]; then
        preflight_report_waiting "$(request_pending)"
        return 1
    fi
    if ! join_volume_is_expanded; then return 1; fi
    if ! etcd_ask_others "$(cluster_state_max_members)" "$(cluster_state_cluster_id)"; then
        if [ -z "$(cluster_state_get formed)" ]; then
            log_status "WAITING to join the cluster that joinExisting names: $CTL_ERROR. Nothing was changed there."
            return 1
        fi
        log_status "WAITING to join: no voter with a quorum answers ($CTL_ERROR). The cluster has formed before, so no new one is made, and what the other members' volumes hold is left as it is. Find out why the other pods are down: see docs/troubleshooting.md, 'No leader'."
        return 1
    fi
    if [ -n "${JOIN_EXISTING:-}" ] && [ -n "$(adoption_name_conflicts)" ]; then
        log_status "WAITING to join: the cluster that joinExisting names has members called $(adoption_name_conflicts | tr '\n' ' ')already, which this program would take for its own. Nothing was changed there. Make this stack anew with another name."
        return 1
    fi
    if ! adoption_is_compatible "$VOTER"; then return 1; fi
    mine=$(membership_by_url "$(pod_peer_url "$ORDINAL")")
    # Under another URL (another cluster domain, say) it is still the entry of this pod, and its data is as lost.
    if [ -z "$mine" ]; then mine=$(membership_by_name "$POD_NAME"); fi
    if [ -z "$mine" ]; then
        join_add_learner
    elif join_is_late_for_bootstrap "$mine"; then
        cluster_state_set "member-$ORDINAL" "started $(disk_nonce)" "$(cluster_state_get version)" && join_plan_late_start
    elif join_never_launched "$mine"; then
        join_plan "$(membership_field 1 "$mine")"
    else
        join_replace_member "$mine"
        return 1
    fi
}

# join_is_desired: whether the StatefulSet still wants this ordinal. A pod whose preStop has begun is never wanted.
join_is_desired() {
    [ ! -e "$STATE_DIR/leaving" ] && [ "$STS_LIVE" = yes ] && [ "$ORDINAL" -lt "$STS_REPLICAS" ]
}

# join_volume_is_expanded: gives the volume of this pod a minute to become as large as the others': Kubernetes makes it as large as the first ones were. What the
# others hold may fit all the same, so then it is tried.
join_volume_is_expanded() {
    if pvc_expand "$ORDINAL"; then
        rm -f "$STATE_DIR/growing"
    elif ! clock_elapsed "$(clock_first_seen "$STATE_DIR/growing")" 60; then
        log_status "WAITING to join: $GROWTH"
        return 1
    fi
}

# join_is_late_for_bootstrap LINE: whether that is the entry which the others counted on when they formed the cluster, and no etcd ever ran
# under it: they were quicker, that is all.
join_is_late_for_bootstrap() {
    join_has_bootstrap_id "$1" && join_never_served "$1" && join_was_reported_empty
}

# join_has_bootstrap_id LINE: whether the entry has the ID that formation gave this ordinal.
join_has_bootstrap_id() {
    [ "$(membership_field 1 "$1")" = "$(bootstrap_member_id)" ]
}

# join_never_served LINE: whether no etcd has told the cluster that it runs under that entry. One of formation has its name from the
# beginning, so that it looks started; client URLs are what a member adds itself.
join_never_served() {
    [ -z "$(membership_field 5 "$1")" ]
}

# join_was_reported_empty: whether the marker says that this very disk was empty. An ordinal says "started" before its first etcd, so none
# ever ran on it.
join_was_reported_empty() {
    [ "$(cluster_state_get "member-$ORDINAL")" = "empty $(disk_nonce)" ]
}

# join_plan_late_start: etcd is to start under the ID that formation gave this ordinal, in the cluster that the others formed.
join_plan_late_start() {
    log_status 'the others have formed the cluster; starting as the member that they counted on'
    disk_record_member "$(bootstrap_member_id)" || return 1
    plan_write existing "$(membership_initial_cluster)"
}

# join_never_launched LINE: whether this disk itself added that entry and no etcd ran under it yet. An entry that this disk
# does not know may have been acknowledged things on a disk that is lost, and one that was started on a disk that this is a copy of.
join_never_launched() {
    [ "$(file_read "$DATA_ROOT/unlaunched")" = "$(membership_field 1 "$1")" ] && [ "$(membership_field 2 "$1")" = unstarted ]
}

# join_replace_member LINE: my URL is taken by an ID whose data is lost. It must go before I come back under another ID, and not before I can.
join_replace_member() {
    local id
    id=$(membership_field 1 "$1")
    if ! learner_slot_is_free "$id"; then return 0; fi
    log_status "the data of member $id at $POD_NAME's address is lost; replacing the member"
    if membership_remove "$VOTER" "$id"; then
        AGAIN=yes
    else
        log_status "WAITING to replace member $id of $POD_NAME, whose data is lost: $CTL_ERROR. The other members keep the data."
    fi
}

# join_add_learner: adds this pod, or waits for its turn: etcd takes one learner at a time, which is what keeps joins apart.
# The list, not the answer, says whether it worked: an add that timed out may have been committed.
join_add_learner() {
    local mine
    if ! learner_slot_is_free none; then return 1; fi
    rm -rf "$DATA_DIR"
    # shellcheck disable=SC2046 # one flag, or none
    if ! etcd_ctl "$VOTER" member add "$POD_NAME" $(adoption_learner_flag) --peer-urls="$(pod_peer_url "$ORDINAL")" >/dev/null; then
        case $CTL_ERROR in
            *'unhealthy cluster'*) log_status "WAITING to join: too many of the voters do not serve, and etcd adds no member then ($CTL_ERROR). Bring them back, or give up the volume and the pod of one that is lost; see docs/operations.md, 'Scale up while a member is down'." ;;
            *) log_status "waiting for a turn to join: $CTL_ERROR" ;;
        esac
        return 1
    fi
    if ! etcd_read_members "$VOTER"; then return 1; fi
    mine=$(membership_by_url "$(pod_peer_url "$ORDINAL")")
    if [ "$(membership_field 2 "$mine")" != unstarted ]; then return 1; fi
    log "added as learner $(membership_field 1 "$mine")"
    join_plan "$(membership_field 1 "$mine")"
}

# join_plan ID: etcd is to start as that fresh entry. Of which life that is the marker says as it is now: the leader may have corrected it since.
join_plan() {
    log_status "joining the cluster as member $1"
    file_write "$DATA_ROOT/unlaunched" "$1" && cluster_state_read && file_write_durable "$DATA_ROOT/life" "$(generation_current)" &&
        file_write "$DATA_ROOT/formed" yes && file_write "$DATA_ROOT/joining" 0 &&
        disk_record_member "$1" || return 1
    plan_write existing "$(membership_initial_cluster)"
}

# join_promote: makes the local learner a voter once it is started and healthy but for being a learner. etcd would promote
# one that has not published its name yet, and count a voter that serves nobody; so the list must show it as started.
join_promote() {
    local mine i
    if [ "${ORPHANED:-no}" = no ]; then log_status "member $SERVER_ID is a learner, catching up"; fi
    if ! etcd_http_get "$LOCAL_METRICS_URL/readyz?exclude=non_learner" >/dev/null; then return 1; fi
    if ! cluster_state_read_with_statefulset || ! join_is_desired || ! etcd_ask_others "$(cluster_state_max_members)" "$(cluster_state_cluster_id)"; then return 1; fi
    mine=$(membership_by_id "$SERVER_ID")
    if [ "$(membership_field 2 "$mine")" != started ]; then return 1; fi
    # The leader decides; before 3.5.28 and 3.6.6 a follower cannot pass the call on when auth is on. So each is asked.
    for i in $(pod_other_ordinals "$(cluster_state_max_members)"); do
        if join_promote_via "$(pod_client_url "$i")"; then return; fi
    done
    for i in ${JOIN_EXISTING:-}; do
        if join_promote_via "$i"; then return; fi
    done
    log "not promoted yet: $CTL_ERROR"
}

# join_promote_via ENDPOINT: whether that member has just made this one a voter.
join_promote_via() {
    etcd_ctl "$1" member promote "$SERVER_ID" >/dev/null && log 'promoted to voter'
}
