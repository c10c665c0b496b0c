#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# Rolls a serving cluster back, once the backup is tested and on the member's volume:
#
#   1  stop client writes with alarm NOSPACE
#   2  claim the request in the cluster-state ConfigMap, over the members' veto
#   3  the members stop, and the target keeps its database as the safety copy and restores; see safety.sh
#
# No step copies the database, and only step 1 reads it, normally from the page cache. Until step 2, a failure lets the writes continue
# and leaves the data as it was.
#
# Sets: WHY WRITES_STOPPED

WRITES_STOPPED=no                         # whether the alarm must be disarmed if this pod exits

# rollback_inherit_alarm: takes over the alarm of an earlier pod that was killed, so that this pod disarms it if it fails.
rollback_inherit_alarm() {
    if rollback_writes are-stopped; then WRITES_STOPPED=yes; fi
}

# rollback_stop_writes: stops client writes, and checks that the plan still holds. Sets the fact last-revision; fails with WHY.
rollback_stop_writes() {
    rollback_check_members || return 1
    log_status 'waiting: stopping client writes'
    WRITES_STOPPED=yes
    if ! rollback_writes stop >"$SCRATCH_DIR/there"; then
        WHY="cannot stop client writes: $KUBE_ERROR"
        return 1
    fi
    facts_set last-revision "$(cat "$SCRATCH_DIR/there")"
    rollback_check_empty && rollback_check_users || return 1
    if ! rollback_writes are-stopped; then
        WHY="alarm NOSPACE was disarmed, or $TARGET is down, so the safety copy could lack writes. Run $(rollback_repeat_command) again"
        return 1
    fi
    # An interrupted `pulumi up` leaves this Job running.
    WHY='the request was withdrawn, or the API server does not answer'
    cluster_state_read && [ "$(cluster_state_get recover-from)" = "$RECOVERY" ]
}

# rollback_check_empty: whether a cluster that is to get no safety copy still has no key; fails with WHY.
rollback_check_empty() {
    if [ "$(facts_get safety)" != none ]; then return 0; fi
    rollback_etcdctl get '' --from-key --keys-only --limit=1 || return 1
    WHY="a client has written keys since the plan was made. For a new plan, run $(rollback_repeat_command)"
    [ ! -s "$SCRATCH_DIR/there" ]
}

# rollback_check_users: whether the users and roles are still those that prepare.sh has read; fails with WHY.
rollback_check_users() {
    if [ -z "$(facts_get auth-revision)" ]; then return 0; fi
    rollback_etcdctl auth status || return 1
    WHY="users or roles have changed since the plan was made. For a new plan, run $(rollback_repeat_command)"
    grep -qx "AuthRevision: $(facts_get auth-revision)" "$SCRATCH_DIR/there"
}

# rollback_etcdctl ARGS...: writes the answer of the serving cluster to the scratch file `there`; fails with WHY.
rollback_etcdctl() {
    if target_exec /dev/null sh /scripts/etcdctl.sh "$@" >"$SCRATCH_DIR/there"; then return 0; fi
    WHY="$TARGET does not answer: $KUBE_ERROR"
    return 1
}

# rollback_check_members: whether all pods run the newest revision. The scripts of another one may ignore rollback_claim.
rollback_check_members() {
    WHY='some members have not been restarted for an earlier change. Finish it with pulumi up, and then roll back. If you have set recoverSnapshot, unset it first'
    if ! pods_read; then
        WHY="cannot read the pods: $KUBE_ERROR"
        return 1
    fi
    [ -z "$(pods_outdated)" ]
}

# rollback_repeat_command: prints the command that repeats the rollback.
rollback_repeat_command() {
    if [ -n "$COMMANDED" ]; then printf 'the same etcd-cluster command'; else printf 'pulumi up'; fi
}

# rollback_writes stop|resume|are-stopped: runs member/writes.sh in the member's container.
rollback_writes() {
    target_exec /dev/null sh /scripts/member/writes.sh "$1"
}

# rollback_claim [SAFETY_COPY]: records the rollback as begun, which stops the members. A call that timed out may have been applied, so
# client writes stay stopped from here on.
rollback_claim() {
    local try data="\"rollback\":\"$RECOVERY\",\"recovery-begun\":\"$RECOVERY\",\"recovery-refused\":null"
    WRITES_STOPPED=no
    if [ -n "${1:-}" ]; then data="$data,\"safety-copy\":\"$1\""; fi
    for try in $(seq 30); do
        if cluster_state_patch "{\"data\":{$data}}"; then return 0; fi
        log "attempt $try to start the rollback failed: $KUBE_ERROR"
        sleep 2
    done
    WHY="cannot write ConfigMap $CLUSTER_STATE_NAME: $KUBE_ERROR. Client writes are still stopped: repeat the rollback, or unset the request"
    return 1
}

# rollback_resume_writes: resumes client writes, when this pod exits before rollback_claim.
rollback_resume_writes() {
    if [ "$WRITES_STOPPED" = no ] || rollback_writes resume; then return 0; fi
    event_emit Warning WritesStopped "client writes are still stopped ($KUBE_ERROR). Unset the request and run pulumi up, or run etcd-cluster etcdctl -- alarm disarm"
}
