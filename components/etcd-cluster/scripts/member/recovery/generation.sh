#!/bin/sh
# Of which life of the cluster the data on this disk is, and what is done when the marker names another one.
#
# A life begins with the formation, and anew with each recovery that a person asks for. Two may meet: a majority that was only paused
# comes back beside the member that went on alone. The marker says which one counts, but anybody may edit it, or restore an older copy.
# So it may stop a member, and never more than that:
#
#   the marker names another life, and                                          what is done
#   a member of that life serves, asked now: another cluster ID that the        etcd ends, or does not start; the data is set aside, the pod joins that
#     marker has too, or the same one and a list without this member's ID         life
#   every ordinal serves in this life, or the leader has seen the marker        the marker is wrong: the leader writes it again
#     agree all the time, so that nobody can have recovered meanwhile
#   Pulumi's request, which no pod can write, names it as well                  hold: etcd ends, or does not start; the data stays
#   none of these, for half a minute                                            hold
#
# Sets: no globals

# generation_current: prints the request that the newest life in the marker just read came of, or nothing. One that has begun counts at once,
# unless it was refused: scripts of before may do that at any time. Where the marker was lost, or is of before a recovery that Pulumi still
# asks for, it is the one that the data here was held for.
generation_current() {
    local begun noted
    begun=$(cluster_state_get recovery-begun)
    noted=$(file_read "$DATA_ROOT/newer-life")
    if [ -n "$begun" ] && [ "$begun" != "$(cluster_state_get recovery-refused)" ]; then
        printf '%s' "$begun"
    elif [ -n "$noted" ] && { ! generation_is_recorded || generation_is_requested "$noted"; }; then
        printf '%s' "$noted"
    else
        cluster_state_get recovered
    fi
}

# generation_is_requested REQUEST: whether Pulumi asks for it, and it was not refused.
generation_is_requested() {
    [ "$1" = "$(cluster_state_get recover-from)" ] && [ "$1" != "$(cluster_state_get recovery-refused)" ]
}

# generation_is_recorded: whether the marker just read was told of the cluster by a member of it, and not only that there is one; see fence_publish.
generation_is_recorded() {
    [ -n "$(cluster_state_cluster_id)$(cluster_state_get recovered)" ]
}

# generation_is_other_cluster: whether the marker just read names another cluster than that of the data here.
generation_is_other_cluster() {
    local here there
    here=$(file_read "$DATA_ROOT/cluster-id")
    there=$(cluster_state_cluster_id)
    [ -n "$here" ] && [ -n "$there" ] && [ "$here" != "$there" ]
}

# generation_differs: whether the marker just read names another life than that on this disk.
generation_differs() {
    local newest
    newest=$(generation_current)
    if [ -n "$newest" ]; then
        if [ "$newest" != "$(disk_generation)" ]; then return 0; fi
        # It began here, and the marker has the ID of the cluster before until this member tells it: see recovery_publish.
        if [ "$newest" = "$(file_read "$DATA_ROOT/unnoted")" ]; then return 1; fi
    fi
    generation_is_other_cluster
}

# generation_adopt: a member that joined while the marker had forgotten the newest life is of it all the same, when its leader has said so there. That is
# about who believes what the marker said then: a survivor has its ID for more than one life.
generation_adopt() {
    local life
    life=$(cluster_state_get recovered)
    if [ -z "$life" ] || [ "$life" = "$(disk_generation)" ]; then return 0; fi
    case "$(cluster_state_get recovered-members) " in
        "$life|$(disk_generation):"*" $(file_read "$DATA_ROOT/member-id") "*) file_write_durable "$DATA_ROOT/life" "$life" ;;
    esac
}

# generation_matches_request: whether Pulumi itself asks for the life that the marker just read names.
generation_matches_request() {
    [ -n "$(generation_current)" ] && [ "$(generation_current)" = "$(cluster_state_get recover-from)" ]
}

# generation_is_superseded: whether a member of the life that the marker just read names serves at this moment, and that life goes on without the
# data here. Needs STS_..., and a marker that outlived was asked of.
generation_is_superseded() {
    local i id here
    id=$(file_read "$DATA_ROOT/member-id")
    here=$(file_read "$DATA_ROOT/cluster-id")
    # shellcheck disable=SC2046 # one word an ordinal
    for i in $(etcd_serving $(pod_other_ordinals "$(cluster_state_max_members)")); do
        if ! etcd_read_members "$(pod_client_url "$i")"; then continue; fi
        if [ -n "$(membership_by_id "${id:-none}")" ]; then continue; fi
        if [ "$CLUSTER" = "$here" ] || [ "$CLUSTER" = "$(cluster_state_cluster_id)" ]; then return 0; fi
    done
    return 1
}

# generation_disk_is_replaceable: whether a quorum goes on without this disk: one of its own cluster, whether its ID is in their list or not, since what is here
# is not what that member acknowledged; or one of a later life.
generation_disk_is_replaceable() {
    etcd_ask_others "$(cluster_state_max_members)" "$(disk_cluster_id)" || { generation_differs && generation_is_superseded; }
}

# generation_has_all_members: whether every ordinal that may hold a voter serves in the cluster of this member, and has it in its list. There is no
# disk left then on which another life could be.
generation_has_all_members() {
    local i
    for i in $(pod_ordinals "$(cluster_state_max_members)"); do
        if ! etcd_serves "$i" || ! etcd_read_members "$(pod_client_url "$i")"; then return 1; fi
        if [ "$CLUSTER" != "$(file_read "$DATA_ROOT/cluster-id")" ] || [ -z "$(membership_by_id "$SERVER_ID")" ]; then return 1; fi
    done
}

# generation_recently_confirmed: whether this member saw the marker agree so lately that nobody can have waited for its objection since.
generation_recently_confirmed() {
    file_first_line "$STATE_DIR/cluster-state-agreed"
    clock_is_valid "$LINE" && ! clock_elapsed "$LINE" $((VETO_SECONDS * 3 / 4))
}

# generation_reconcile: what a member with a leader does, with a marker just read, and the StatefulSet if there is one. Succeeds when that names the life that is here.
generation_reconcile() {
    generation_adopt || return 1
    if ! generation_differs; then
        rm -f "$STATE_DIR/mismatch-since"
        return 0
    fi
    # Which members there are to ask only the StatefulSet says.
    if [ "$STS_SEEN" != yes ]; then return 1; fi
    if generation_is_superseded; then
        generation_stop_etcd
        return 1
    fi
    if [ "$IS_LEADER" = 1 ] && { generation_has_all_members || { generation_recently_confirmed && ! generation_matches_request; }; } && etcd_has_quorum; then
        log "ConfigMap $MARKER_NAME names a life of the cluster that is none; writing it again"
        rm -f "$STATE_DIR/mismatch-since"
        generation_publish || kube_is_conflict || log "not written: $KUBE_ERROR"
        return 1
    fi
    if generation_matches_request || clock_elapsed "$(clock_first_seen "$STATE_DIR/mismatch-since")" $((VETO_SECONDS / 2)); then
        generation_stop_etcd
    else
        log_status "NOT READY: ConfigMap $MARKER_NAME says that the cluster lives on from another disk than that of $POD_NAME; asking the others"
    fi
    return 1
}

# generation_stop_etcd: the marker names another life: etcd ends, and what is decided then finds out what that means for its data.
generation_stop_etcd() {
    log "the marker names another life of the cluster than the data here is of; etcd ends, and its data stays where it is for now"
    file_write "$STATE_DIR/fenced" yes
    kill "$ETCD"
}

# generation_publish: writes into the marker just read what this disk knows of the cluster, all at once, and fails when anybody wrote since. A
# request that is there while nobody can have noted it as new is refused: see bootstrap_init_cluster_state.
generation_publish() {
    local life recovered=null data request
    life=$(disk_generation)
    if [ -n "$life" ]; then recovered="\"$life\""; fi
    data="\"formed\":\"$(disk_query_cluster_id)\",\"recovery-begun\":null,\"recovered\":$recovered"
    if [ -e "$STATE_DIR/auth-verified" ] && [ "$(file_read "$STATE_DIR/auth-verified")" != open ]; then data="$data,\"root\":\"made\""; fi
    request=$(cluster_state_get recover-from)
    if ! cluster_state_is_initialized && [ -n "$request" ] && [ "$request" != "$life" ]; then data="$data,\"recovery-refused\":\"$request\""; fi
    cluster_state_compare_and_set "$data"
}
