#!/bin/sh
# What a pod with data tells the formation marker: that the cluster exists, and what else the marker must know of it. Duties of a
# running etcd. Sourced, never run.

# mark_formed: a leader has been seen, so the cluster exists: from now on nobody may ever use `new`. The API server is
# needed once per disk; after that the marker is only looked at again once per start of etcd, and while it names another life.
mark_formed() {
    # Whoever could not log in yet does not know its cluster, and the marker then has no ID to tell lives apart by.
    if [ -e "$STATE_DIR/marker-seen" ] && [ -e "$DATA_ROOT/cluster-id" ]; then return 0; fi
    # In a cluster that has just formed the leader writes it, and is sooner done when it is not asked for meanwhile.
    if [ ! -e "$DATA_ROOT/formed" ] && [ "$IS_LEADER" != 1 ] && [ "$ROUNDS" -lt 3 ]; then return 1; fi
    if [ -e "$DATA_ROOT/formed" ] && [ ! -e "$STATE_DIR/outlived-since" ] && ! every 15 mark-formed; then return 0; fi
    remember_cluster || return 1
    if read_objects; then
        remember_statefulset
        note_recovery && settle_lives || return 1
        if [ -n "$(marker_get formed)" ] || { is_my_turn && tell_marker; }; then
            # A new disk has nothing new to see for a while. After a restart there may be a recovery to object to.
            if [ ! -e "$DATA_ROOT/formed" ]; then every 0 look || true; fi
            write_durable "$DATA_ROOT/formed" yes
            write_file "$STATE_DIR/marker-seen" yes
            note_agreement
            return 0
        fi
    fi
    if [ -e "$DATA_ROOT/formed" ]; then return 0; fi
    if ! is_my_turn || somebody_wrote; then return 1; fi
    status "WAITING: the cluster has formed, but ConfigMap $MARKER_NAME cannot be written: $KUBE_ERROR"
    return 1
}

# tell_marker: writes into the marker just read what this disk knows of the cluster, all at once, and fails when anybody wrote since. A
# request that is there while nobody can have noted it as new is refused: see open_marker.
tell_marker() {
    local life recovered=null data request
    life=$(own_life)
    if [ -n "$life" ]; then recovered="\"$life\""; fi
    data="\"formed\":\"$(cluster_id)\",\"recovery-begun\":null,\"recovered\":$recovered"
    if [ -e "$STATE_DIR/auth-proof" ] && [ "$(read_file "$STATE_DIR/auth-proof")" != open ]; then data="$data,\"root\":\"made\""; fi
    request=$(marker_get recover-from)
    if ! is_open && [ -n "$request" ] && [ "$request" != "$life" ]; then data="$data,\"recovery-refused\":\"$request\""; fi
    marker_swap "$data"
}

# tend_marker: with a marker just read. Every voter looks at it now and then, so that whoever leads next has watched it as well. The leader
# writes: one that was emptied, made anew, or changed by hand under the living cluster is told again, as without it no lost disk would heal.
tend_marker() {
    if [ -z "$(marker_get formed)" ]; then
        if [ "$IS_LEADER" = 1 ] && has_quorum; then
            log "ConfigMap $MARKER_NAME no longer says that the cluster has formed; writing it again"
            tell_marker || somebody_wrote || log "not written: $KUBE_ERROR"
        fi
        return 0
    fi
    object_to_recovery
    if [ "$IS_LEADER" != 1 ]; then
        watch_marker
        return 0
    fi
    withdraw_announcement
    if ! settle_lives; then
        look_again
        return 0
    fi
    correct_cluster
    note_agreement
}

# watch_marker: what a follower does with it. The leader may not reach the API server, and would never learn that the cluster lives on without it.
watch_marker() {
    if ! outlived; then
        note_agreement
    elif [ "$STS_SEEN" = yes ] && is_overtaken; then
        step_aside
    fi
}

# note_agreement: the marker just read names the life that is here.
note_agreement() {
    write_file "$STATE_DIR/marker-agreed" "$(now)"
}

# correct_cluster: the marker just read does not contradict our life, but does not name our cluster, since it was told when etcd did not say, or by
# a member that was held; or it is of before our recovery. Who joined by it then took itself for one of the life before: see learn_life.
correct_cluster() {
    local id life data
    id=$(read_file "$DATA_ROOT/cluster-id")
    life=$(own_life)
    if [ -z "$id" ] || { [ "$(marker_get formed)" = "$id" ] && [ "$(marker_get recovered)" = "$life" ]; } || ! has_quorum; then return 0; fi
    data="\"formed\":\"$id\""
    if [ -n "$life" ]; then
        read_list "$LOCAL_CLIENT_URL" || return 0
        data="$data,\"recovered\":\"$life\",\"recovered-members\":\"$life|$(marker_get recovered):$(printf '%s\n' "$LIST" | awk -F , '{ printf " %s", $1 }')\""
    fi
    marker_swap "$data" || true
}

# tell_siblings: a pod that has data but no leader says so in a marker that knows nothing of the cluster (a fresh one,
# beside volumes that were kept), so that nobody forms a second cluster and everybody can say what they wait for.
tell_siblings() {
    every 15 tell-siblings || return 0
    if read_marker && [ -z "$(marker_get formed)" ]; then
        if ! is_open; then open_marker || true; fi
        case $(marker_get "member-$ORDINAL") in
            'started '* | 'data '*) ;;
            *) marker_set "member-$ORDINAL" "data $(identity | cut -c 1-12)" || true ;;
        esac
    fi
}

# cluster_id: as etcd's peers tell it each other, without a login. With TLS they tell nobody else; there it is asked as root.
cluster_id() {
    local decimal
    if [ -n "$TLS_DIR" ]; then
        decimal=$(ctl "$LOCAL_CLIENT_URL" endpoint status -w fields | awk '$1 == "\"ClusterID\"" { print $3 }')
        if is_number "$decimal"; then printf '%x' "$decimal"; else echo unknown; fi
        return
    fi
    timeout 3 wget -S -q -O /dev/null "http://$LOCAL_ADDRESS:$PEER_PORT/members" 2>&1 |
        awk 'tolower($1) == "x-etcd-cluster-id:" { print $2; found = 1 } END { if (!found) print "unknown" }' | tr -d '\r'
}
