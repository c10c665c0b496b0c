#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# The peer URL under which the member list knows this pod, and whether the others reach it there. Duties of a running etcd.
#
# Sets: CHECKING_SINCE REACHABLE REACHED_SINCE

CONFIRM_SECONDS=${CONFIRM_SECONDS:-3}     # longer than a peer's dial takes to time out
REACHABLE=no CHECKING_SINCE='' REACHED_SINCE=''

# address_is_reachable: whether every peer that answers has connected to this member by its name; asked until that is so once. A new pod has a new
# address, and DNS caches keep the old one for up to 30 s. Meanwhile the member works over the connections that it opened itself, but two
# such members cannot talk to each other, so it must not be Ready yet. A peer that still fails after 45 s has another problem than a cache.
address_is_reachable() {
    if [ "$REACHABLE" = yes ]; then return 0; fi
    if [ -n "$(pod_other_ordinals "${STS_REPLICAS:-5}" | text_filter_parallel address_peer_cannot_reach_us)" ]; then
        REACHED_SINCE=''
        log_status "NOT READY: waiting until the other members reach $POD_NAME by its name. Behind a DNS cache that takes up to 30 s."
    else
        REACHED_SINCE=${REACHED_SINCE:-$(clock_now)}
    fi
    CHECKING_SINCE=${CHECKING_SINCE:-$(clock_now)}
    if ! clock_elapsed "$REACHED_SINCE" "$CONFIRM_SECONDS"; then
        if ! clock_elapsed "$CHECKING_SINCE" 45; then return 1; fi
        log "a member still does not reach $POD_NAME by its name; not waiting any longer. Check DNS, and NetworkPolicies for port $PEER_PORT."
    fi
    REACHABLE=yes
}

# address_peer_cannot_reach_us ORDINAL: whether that member answers and does not count us among its active peers. etcd drops a peer from those whenever
# dialing it fails, even while that peer is connected to it.
address_peer_cannot_reach_us() {
    etcd_http_get "$(pod_metrics_url "$1")/metrics" | awk -v us="Remote=\"$SERVER_ID\"} 1" '
        /^etcd_network_active_peers[{]/ && index($0, us) { active = 1 }
        END { exit NR == 0 || active }'
}

# address_update_peer_url: once per start, our entry gets the URL under which we are found now (another cluster domain, a take-over).
# One voter at a time: whoever has the lowest ordinal with an outdated entry goes first, and needs every peer started.
address_update_peer_url() {
    local mine
    if [ -e "$STATE_DIR/url-updated" ]; then return 0; fi
    etcd_read_members "$LOCAL_CLIENT_URL" || return 1
    mine=$(membership_by_id "$SERVER_ID")
    if [ -z "$mine" ]; then return 1; fi
    if [ "$(membership_field 4 "$mine")" != "$(pod_peer_url "$ORDINAL")" ]; then
        # That may last, while members are adopted.
        if address_lower_ordinal_is_outdated; then return 0; fi
        if address_has_unstarted_member; then return 1; fi
        log "peer URL of member $SERVER_ID: $(membership_field 4 "$mine") becomes $(pod_peer_url "$ORDINAL")"
        etcd_ctl "$LOCAL_CLIENT_URL" member update "$SERVER_ID" --peer-urls="$(pod_peer_url "$ORDINAL")" >/dev/null || log "member update: $CTL_ERROR"
        return 1
    fi
    file_write "$STATE_DIR/url-updated" yes
}

# address_lower_ordinal_is_outdated: whether a lower ordinal's entry still carries an outdated URL.
address_lower_ordinal_is_outdated() {
    local i id
    membership_own_members >"$STATE_DIR/members.$$"
    while read -r i id; do
        if [ "$i" -lt "$ORDINAL" ] && [ "$(membership_field 4 "$(membership_by_id "$id")")" != "$(pod_peer_url "$i")" ]; then return 0; fi
    done <"$STATE_DIR/members.$$"
    return 1
}

# address_has_unstarted_member: whether LIST has a member that never started.
address_has_unstarted_member() {
    printf '%s\n' "$LIST" | awk -F ', ' '$2 != "started" { found = 1 } END { exit !found }'
}
