#!/bin/sh
# Compares the recovery generation of this disk with the one in the cluster-state ConfigMap.
#
# The first generation starts at bootstrap, and each recovery starts another, named after its request. Two can coexist: a majority
# that was only paused may return after a recovery. The ConfigMap says which one counts, but it can be edited or restored from an
# old copy. So on its own it may stop a member, but never discard data:
#
#   the ConfigMap names another generation, and                      action
#   a member of that generation is serving, with the ConfigMap's     stop etcd, quarantine the data, join that generation
#     cluster ID or ours, and does not list this member
#   the user confirmed a rollback to it                              fence: stop etcd, keep the data
#   every ordinal serves in our generation, or the leader saw the    the ConfigMap is wrong: the leader rewrites it
#     ConfigMap agree too recently for a recovery to have happened
#   Pulumi's request, which no pod can write, names it too           fence: stop etcd, keep the data
#   none of these, for MISMATCH_SECONDS                              fence

# generation_current: prints the request that started the ConfigMap's newest generation, or nothing. A recovery counts as soon as
# it has begun, unless it was refused. If the ConfigMap was lost, or predates a recovery
# that Pulumi still requests, prints the generation that this disk was fenced for.
generation_current() {
    local begun recorded
    begun=$(cluster_state_get recovery-begun)
    recorded=$(file_read "$DATA_ROOT/newer-life")
    if [ -n "$begun" ] && [ "$begun" != "$(cluster_state_get recovery-refused)" ]; then
        printf '%s' "$begun"
    elif [ -n "$recorded" ] && { ! generation_is_recorded || generation_is_requested "$recorded"; }; then
        printf '%s' "$recorded"
    else
        cluster_state_get recovered
    fi
}

# generation_is_requested REQUEST: whether REQUEST is the current recovery request and was not refused.
generation_is_requested() {
    [ "$1" = "$(cluster_state_get recover-from)" ] && [ "$1" != "$(cluster_state_get recovery-refused)" ]
}

# generation_is_recorded: whether the ConfigMap has a cluster ID or a generation, not just "formed: unknown" (see fence_publish).
generation_is_recorded() {
    [ -n "$(cluster_state_cluster_id)$(cluster_state_get recovered)" ]
}

# generation_is_other_cluster: whether the ConfigMap and this disk have different cluster IDs.
generation_is_other_cluster() {
    local here there
    here=$(file_read "$DATA_ROOT/cluster-id")
    there=$(cluster_state_cluster_id)
    [ -n "$here" ] && [ -n "$there" ] && [ "$here" != "$there" ]
}

# generation_differs: whether the ConfigMap names a different generation than this disk.
generation_differs() {
    local newest
    newest=$(generation_current)
    if [ -n "$newest" ]; then
        if [ "$newest" != "$(disk_generation)" ]; then return 0; fi
        # The generation started here, and the ConfigMap keeps the previous cluster ID until recovery_publish runs.
        if [ "$newest" = "$(file_read "$DATA_ROOT/unnoted")" ]; then return 1; fi
    fi
    generation_is_other_cluster
}

# generation_adopt: a member that joined while the ConfigMap lacked the newest generation adopts it once the leader lists the
# member in recovered-members. The entry applies only to disks with the generation that the ConfigMap had at the time, because a
# surviving member keeps its ID across generations.
generation_adopt() {
    local generation
    generation=$(cluster_state_get recovered)
    if [ -z "$generation" ] || [ "$generation" = "$(disk_generation)" ]; then return 0; fi
    case "$(cluster_state_get recovered-members) " in
        "$generation|$(disk_generation):"*" $(file_read "$DATA_ROOT/member-id") "*) file_write_durable "$DATA_ROOT/life" "$generation" ;;
    esac
}

# generation_matches_request: whether Pulumi's request names the same generation as the ConfigMap.
generation_matches_request() {
    [ -n "$(generation_current)" ] && [ "$(generation_current)" = "$(cluster_state_get recover-from)" ]
}

# generation_is_rollback: whether the restore Job has begun the requested recovery although a quorum serves, because the user
# confirmed that; see backup-restore/restore/rollback.ts.
generation_is_rollback() {
    generation_matches_request && [ "$(cluster_state_get rollback)" = "$(generation_current)" ]
}

# generation_is_superseded: whether a member of the ConfigMap's generation is serving right now and does not list this member.
# Needs STS_*; call it after generation_differs.
generation_is_superseded() {
    local i id here
    id=$(file_read "$DATA_ROOT/member-id")
    here=$(file_read "$DATA_ROOT/cluster-id")
    # shellcheck disable=SC2046 # one word per ordinal
    for i in $(etcd_serving $(pod_other_ordinals "$(cluster_state_max_members)")); do
        if ! etcd_read_members "$(pod_client_url "$i")"; then continue; fi
        if [ -n "$(membership_by_id "${id:-none}")" ]; then continue; fi
        if [ "$CLUSTER" = "$here" ] || [ "$CLUSTER" = "$(cluster_state_cluster_id)" ]; then return 0; fi
    done
    return 1
}

# generation_disk_is_replaceable: whether a quorum is serving without this disk, either in a later generation or in the disk's own
# cluster. That cluster may still list this member, although the disk no longer holds what the member acknowledged.
generation_disk_is_replaceable() {
    etcd_ask_others "$(cluster_state_max_members)" "$(disk_cluster_id)" || { generation_differs && generation_is_superseded; }
}

# generation_has_all_members: whether every ordinal that may hold a voter serves in this cluster and lists this member. If so, no
# disk is left that could hold another generation.
generation_has_all_members() {
    local i
    for i in $(pod_ordinals "$(cluster_state_max_members)"); do
        if ! etcd_serves "$i" || ! etcd_read_members "$(pod_client_url "$i")"; then return 1; fi
        if [ "$CLUSTER" != "$(file_read "$DATA_ROOT/cluster-id")" ] || [ -z "$(membership_by_id "$SERVER_ID")" ]; then return 1; fi
    done
}

# generation_recently_confirmed: whether the ConfigMap agreed with this member so recently that no veto period can have passed.
generation_recently_confirmed() {
    file_first_line "$STATE_DIR/cluster-state-agreed"
    clock_is_recent "$LINE" "$AGREEMENT_SECONDS"
}

# generation_reconcile: applies the table in this file's header on a member that has a leader. Succeeds when the generations match.
generation_reconcile() {
    generation_adopt || return 1
    if ! generation_differs; then
        rm -f "$STATE_DIR/mismatch-since"
        return 0
    fi
    # Without the StatefulSet, the ordinals to ask are unknown.
    if [ "$STS_SEEN" != yes ]; then return 1; fi
    if generation_is_rollback || generation_is_superseded; then
        generation_stop_etcd
        return 1
    fi
    if [ "$IS_LEADER" = 1 ] && { generation_has_all_members || { generation_recently_confirmed && ! generation_matches_request; }; } && etcd_has_quorum; then
        log "ConfigMap $CLUSTER_STATE_NAME names a recovery generation that does not exist; rewriting it"
        rm -f "$STATE_DIR/mismatch-since"
        generation_publish || kube_is_conflict || log "ConfigMap not updated: $KUBE_ERROR"
        return 1
    fi
    if generation_matches_request || clock_elapsed "$(clock_first_seen "$STATE_DIR/mismatch-since")" "$MISMATCH_SECONDS"; then
        generation_stop_etcd
    else
        log_reason unready-generation "NOT READY: ConfigMap $CLUSTER_STATE_NAME says that the cluster was recovered from another member's disk; $POD_NAME is checking with the other members"
    fi
    return 1
}

# generation_stop_etcd: fences this member. The start logic then decides what happens to its data.
generation_stop_etcd() {
    log "ConfigMap $CLUSTER_STATE_NAME names a different recovery generation than the local data; stopping etcd and keeping the data"
    file_write "$STATE_DIR/fenced" yes
    kill "$ETCD"
}

# generation_publish: writes this disk's cluster ID and generation to the ConfigMap in one update, and fails on a conflict. A
# request that predates the ConfigMap's initialization is marked as refused; see bootstrap_init_cluster_state.
generation_publish() {
    local generation recovered=null data request
    generation=$(disk_generation)
    if [ -n "$generation" ]; then recovered="\"$generation\""; fi
    data="\"formed\":\"$(disk_query_cluster_id)\",\"recovery-begun\":null,\"recovered\":$recovered"
    if [ -e "$STATE_DIR/auth-verified" ] && [ "$(file_read "$STATE_DIR/auth-verified")" != open ]; then data="$data,\"root\":\"made\""; fi
    request=$(cluster_state_get recover-from)
    if ! cluster_state_is_initialized && [ -n "$request" ] && [ "$request" != "$generation" ]; then data="$data,\"recovery-refused\":\"$request\""; fi
    cluster_state_compare_and_set "$data"
}
