#!/bin/sh
# The reconcile loop, which member/start.sh runs in the background for as long as etcd runs. Each round handles learner promotion,
# the cluster-state ConfigMap, auth, the peer URL and scale-down. Any step may fail and is retried in the next round.
#
# Sets: CLUSTER_STATE_SEEN LEADERLESS ORPHANED PEERS ROUNDS STS_SEEN TLS_FAILURE

LEADERLESS=0      # consecutive rounds without a leader
TLS_FAILURE=''    # why members reject certificates while there is no leader
HAS_LEADER=0 IS_LEADER=0 IS_LEARNER=0
ROUNDS=0          # rounds with a leader since etcd started
ORPHANED=no       # whether this is a learner whose voters are gone

# reconcile_loop: runs rounds quickly until everything has settled, then every few seconds. The shell exits if it cannot fork, and
# without the loop a member would never become Ready or veto. So the trap stops etcd too, and both are restarted.
reconcile_loop() {
    local pause
    trap 'kill "$ETCD"' EXIT
    streams_note_start
    until etcd_http_get "$LOCAL_METRICS_URL/livez" >/dev/null; do sleep 0.3; done
    log_phase running
    while :; do
        pause=0.5
        if reconcile_round; then pause=$(reconcile_idle_seconds); fi
        sleep "$pause"
    done
}

# reconcile_idle_seconds: prints the pause between rounds that have nothing to do.
reconcile_idle_seconds() {
    if reconcile_awaits_rollback; then echo 0.5; else echo 5; fi
}

# reconcile_round: one round; succeeds when nothing is left to do.
reconcile_round() {
    etcd_read_metrics || return 1
    sample_keep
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
    # The next quorum loss gets a full veto period.
    if [ -e "$STATE_DIR/recovery-since" ]; then rm -f "$STATE_DIR/recovery-since"; fi
    if [ -n "$INHERITED$LOCAL_ONLY" ]; then
        reconcile_before_serving
        return 1
    fi
    if [ -e "$DATA_ROOT/joining" ]; then rm -f "$DATA_ROOT/joining"; fi
    publish_bootstrapped || return 1
    reconcile_poll
    # publish_reconcile runs before auth_verify, so that a member with a quorum can veto even if its password is wrong.
    if [ "$CLUSTER_STATE_SEEN" = yes ]; then
        publish_reconcile
        streams_reconcile
    fi
    if ! auth_verify; then
        epoch_reconcile
        # An outdated peer URL may be why this member cannot serve, or why its peers cannot reach it.
        address_update_peer_url || true
        return 1
    fi
    epoch_reconcile
    if [ "$CLUSTER_STATE_SEEN" = yes ]; then
        downgrade_reconcile
        crash_release_repair
    fi
    # The preStop hook owns the status of a leaving member.
    if [ ! -e "$STATE_DIR/leaving" ]; then log_reason starting "member $SERVER_ID is up"; fi
    address_update_peer_url || return 1
    if [ "$CLUSTER_STATE_SEEN" = yes ] && quarantine_exists && clock_every 60 prune-quarantine; then quarantine_prune; fi
    scale_down_reconcile
}

# reconcile_before_serving: tries the step for which etcd was started on the loopback address. Each restarts etcd when it is done.
reconcile_before_serving() {
    case $INHERITED in
        '') auth_protect ;;
        recovery) recovery_apply_wal ;;
        *) inherit_finish ;;
    esac
}

# reconcile_is_joining: whether this member has never shown that it is a voter. etcd does not know that it is a learner until the
# leader has sent it the member list, and its metric misses a list that arrives in a snapshot.
reconcile_is_joining() {
    [ -e "$DATA_ROOT/joining" ] && ! { etcd_has_quorum && reconcile_is_voter; }
}

# reconcile_is_voter: whether the local etcd shows that it is not a learner. etcd 3.4 lacks /readyz/non_learner, but only a voter
# returns the member list.
reconcile_is_voter() {
    etcd_http_get "$LOCAL_METRICS_URL/readyz/non_learner" >/dev/null || etcd_read_members "$LOCAL_CLIENT_URL"
}

# reconcile_stuck_learner: checks whether an unpromoted learner has lost its voters. A learner keeps reporting its last leader even
# after that leader is gone.
reconcile_stuck_learner() {
    if [ "$ROUNDS" -le 20 ] || ! clock_every 5 consider-recovery; then return 0; fi
    reconcile_try_remediation
    if [ -n "${JOIN_EXISTING:-}" ] || etcd_others_have_quorum "${STS_PODS:-$MAX_REPLICAS}"; then ORPHANED=no; else ORPHANED=yes; fi
    if [ "$ORPHANED" = yes ]; then reconcile_report_leaderless; fi
}

# reconcile_poll: reads the ConfigMap and the StatefulSet when due: at least twice per veto period, and more often while a member
# is missing or has recently become surplus, or a rollback is near. While all members are connected, a departing member removes itself.
reconcile_poll() {
    local pause="$VETO_POLL_SECONDS" since rest
    CLUSTER_STATE_SEEN=no
    STS_SEEN=no
    if [ -e "$STATE_DIR/surplus" ]; then
        read -r since rest <"$STATE_DIR/surplus"
        if clock_elapsed "$since" "$SURPLUS_FAST_POLL_SECONDS"; then pause=10; else pause=2; fi
    elif reconcile_awaits_rollback; then
        pause=1
    elif [ "$pause" -gt 5 ] && [ "$IS_LEADER" = 1 ] && reconcile_peer_is_missing; then
        pause=5
    fi
    if ! clock_every "$pause" poll; then return 0; fi
    # Retry soon, because the veto period keeps running.
    cluster_state_read_with_statefulset || round_poll_soon
}

# reconcile_awaits_rollback: whether the last metrics show ROLLBACK_ALARM, which they do from etcd 3.6 on. No write is accepted until
# the members have noticed that the rollback has begun.
reconcile_awaits_rollback() {
    grep -qsFx 'etcd_debugging_server_alarms{alarm_type="NOSPACE",server_id="1"} 1' "$SCRATCH_DIR/metrics.$$"
}

# reconcile_peer_is_missing: whether the last metrics show a disconnected peer, or (before etcd 3.6) do not list known peers.
reconcile_peer_is_missing() {
    awk -F '"' '
        /^etcd_network_known_peers[{]/ { listed = 1; if ($2 != $4) known += $5 ~ / 1$/ }
        /^etcd_network_active_peers[{]/ { if ($2 != $4) active += $5 ~ / 1$/ }
        END { exit listed && known <= active }' "$SCRATCH_DIR/metrics.$$"
}

# reconcile_leaderless: handles a round without a leader. An election takes a few rounds; after ten, either the quorum is lost or
# the cluster has continued without this member.
reconcile_leaderless() {
    LEADERLESS=$((LEADERLESS + 1))
    if [ "$LEADERLESS" -lt 10 ]; then return; fi
    publish_has_data
    if clock_every 5 consider-recovery; then reconcile_try_remediation; fi
    reconcile_report_leaderless
}

# reconcile_report_leaderless: sets the status to the likely cause and remedy, unless a recovery or the preStop hook owns it.
reconcile_report_leaderless() {
    if [ -e "$STATE_DIR/recovery-since" ] || [ -e "$STATE_DIR/leaving" ]; then return 0; fi
    if clock_every 30 check-tls; then TLS_FAILURE=$(expiry_tls_error "${STS_REPLICAS:-$((ORDINAL + 1))}"); fi
    if [ -n "$TLS_FAILURE" ]; then
        log_reason unready-certificate "NOT READY: member $SERVER_ID has no leader, and members refuse certificates ($TLS_FAILURE). The data is safe and there is nothing to recover. See docs/tls-and-secrets.md, 'Expired certificates'."
        return
    fi
    if reconcile_was_scaled_down; then
        log_reason "unready-scaled-down members=$PEERS" "NOT READY: member $SERVER_ID has no leader: the cluster has $PEERS members, but StatefulSet $SET_NAME was scaled to $STS_REPLICAS before the surplus members could leave. No data is lost. Scale up again, to $PEERS or the previous size: kubectl scale statefulset $SET_NAME --replicas=$PEERS (or pulumi config set replicas $PEERS and pulumi up). Once all pods are Ready, scale down again."
        return
    fi
    log_reason unready-no-leader "NOT READY: member $SERVER_ID has no leader; fewer than a quorum of the members are up. The data is safe. etcd-cluster doctor says why the other pods are down; this one becomes Ready when they return. See docs/troubleshooting.md, 'No leader'.$(reconcile_stale_request_hint)"
}

# reconcile_stale_request_hint: prints a hint if an earlier request is still set, since setting the same value again has no
# effect. It never suggests repeating a restore, which would overwrite newer data.
reconcile_stale_request_hint() {
    if [ -z "$(cluster_state_get configured)" ] || [ -n "$(request_pending)" ]; then return 0; fi
    if [ -n "$(request_snapshot_name "$(cluster_state_get configured)")" ]; then
        printf ' recoverSnapshot is still set from an earlier recovery: unset it before you choose an ordinal (pulumi config rm recoverSnapshot).'
    else
        printf '%s' " recoverFrom still holds a completed or refused request. To repeat it, run $REPEAT_REQUEST."
    fi
}

# reconcile_was_scaled_down: whether the StatefulSet has fewer replicas than the metrics show members (PEERS). In that case only
# pods are missing, not data.
reconcile_was_scaled_down() {
    PEERS=$(file_read "$SCRATCH_DIR/metrics.$$" | awk '
        /^etcd_network_known_peers[{]/ && $2 == 1 {
            n = split($0, part, "\"")
            for (i = 2; i <= n; i += 2) ids[part[i]] = 1
        }
        END { for (id in ids) count++; print count + 0 }')
    [ "${STS_LIVE:-no}" = yes ] && [ "$STS_REPLICAS" -gt 0 ] && [ "$STS_REPLICAS" -lt "$PEERS" ]
}

# reconcile_try_remediation: stops a leaderless etcd when only a restart can help: this member is to recover the cluster, a
# recovery has superseded it, or it was removed before the leader sent it anything and so was never notified.
reconcile_try_remediation() {
    if preflight_recovery; then
        recovery_begin
        kill "$ETCD"
    elif generation_differs && generation_is_superseded; then
        generation_stop_etcd
    elif [ "$CLUSTER_STATE_SEEN $STS_SEEN" = 'yes yes' ] && data_member_is_unlisted "$SERVER_ID"; then
        log "member $SERVER_ID was removed from the cluster; stopping etcd"
        kill "$ETCD"
    fi
}
