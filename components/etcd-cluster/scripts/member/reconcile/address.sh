#!/bin/sh
# The peer URL under which the member list knows this pod, and whether the others reach it there. Duties of a running etcd. Sourced, never
# run.

CONFIRM_SECONDS=${CONFIRM_SECONDS:-3}     # longer than a peer's dial takes to time out
REACHABLE=no CHECKING_SINCE='' REACHED_SINCE=''

# is_reachable: whether every peer that answers has connected to this member by its name; asked until that is so once. A new pod has a new
# address, and DNS caches keep the old one for up to 30 s. Meanwhile the member works over the connections that it opened itself, but two
# such members cannot talk to each other, so it must not be Ready yet. A peer that still fails after 45 s has another problem than a cache.
is_reachable() {
    if [ "$REACHABLE" = yes ]; then return 0; fi
    if [ -n "$(others "${STS_REPLICAS:-5}" | lines_that cannot_reach_us)" ]; then
        REACHED_SINCE=''
        status "NOT READY: waiting until the other members reach $POD_NAME by its name. Behind a DNS cache that takes up to 30 s."
    else
        REACHED_SINCE=${REACHED_SINCE:-$(now)}
    fi
    CHECKING_SINCE=${CHECKING_SINCE:-$(now)}
    if ! is_over "$REACHED_SINCE" "$CONFIRM_SECONDS"; then
        if ! is_over "$CHECKING_SINCE" 45; then return 1; fi
        log "a member still does not reach $POD_NAME by its name; not waiting any longer. Check DNS, and NetworkPolicies for port $PEER_PORT."
    fi
    REACHABLE=yes
}

# cannot_reach_us ORDINAL: whether that member answers and does not count us among its active peers. etcd drops a peer from those whenever
# dialing it fails, even while that peer is connected to it.
cannot_reach_us() {
    fetch "$(metrics_url_of "$1")/metrics" | awk -v us="Remote=\"$SERVER_ID\"} 1" '
        /^etcd_network_active_peers[{]/ && index($0, us) { active = 1 }
        END { exit NR == 0 || active }'
}

# mend_url: once per start, our entry gets the URL under which we are found now (another cluster domain, a take-over).
# One voter at a time: whoever has the lowest ordinal with an outdated entry goes first, and needs every peer started.
mend_url() {
    local mine
    if [ -e "$STATE_DIR/url-mended" ]; then return 0; fi
    read_list "$LOCAL_CLIENT_URL" || return 1
    mine=$(entry_with_id "$SERVER_ID")
    if [ -z "$mine" ]; then return 1; fi
    if [ "$(field 4 "$mine")" != "$(peer_url_of "$ORDINAL")" ]; then
        # That may last, while members are adopted.
        if outdated_before_me; then return 0; fi
        if somebody_unstarted; then return 1; fi
        log "peer URL of member $SERVER_ID: $(field 4 "$mine") becomes $(peer_url_of "$ORDINAL")"
        ctl "$LOCAL_CLIENT_URL" member update "$SERVER_ID" --peer-urls="$(peer_url_of "$ORDINAL")" >/dev/null || log "member update: $CTL_ERROR"
        return 1
    fi
    write_file "$STATE_DIR/url-mended" yes
}

# outdated_before_me: whether a lower ordinal's entry still carries an outdated URL.
outdated_before_me() {
    local i id
    members_of_this_set >"$STATE_DIR/members.$$"
    while read -r i id; do
        if [ "$i" -lt "$ORDINAL" ] && [ "$(field 4 "$(entry_with_id "$id")")" != "$(peer_url_of "$i")" ]; then return 0; fi
    done <"$STATE_DIR/members.$$"
    return 1
}

# somebody_unstarted: whether LIST has a member that never started.
somebody_unstarted() {
    printf '%s\n' "$LIST" | awk -F ', ' '$2 != "started" { found = 1 } END { exit !found }'
}
