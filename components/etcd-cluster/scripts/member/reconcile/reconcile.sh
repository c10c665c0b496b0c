#!/bin/sh
# What a pod does beside its running etcd, round after round: marker, promotion, auth, URL, and, on the leader, bringing
# the member list back to what the StatefulSet asks for. Sourced, never run; runs in the background of start.sh, which
# ends it with etcd. Each duty is one step that may fail and be tried again.

LEADERLESS=0      # rounds without a leader, one after the other
REFUSAL=''        # why members refuse certificates meanwhile
HAS_LEADER=0 IS_LEADER=0 IS_LEARNER=0
ROUNDS=0          # rounds with one, since etcd was started
ORPHANED=no       # whether this is a learner whose voters are gone

# duties: the loop. Quick until everything is settled, then every few seconds. A shell that cannot fork ends, and a member without duties would never
# be Ready, or never object: its etcd ends as well, and both are started anew.
duties() {
    local pause
    trap 'kill "$ETCD"' EXIT
    until fetch "$LOCAL_METRICS_URL/livez" >/dev/null; do sleep 0.3; done
    phase running
    while :; do
        pause=0.5
        if duty_round; then pause=5; fi
        sleep "$pause"
    done
}

# duty_round: one round; succeeds when nothing is left to do.
duty_round() {
    read_metrics || return 1
    remember_id
    if [ "$HAS_LEADER" != 1 ]; then
        wait_for_leader
        return 1
    fi
    LEADERLESS=0
    ROUNDS=$((ROUNDS + 1))
    if [ "$IS_LEARNER" = 1 ] || is_joining; then
        promote || look_from_outside
        return 1
    fi
    # The time for objections begins anew with the next loss of the quorum.
    if [ -e "$STATE_DIR/recovery-since" ]; then rm -f "$STATE_DIR/recovery-since"; fi
    finish_recovery || return 1
    if [ -e "$DATA_ROOT/joining" ]; then rm -f "$DATA_ROOT/joining"; fi
    mark_formed || return 1
    look
    # Before auth is proven: what has a quorum may object whatever its password is.
    if [ "$MARKER_SEEN" = yes ]; then tend_marker; fi
    if ! prove_auth; then
        tend_epoch
        return 1
    fi
    tend_epoch
    if [ "$MARKER_SEEN" = yes ]; then
        tend_version
        release_repair
    fi
    # preStop says what a leaver waits for.
    if [ ! -e "$STATE_DIR/leaving" ]; then status "member $SERVER_ID is up"; fi
    mend_url || return 1
    keep_room
    converge
}

# is_joining: whether this disk has never shown that it has a vote. Until the leader has sent it the member list etcd does not know that it is
# a learner.
is_joining() {
    [ -e "$DATA_ROOT/joining" ] && ! has_quorum
}

# look_from_outside: of a learner that is not promoted. Its leader stays the one that it had, also when there is none any more.
look_from_outside() {
    if [ "$ROUNDS" -le 20 ] || ! every 5 consider-recovery; then return 0; fi
    look_for_a_way_out
    if [ -n "${JOIN_EXISTING:-}" ] || quorum_answers "${STS_PODS:-$MOST_REPLICAS}"; then ORPHANED=no; else ORPHANED=yes; fi
    if [ "$ORPHANED" = yes ]; then tell_leaderless; fi
}

# look: reads marker and StatefulSet when it is time for that: at least twice while a recovery waits for objections, and more often when
# somebody is missing, or leaves, but not for ever. While all are connected whoever leaves does so by itself.
look() {
    local pause=$((OBJECTION_SECONDS * 2 / 5)) since rest
    MARKER_SEEN=no
    # shellcheck disable=SC2034 # by converge
    STS_SEEN=no
    if [ -e "$STATE_DIR/beyond" ]; then
        read -r since rest <"$STATE_DIR/beyond"
        if is_over "$since" 90; then pause=10; else pause=2; fi
    elif [ "$pause" -gt 5 ] && [ "$IS_LEADER" = 1 ] && misses_a_peer; then
        pause=5
    fi
    if ! every "$pause" look; then return 0; fi
    # A recovery that is asked for does not wait.
    read_objects || look_again
}

# look_again: at the next round.
look_again() {
    rm -f "$STATE_DIR/last-look"
}

# misses_a_peer: whether the metrics just read tell of a member that this one is not connected to, or, before 3.6, nothing of that.
misses_a_peer() {
    awk -F '"' '
        /^etcd_network_known_peers[{]/ { told = 1; if ($2 != $4) known += $5 ~ / 1$/ }
        /^etcd_network_active_peers[{]/ { if ($2 != $4) active += $5 ~ / 1$/ }
        END { exit told && known <= active }' "$STATE_DIR/metrics.$$"
}

# is_my_turn: whether this member is to do what one member does for all: the leader at once, the others when it has had time for it. All at
# the same time would only keep the processors busy, and each other from writing.
is_my_turn() {
    [ "$IS_LEADER" = 1 ] || [ "$ROUNDS" -gt 10 ]
}

# wait_for_leader: one more round without one. An election takes a few; after ten it is a lost quorum, or a member that the others went
# on without.
wait_for_leader() {
    LEADERLESS=$((LEADERLESS + 1))
    if [ "$LEADERLESS" -lt 10 ]; then return; fi
    tell_siblings
    if every 5 consider-recovery; then look_for_a_way_out; fi
    tell_leaderless
}

# tell_leaderless: why there is no leader, as far as that can be told, and what to do; unless the status is a recovery's, or that of preStop.
tell_leaderless() {
    if [ -e "$STATE_DIR/recovery-since" ] || [ -e "$STATE_DIR/leaving" ]; then return 0; fi
    if every 30 tell-refusal; then REFUSAL=$(refusal "${STS_REPLICAS:-$((ORDINAL + 1))}"); fi
    if [ -n "$REFUSAL" ]; then
        status "NOT READY: member $SERVER_ID has no leader, and members refuse certificates ($REFUSAL). The data is safe, and there is nothing to recover: see docs/operations.md, 'Expired certificates'."
        return
    fi
    if was_scaled_down; then
        status "NOT READY: member $SERVER_ID has no leader: $PEERS of the cluster's members may vote, and StatefulSet $SET_NAME asks for $STS_REPLICAS; those that were to leave could not. Nothing is lost. Scale up again, to $PEERS or to the number of before: kubectl scale statefulset $SET_NAME --replicas=$PEERS (or pulumi config set replicas $PEERS and pulumi up). Once all are Ready, scale down again."
        return
    fi
    status "NOT READY: member $SERVER_ID has no leader; fewer than a quorum of the members are up. The data is safe. Find out why the other pods are down; this one becomes Ready when they return. See docs/operations.md, 'No leader'.$(used_request)"
}

# used_request: more to say where recoverFrom is still set from another time: the same request again asks for nothing. But for a snapshot, which would
# take the place of newer data.
used_request() {
    if [ -z "$(marker_get recover-from)" ] || [ -n "$(pending_request)" ]; then return 0; fi
    if [ -n "$(snapshot_of "$(marker_get recover-from)")" ]; then
        printf ' recoverSnapshot is still set from another time: take it out before you name an ordinal (pulumi config rm recoverSnapshot).'
    else
        printf '%s' " recoverFrom still has a request that is done or was refused. To ask for the same anew run $ASK_ANEW."
    fi
}

# was_scaled_down: whether the StatefulSet, as last read, asks for fewer replicas than the cluster has members, PEERS, as the metrics
# just read tell. Then members are not lost: their pods are.
was_scaled_down() {
    PEERS=$(read_file "$STATE_DIR/metrics.$$" | awk '
        /^etcd_network_known_peers[{]/ && $2 == 1 {
            n = split($0, part, "\"")
            for (i = 2; i <= n; i += 2) ids[part[i]] = 1
        }
        END { for (id in ids) count++; print count + 0 }')
    [ "${STS_LIVE:-no}" = yes ] && [ "$STS_REPLICAS" -gt 0 ] && [ "$STS_REPLICAS" -lt "$PEERS" ]
}

# look_for_a_way_out: of having no leader: a recovery in which this member goes on alone, one that has left it behind, or that the others took it
# out before the leader had sent it anything, so that nobody tells it. Each needs another start of etcd.
look_for_a_way_out() {
    if consider_recovery; then
        begin_recovery
        kill "$ETCD"
    elif outlived && is_overtaken; then
        step_aside
    elif [ "$MARKER_SEEN $STS_SEEN" = 'yes yes' ] && is_unlisted "$SERVER_ID"; then
        log "the others' list has no member $SERVER_ID any more; etcd ends"
        kill "$ETCD"
    fi
}

# remember_id: the ID that the data really carries; taken from etcd itself, so data from elsewhere has one too.
remember_id() {
    first_line "$DATA_ROOT/member-id"
    if [ "$LINE" != "$SERVER_ID" ]; then write_durable "$DATA_ROOT/member-id" "$SERVER_ID"; fi
}
