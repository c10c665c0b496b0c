#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# What a pod does beside its running etcd, round after round: marker, promotion, auth, URL, and, on the leader, bringing
# the member list back to what the StatefulSet asks for. Sourced, never run; runs in the background of start.sh, which
# ends it with etcd. Each duty is one step that may fail and be tried again.
#
# Sets: CLUSTER_STATE_SEEN LEADERLESS ORPHANED PEERS REFUSAL ROUNDS STS_SEEN

LEADERLESS=0      # rounds without a leader, one after the other
REFUSAL=''        # why members refuse certificates meanwhile
HAS_LEADER=0 IS_LEADER=0 IS_LEARNER=0
ROUNDS=0          # rounds with one, since etcd was started
ORPHANED=no       # whether this is a learner whose voters are gone

# reconcile_loop: the loop. Quick until everything is settled, then every few seconds. A shell that cannot fork ends, and a member without duties would never
# be Ready, or never object: its etcd ends as well, and both are started anew.
reconcile_loop() {
    local pause
    trap 'kill "$ETCD"' EXIT
    until etcd_http_get "$LOCAL_METRICS_URL/livez" >/dev/null; do sleep 0.3; done
    log_phase running
    while :; do
        pause=0.5
        if reconcile_round; then pause=5; fi
        sleep "$pause"
    done
}

# reconcile_round: one round; succeeds when nothing is left to do.
reconcile_round() {
    etcd_read_metrics || return 1
    disk_record_member_id
    if [ "$HAS_LEADER" != 1 ]; then
        reconcile_leaderless
        return 1
    fi
    LEADERLESS=0
    ROUNDS=$((ROUNDS + 1))
    if [ "$IS_LEARNER" = 1 ] || reconcile_is_joining; then
        join_promote || reconcile_stuck_learner
        return 1
    fi
    # The time for objections begins anew with the next loss of the quorum.
    if [ -e "$STATE_DIR/recovery-since" ]; then rm -f "$STATE_DIR/recovery-since"; fi
    recovery_finish || return 1
    if [ -e "$DATA_ROOT/joining" ]; then rm -f "$DATA_ROOT/joining"; fi
    publish_bootstrapped || return 1
    reconcile_poll
    # Before auth is proven: what has a quorum may object whatever its password is.
    if [ "$CLUSTER_STATE_SEEN" = yes ]; then publish_reconcile; fi
    if ! auth_verify; then
        epoch_reconcile
        return 1
    fi
    epoch_reconcile
    if [ "$CLUSTER_STATE_SEEN" = yes ]; then
        downgrade_reconcile
        crash_release_repair
    fi
    # preStop says what a leaver waits for.
    if [ ! -e "$STATE_DIR/leaving" ]; then log_status "member $SERVER_ID is up"; fi
    address_update_peer_url || return 1
    data_prune_quarantine
    surplus_reconcile
}

# reconcile_is_joining: whether this disk has never shown that it has a vote. Until the leader has sent it the member list etcd does not know that it is
# a learner.
reconcile_is_joining() {
    [ -e "$DATA_ROOT/joining" ] && ! etcd_has_quorum
}

# reconcile_stuck_learner: of a learner that is not promoted. Its leader stays the one that it had, also when there is none any more.
reconcile_stuck_learner() {
    if [ "$ROUNDS" -le 20 ] || ! clock_every 5 consider-recovery; then return 0; fi
    reconcile_try_remediation
    if [ -n "${JOIN_EXISTING:-}" ] || etcd_others_have_quorum "${STS_PODS:-$MOST_REPLICAS}"; then ORPHANED=no; else ORPHANED=yes; fi
    if [ "$ORPHANED" = yes ]; then reconcile_report_leaderless; fi
}

# reconcile_poll: reads marker and StatefulSet when it is time for that: at least twice while a recovery waits for objections, and more often when
# somebody is missing, or leaves, but not for ever. While all are connected whoever leaves does so by itself.
reconcile_poll() {
    local pause=$((VETO_SECONDS * 2 / 5)) since rest
    CLUSTER_STATE_SEEN=no
    # shellcheck disable=SC2034 # by converge
    STS_SEEN=no
    if [ -e "$STATE_DIR/surplus" ]; then
        read -r since rest <"$STATE_DIR/surplus"
        if clock_elapsed "$since" 90; then pause=10; else pause=2; fi
    elif [ "$pause" -gt 5 ] && [ "$IS_LEADER" = 1 ] && reconcile_peer_is_missing; then
        pause=5
    fi
    if ! clock_every "$pause" poll; then return 0; fi
    # A recovery that is asked for does not wait.
    cluster_state_read_with_statefulset || round_poll_soon
}

# reconcile_peer_is_missing: whether the metrics just read tell of a member that this one is not connected to, or, before 3.6, nothing of that.
reconcile_peer_is_missing() {
    awk -F '"' '
        /^etcd_network_known_peers[{]/ { told = 1; if ($2 != $4) known += $5 ~ / 1$/ }
        /^etcd_network_active_peers[{]/ { if ($2 != $4) active += $5 ~ / 1$/ }
        END { exit told && known <= active }' "$STATE_DIR/metrics.$$"
}

# reconcile_leaderless: one more round without one. An election takes a few; after ten it is a lost quorum, or a member that the others went
# on without.
reconcile_leaderless() {
    LEADERLESS=$((LEADERLESS + 1))
    if [ "$LEADERLESS" -lt 10 ]; then return; fi
    publish_has_data
    if clock_every 5 consider-recovery; then reconcile_try_remediation; fi
    reconcile_report_leaderless
}

# reconcile_report_leaderless: why there is no leader, as far as that can be told, and what to do; unless the status is a recovery's, or that of preStop.
reconcile_report_leaderless() {
    if [ -e "$STATE_DIR/recovery-since" ] || [ -e "$STATE_DIR/leaving" ]; then return 0; fi
    if clock_every 30 check-tls; then REFUSAL=$(expiry_tls_error "${STS_REPLICAS:-$((ORDINAL + 1))}"); fi
    if [ -n "$REFUSAL" ]; then
        log_status "NOT READY: member $SERVER_ID has no leader, and members refuse certificates ($REFUSAL). The data is safe, and there is nothing to recover: see docs/tls-and-secrets.md, 'Expired certificates'."
        return
    fi
    if reconcile_was_scaled_down; then
        log_status "NOT READY: member $SERVER_ID has no leader: $PEERS of the cluster's members may vote, and StatefulSet $SET_NAME asks for $STS_REPLICAS; those that were to leave could not. Nothing is lost. Scale up again, to $PEERS or to the number of before: kubectl scale statefulset $SET_NAME --replicas=$PEERS (or pulumi config set replicas $PEERS and pulumi up). Once all are Ready, scale down again."
        return
    fi
    log_status "NOT READY: member $SERVER_ID has no leader; fewer than a quorum of the members are up. The data is safe. Find out why the other pods are down; this one becomes Ready when they return. See docs/troubleshooting.md, 'No leader'.$(reconcile_stale_request_hint)"
}

# reconcile_stale_request_hint: more to say where recoverFrom is still set from another time: the same request again asks for nothing. But for a snapshot, which would
# take the place of newer data.
reconcile_stale_request_hint() {
    if [ -z "$(cluster_state_get recover-from)" ] || [ -n "$(request_pending)" ]; then return 0; fi
    if [ -n "$(request_snapshot_name "$(cluster_state_get recover-from)")" ]; then
        printf ' recoverSnapshot is still set from another time: take it out before you name an ordinal (pulumi config rm recoverSnapshot).'
    else
        printf '%s' " recoverFrom still has a request that is done or was refused. To ask for the same anew run $REPEAT_REQUEST."
    fi
}

# reconcile_was_scaled_down: whether the StatefulSet, as last read, asks for fewer replicas than the cluster has members, PEERS, as the metrics
# just read tell. Then members are not lost: their pods are.
reconcile_was_scaled_down() {
    PEERS=$(file_read "$STATE_DIR/metrics.$$" | awk '
        /^etcd_network_known_peers[{]/ && $2 == 1 {
            n = split($0, part, "\"")
            for (i = 2; i <= n; i += 2) ids[part[i]] = 1
        }
        END { for (id in ids) count++; print count + 0 }')
    [ "${STS_LIVE:-no}" = yes ] && [ "$STS_REPLICAS" -gt 0 ] && [ "$STS_REPLICAS" -lt "$PEERS" ]
}

# reconcile_try_remediation: of having no leader: a recovery in which this member goes on alone, one that has left it behind, or that the others took it
# out before the leader had sent it anything, so that nobody tells it. Each needs another start of etcd.
reconcile_try_remediation() {
    if preflight_recovery; then
        recovery_begin
        kill "$ETCD"
    elif generation_differs && generation_is_superseded; then
        generation_stop_etcd
    elif [ "$CLUSTER_STATE_SEEN $STS_SEEN" = 'yes yes' ] && data_member_is_unlisted "$SERVER_ID"; then
        log "the others' list has no member $SERVER_ID any more; etcd ends"
        kill "$ETCD"
    fi
}
