#!/bin/sh
# Chooses the pod to restart and stops it: an unready pod is deleted, a healthy pod is evicted. After a revocation, only etcd restarts.
#
# Sets: STOP_REQUESTED

SUSPECT_REVISION_SECONDS=${SUSPECT_REVISION_SECONDS:-300}   # time for a container to start while the new revision is suspect

# restart_is_safe ORDINAL: whether the cluster can spare this member for a while. A member that is not serving may still be a
# voter that the others need. The target of a pending recovery is an exception: the request has given up on the others.
restart_is_safe() {
    local serving
    if [ "$1" = "$(request_ordinal)" ] && ! etcd_serves "$1"; then return 0; fi
    # Include surplus members: they vote until they are removed.
    # shellcheck disable=SC2046 # one word per ordinal
    serving=$(etcd_serving $(pod_ordinals "$MAX_REPLICAS"))
    if [ -z "$serving" ]; then
        restart_is_safe_without_quorum "$1"
    else
        restart_keeps_quorum "$1" "$(printf '%s\n' "$serving" | grep -vcx -e "$1")"
    fi
}

# restart_keeps_quorum ORDINAL OTHERS: whether the quorum survives without this member while OTHERS members serve: it is not a
# voter, the others are a majority, or all other voters serve. Members without a pod still count as voters. If the member list is
# unreadable, for example with a wrong password, the desired replicas are taken as the voters.
restart_keeps_quorum() {
    local entry voters="$STS_REPLICAS"
    if etcd_ask_others "$STS_REPLICAS"; then
        entry=$(membership_by_name "$SET_NAME-$1")
        if [ -z "$entry" ] || membership_is_learner "$entry"; then return 0; fi
        voters=$(membership_voters_without none | wc -l)
        if [ "$2" -gt $((voters / 2)) ]; then return 0; fi
    fi
    [ "$2" -ge $((voters - 1)) ]
}

# restart_is_safe_without_quorum ORDINAL: whether this pod cannot help to regain a lost quorum. An etcd that answers can help. A
# silent one may be busy, frozen or starting after a node reboot, and would not come back on a broken revision. So it is replaced
# only if the new revision is not suspect, or if its container has been down for minutes.
restart_is_safe_without_quorum() {
    if etcd_http_get "$(pod_metrics_url "$1")/metrics" >/dev/null; then return 1; fi
    # A pod that refuses its volume or lacks its image starts no etcd.
    case $(causes_file_get kind "$(causes_file_line "$1")") in
        foreign) return 0 ;;
        image) if ! pods_is_running "$1"; then return 0; fi ;;
    esac
    if ! restart_new_revision_is_suspect; then return 0; fi
    ! pods_is_running "$1" && clock_elapsed "$(restart_unready_since "$1")" "$SUSPECT_REVISION_SECONDS"
}

# restart_unready_since ORDINAL: prints when this script first saw the pod unready. The timer restarts when the container starts
# or stops, for example after a node reboot.
restart_unready_since() {
    clock_first_seen "$STATE_DIR/unready-$(pods_get uid "$1")" "$(pods_get runs "$1")"
}

# restart_new_revision_is_suspect: whether a pod of the new revision is not running or its etcd does not answer.
restart_new_revision_is_suspect() {
    local i
    for i in $(pod_ordinals "$STS_REPLICAS"); do
        if [ "$(pods_get revision "$i")" != "$REVISION" ]; then continue; fi
        if ! pods_is_running "$i" || ! etcd_http_get "$(pod_metrics_url "$i")/metrics" >/dev/null; then return 0; fi
    done
    return 1
}

# restart_pick_unready ORDINALS...: prints the first of these pods that was unready for UNREADY_SECONDS and is safe to restart.
restart_pick_unready() {
    local i uid
    for i in "$@"; do
        uid=$(pods_get uid "$i")
        case $(pods_get state "$i") in
            True | Going)
                rm -f "$STATE_DIR/unready-$uid"
                continue
                ;;
        esac
        if clock_elapsed "$(restart_unready_since "$i")" "$UNREADY_SECONDS" && [ -z "$(version_unreadable_data "$i")$(version_v2_blockers "$i")" ] && restart_is_safe "$i"; then
            echo "$i"
            return
        fi
    done
}

# restart_unready_pod ORDINALS...: deletes the pod that restart_pick_unready chooses; fails if there is none.
restart_unready_pod() {
    local ordinal
    ordinal=$(restart_pick_unready "$@")
    if [ -z "$ordinal" ]; then return 1; fi
    log_status "replacing $SET_NAME-$ordinal, which is outdated and not Ready: $(cause_text_or_hint "$ordinal")"
    restart_stop "$ordinal" kube delete pod "$SET_NAME-$ordinal" --wait=false >/dev/null || log "cannot delete the pod: $KUBE_ERROR"
    # Reset the other pods' timers so that pods are replaced one at a time.
    rm -f "$STATE_DIR"/unready-*
}

# restart_stop ORDINAL COMMAND...: runs the command that stops this member's pod, under the lock. Aborts if that would lose the data.
restart_stop() {
    disruption_guard_data "$1" abort_with || return 1
    shift
    restart_under_lock "$@"
}

# restart_under_lock COMMAND...: lock_run, with TERM postponed until the lock is released. The `pulumi up` after an interrupted one
# deletes this Job, which must not leave a member half stopped.
restart_under_lock() {
    local code=0
    STOP_REQUESTED=no
    trap 'STOP_REQUESTED=yes' TERM
    lock_run "$@" || code=$?
    trap 'exit 143' TERM
    if [ "$STOP_REQUESTED" = yes ]; then exit 143; fi
    return "$code"
}

# restart_pick_next ORDINALS...: prints which of these pods to restart next: followers first, the leader last.
restart_pick_next() {
    local i leader=''
    for i in "$@"; do
        if etcd_read_metrics "$(pod_metrics_url "$i")" && [ "$IS_LEADER" = 1 ]; then
            leader=$i
        else
            echo "$i"
            return
        fi
    done
    echo "$leader"
}

# restart_evict ORDINAL: evicts the pod with the UID that pods_read saw, subject to the PodDisruptionBudget. With one or two
# members every stop loses the quorum and the budget would never allow it, so the pod is deleted instead.
restart_evict() {
    local path uid
    if [ "$STS_REPLICAS" -le 2 ]; then
        kube delete pod "$SET_NAME-$1" --wait=false >/dev/null
        return
    fi
    uid=$(pods_get uid "$1")
    path="/api/v1/namespaces/$POD_NAMESPACE/pods/$SET_NAME-$1/eviction"
    printf '{"apiVersion":"policy/v1","kind":"Eviction","metadata":{"name":"%s","namespace":"%s"},"deleteOptions":{"preconditions":{"uid":"%s"}}}' \
        "$SET_NAME-$1" "$POD_NAMESPACE" "$uid" >"$SCRATCH_DIR/eviction"
    kube create --raw "$path" -f "$SCRATCH_DIR/eviction" >/dev/null
}

# restart_in_pod: asks one member of the healthy cluster to restart etcd; see revocation.sh. Each call renews the lock, so the lock
# expires while the cluster is unhealthy. A member that was asked may be stopping already, so no other is asked until it has restarted.
restart_in_pod() {
    local due ordinal
    due=$(revocation_members_due)
    ordinal=$(cluster_state_get restart | cut -d ' ' -f 1)
    # shellcheck disable=SC2086 # one word per ordinal
    if ! text_has_line "${ordinal:-none}" "$due"; then ordinal=$(restart_pick_next $due); fi
    if disruption_others_stay "$ordinal" && lock_take && cluster_state_ensure restart "$ordinal pod $POD_NAME"; then
        log_status "restarting etcd in pod $SET_NAME-$ordinal, to end revoked access"
    else
        log_status "waiting to restart etcd in pod $SET_NAME-$ordinal: $KUBE_ERROR"
    fi
}
