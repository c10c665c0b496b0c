#!/bin/sh
# Keeps this member's peer URL up to date, and checks that its peers can reach it by name.
#
# Sets: CHECKING_SINCE PEER_ANSWERED REACHABLE REACHED_SINCE VOTER

REACHABLE=no PEER_ANSWERED=no CHECKING_SINCE='' REACHED_SINCE=''

# address_is_reachable: whether every responding peer has connected to this member by name; success is remembered. DNS caches keep
# a pod's previous address for up to 30 s. Until then the member works over connections that it opened itself, but two such
# members cannot talk to each other, so it must not be Ready.
address_is_reachable() {
    if [ "$REACHABLE" = yes ]; then return 0; fi
    if ! address_peers_confirm; then
        REACHED_SINCE=''
        log_reason starting "NOT READY: waiting until the other members can reach $POD_NAME by name. With a DNS cache this takes up to 30 s."
    else
        REACHED_SINCE=${REACHED_SINCE:-$(clock_now)}
    fi
    CHECKING_SINCE=${CHECKING_SINCE:-$(clock_now)}
    if ! clock_elapsed "$REACHED_SINCE" "$CONFIRM_SECONDS"; then
        if [ ! -e "$STATE_DIR/reconnecting" ]; then
            if clock_elapsed "$CHECKING_SINCE" "$DNS_CACHE_SECONDS"; then address_reconnect; fi
            return 1
        fi
        if ! clock_elapsed "$CHECKING_SINCE" "$RECONNECT_SECONDS"; then return 1; fi
        log "a member still cannot reach $POD_NAME by name; continuing anyway. Check DNS and the NetworkPolicies for port $PEER_PORT."
    fi
    rm -f "$STATE_DIR/reconnecting"
    REACHABLE=yes
}

# address_reconnect: ends the reconcile loop, which restarts etcd. If a dial to the old address times out after the new one has
# answered, the peer counts this member as inactive until it reconnects, and meanwhile refuses to add or remove members.
address_reconnect() {
    file_write "$STATE_DIR/reconnecting" yes || return 1
    log "a member counts $POD_NAME as disconnected; restarting etcd once to reconnect"
    exit 0
}

# address_peers_confirm: whether every responding peer lists this member as active. If none responds although one did before, they
# may only be busy, which confirms nothing.
address_peers_confirm() {
    local answers
    answers=$(address_for_peers address_ask_peer)
    if [ -z "$answers" ]; then
        [ "$PEER_ANSWERED" = no ]
        return
    fi
    PEER_ANSWERED=yes
    ! text_contains inactive "$answers"
}

# address_for_peers FUNCTION: calls FUNCTION with each other ordinal, in parallel.
address_for_peers() {
    local i
    for i in $(pod_other_ordinals "${STS_REPLICAS:-5}"); do
        "$1" "$i" &
    done
    wait
}

# address_ask_peer ORDINAL: prints whether that member lists this one as active or inactive, or nothing if it does not respond. etcd
# marks a peer inactive whenever dialing it fails, even if an inbound connection from it exists.
address_ask_peer() {
    local now before
    now=$(etcd_http_get "$(pod_metrics_url "$1")/metrics" | address_extract_count)
    if [ -z "$now" ]; then return 0; fi
    before=$(file_read "$STATE_DIR/peer-counts-$1" | address_extract_count)
    if [ -z "$before" ] || [ "${before%:*}" != "${now%:*}" ]; then before=:0; fi
    if [ "${now#*:}" -gt "${before#*:}" ]; then echo active; else echo inactive; fi
}

# address_extract_count: reads a member's metrics, and prints START:COUNT: when its etcd started, and how often it counts this member.
address_extract_count() {
    awk -v us="Remote=\"$SERVER_ID\"}" '
        $1 == "process_start_time_seconds" { start = $2 }
        /^etcd_network_active_peers[{]/ && index($1, us) { count = $2 }
        END { if (NR > 0) print start ":" (count + 0) }'
}

# address_record_counts: before etcd starts, records how often each peer counts it. That is not always 0: a member that applies a
# snapshot counts its active peers again, and never subtracts the first count.
address_record_counts() {
    address_for_peers address_record_count
}

# address_record_count ORDINAL: an earlier record stays if that member does not answer.
address_record_count() {
    local counts
    counts=$(etcd_http_get "$(pod_metrics_url "$1")/metrics" |
        grep -E '^(process_start_time_seconds |etcd_network_active_peers[{])') || return 0
    file_write "$STATE_DIR/peer-counts-$1" "$counts"
}

# address_update_peer_url: once per start, updates this member's peer URL if it changed (cluster domain, adoption, TLS). Voters
# update one at a time, lowest ordinal first, and only while every member has started. A member that cannot serve goes first, and
# asks another voter: it may need a snapshot, which the leader sends to the outdated URL.
address_update_peer_url() {
    local mine url
    if [ -e "$STATE_DIR/url-updated" ]; then return 0; fi
    VOTER=$LOCAL_CLIENT_URL
    if etcd_has_quorum; then
        etcd_read_members "$VOTER" || return 1
    else
        etcd_ask_others "${STS_REPLICAS:-5}" "$(file_read "$DATA_ROOT/cluster-id")" || return 1
    fi
    mine=$(membership_by_id "$SERVER_ID")
    if [ -z "$mine" ]; then return 1; fi
    url=$(membership_get peer-urls "$mine")
    if [ "$url" != "$(pod_peer_url "$ORDINAL")" ]; then
        # This wait can be long during an adoption, so it must not keep the reconcile loop in its fast rounds.
        if [ "$VOTER" = "$LOCAL_CLIENT_URL" ] && address_lower_ordinal_is_outdated; then return 0; fi
        if membership_has_unstarted; then return 1; fi
        log "changing the peer URL of member $SERVER_ID from $url to $(pod_peer_url "$ORDINAL")"
        etcd_ctl "$VOTER" member update "$SERVER_ID" --peer-urls="$(pod_peer_url "$ORDINAL")" >/dev/null || log "member update: $CTL_ERROR"
        return 1
    fi
    file_write "$STATE_DIR/url-updated" yes
}

# address_lower_ordinal_is_outdated: whether a lower ordinal still has an outdated address. The scheme does not count: it changes
# with each member's restart, in any order.
address_lower_ordinal_is_outdated() {
    local i id url
    membership_own_members >"$SCRATCH_DIR/members.$$"
    while read -r i id; do
        url=$(membership_get peer-urls "$(membership_by_id "$id")")
        if [ "$i" -lt "$ORDINAL" ] && [ "$SCHEME:${url#*:}" != "$(pod_peer_url "$i")" ]; then return 0; fi
    done <"$SCRATCH_DIR/members.$$"
    return 1
}
