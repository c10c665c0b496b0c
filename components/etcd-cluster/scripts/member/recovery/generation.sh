#!/bin/sh
# Of which life of the cluster the data on this disk is, and what is done when the marker names another one. Sourced, never run.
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

# newest_life: prints the request that the newest life in the marker just read came of, or nothing. One that has begun counts at once,
# unless it was refused: scripts of before may do that at any time. Where the marker was lost, or is of before a recovery that Pulumi still
# asks for, it is the one that the data here was held for.
newest_life() {
    local begun noted
    begun=$(marker_get recovery-begun)
    noted=$(read_file "$DATA_ROOT/newer-life")
    if [ -n "$begun" ] && [ "$begun" != "$(marker_get recovery-refused)" ]; then
        printf '%s' "$begun"
    elif [ -n "$noted" ] && { ! knows_lives || is_asked_for "$noted"; }; then
        printf '%s' "$noted"
    else
        marker_get recovered
    fi
}

# is_asked_for REQUEST: whether Pulumi asks for it, and it was not refused.
is_asked_for() {
    [ "$1" = "$(marker_get recover-from)" ] && [ "$1" != "$(marker_get recovery-refused)" ]
}

# knows_lives: whether the marker just read was told of the cluster by a member of it, and not only that there is one; see tell_of_hold.
knows_lives() {
    [ -n "$(formed_cluster)$(marker_get recovered)" ]
}

# own_life: prints the request that the life on this disk came of, or nothing.
own_life() {
    read_file "$DATA_ROOT/life"
}

# own_cluster: prints the ID of the cluster that the data here is of; where that was never noted, the one of the marker just read.
own_cluster() {
    local id
    id=$(read_file "$DATA_ROOT/cluster-id")
    printf '%s' "${id:-$(formed_cluster)}"
}

# formed_cluster: prints the ID of the cluster that the marker just read says has formed; nothing when it does not know it.
formed_cluster() {
    marker_get formed | grep -x '[0-9a-f]*' || true
}

# is_other_cluster: whether the marker just read names another cluster than that of the data here.
is_other_cluster() {
    local here there
    here=$(read_file "$DATA_ROOT/cluster-id")
    there=$(formed_cluster)
    [ -n "$here" ] && [ -n "$there" ] && [ "$here" != "$there" ]
}

# outlived: whether the marker just read names another life than that on this disk.
outlived() {
    local newest
    newest=$(newest_life)
    if [ -n "$newest" ]; then
        if [ "$newest" != "$(own_life)" ]; then return 0; fi
        # It began here, and the marker has the ID of the cluster before until this member tells it: see note_recovery.
        if [ "$newest" = "$(read_file "$DATA_ROOT/unnoted")" ]; then return 1; fi
    fi
    is_other_cluster
}

# learn_life: a member that joined while the marker had forgotten the newest life is of it all the same, when its leader has said so there. That is
# about who believes what the marker said then: a survivor has its ID for more than one life.
learn_life() {
    local life
    life=$(marker_get recovered)
    if [ -z "$life" ] || [ "$life" = "$(own_life)" ]; then return 0; fi
    case "$(marker_get recovered-members) " in
        "$life|$(own_life):"*" $(read_file "$DATA_ROOT/member-id") "*) write_durable "$DATA_ROOT/life" "$life" ;;
    esac
}

# is_backed: whether Pulumi itself asks for the life that the marker just read names.
is_backed() {
    [ -n "$(newest_life)" ] && [ "$(newest_life)" = "$(marker_get recover-from)" ]
}

# is_overtaken: whether a member of the life that the marker just read names serves at this moment, and that life goes on without the
# data here. Needs STS_..., and a marker that outlived was asked of.
is_overtaken() {
    local i id here
    id=$(read_file "$DATA_ROOT/member-id")
    here=$(read_file "$DATA_ROOT/cluster-id")
    # shellcheck disable=SC2046 # one word an ordinal
    for i in $(serving $(others "$(known_size)")); do
        if ! read_list "$(client_url_of "$i")"; then continue; fi
        if [ -n "$(entry_with_id "${id:-none}")" ]; then continue; fi
        if [ "$CLUSTER" = "$here" ] || [ "$CLUSTER" = "$(formed_cluster)" ]; then return 0; fi
    done
    return 1
}

# all_live_here: whether every ordinal that may hold a voter serves in the cluster of this member, and has it in its list. There is no
# disk left then on which another life could be.
all_live_here() {
    local i
    for i in $(ordinals "$(known_size)"); do
        if ! serves "$i" || ! read_list "$(client_url_of "$i")"; then return 1; fi
        if [ "$CLUSTER" != "$(read_file "$DATA_ROOT/cluster-id")" ] || [ -z "$(entry_with_id "$SERVER_ID")" ]; then return 1; fi
    done
}

# was_watched: whether this member saw the marker agree so lately that nobody can have waited for its objection since.
was_watched() {
    first_line "$STATE_DIR/marker-agreed"
    is_moment "$LINE" && ! is_over "$LINE" $((OBJECTION_SECONDS * 3 / 4))
}

# remember_cluster: the ID of the cluster that the data here is of, taken from etcd itself.
remember_cluster() {
    local id
    id=$(cluster_id)
    if [ "$id" = unknown ] || [ "$id" = "$(read_file "$DATA_ROOT/cluster-id")" ]; then return 0; fi
    write_durable "$DATA_ROOT/cluster-id" "$id"
}

# settle_lives: what a member with a leader does, with a marker just read, and the StatefulSet if there is one. Succeeds when that names the life that is here.
settle_lives() {
    learn_life || return 1
    if ! outlived; then
        rm -f "$STATE_DIR/outlived-since"
        return 0
    fi
    # Which members there are to ask only the StatefulSet says.
    if [ "$STS_SEEN" != yes ]; then return 1; fi
    if is_overtaken; then
        step_aside
        return 1
    fi
    if [ "$IS_LEADER" = 1 ] && { all_live_here || { was_watched && ! is_backed; }; } && has_quorum; then
        log "ConfigMap $MARKER_NAME names a life of the cluster that is none; writing it again"
        rm -f "$STATE_DIR/outlived-since"
        tell_marker || somebody_wrote || log "not written: $KUBE_ERROR"
        return 1
    fi
    if is_backed || is_over "$(seen_since "$STATE_DIR/outlived-since")" $((OBJECTION_SECONDS / 2)); then
        step_aside
    else
        status "NOT READY: ConfigMap $MARKER_NAME says that the cluster lives on from another disk than that of $POD_NAME; asking the others"
    fi
    return 1
}

# step_aside: the marker names another life: etcd ends, and what is decided then finds out what that means for its data.
step_aside() {
    log "the marker names another life of the cluster than the data here is of; etcd ends, and its data stays where it is for now"
    write_file "$STATE_DIR/outlived" yes
    kill "$ETCD"
}
