#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# Rolls a serving cluster back, once the backup is tested and on the member's volume:
#
#   1  with a store, start the pod of the safety backup, which waits for step 2
#   2  stop client writes with alarm NOSPACE
#   3  keep the current keys: in the safety backup, or without a store in a file that the command saves
#   4  claim the request in the cluster-state ConfigMap, over the members' veto; they then stop, and the target restores
#
# Until step 4, a failure lets the writes continue and leaves the data as it was.
#
# Sets: SAFETY_RUNS WHY WRITES_STOPPED

SAFETY_SECONDS=3700                       # timeout for the safety backup or copy
WRITES_STOPPED=no                         # whether the alarm must be disarmed if this pod exits
SAFETY_RUNS=no                            # whether the safety backup must be suspended if this pod exits

# rollback_inherit_alarm: takes over the alarm of an earlier pod that was killed, so that this pod disarms it if it fails.
rollback_inherit_alarm() {
    if rollback_writes are-stopped; then WRITES_STOPPED=yes SAFETY_RUNS=yes; fi
}

# rollback_prepare: stops client writes and keeps the current keys; fails with WHY.
rollback_prepare() {
    rollback_check_members || return 1
    case $(facts_get safety) in
        store) rollback_check_safety_job && rollback_follow_safety_backup ready ;;
        # Writes must not stop for a command that was killed.
        file) approval_await_command presence "$PLAN_SECONDS" approval_is_attended 15 ;;
    esac || return 1
    log_status 'waiting: stopping client writes'
    WRITES_STOPPED=yes
    if ! rollback_writes stop; then
        WHY="cannot stop client writes: $KUBE_ERROR"
        return 1
    fi
    case $(facts_get safety) in
        store) rollback_take_safety_backup ;;
        file) approval_await_command safety-copy "$SAFETY_SECONDS" rollback_is_saved ;;
        none) rollback_check_empty ;;
    esac || return 1
    rollback_check_users || return 1
    if ! rollback_writes are-stopped; then
        WHY="alarm NOSPACE was disarmed during the safety backup, or $TARGET is down, so that backup may lack writes. Take a new one with $(rollback_repeat_command)"
        return 1
    fi
    # An interrupted `pulumi up` leaves this Job running.
    WHY='the request was withdrawn, or the API server does not answer'
    cluster_state_read && [ "$(cluster_state_get recover-from)" = "$RECOVERY" ]
}

# rollback_is_saved: whether the command has saved the safety copy.
rollback_is_saved() {
    [ -n "$(facts_get saved)" ]
}

# rollback_check_empty: whether the cluster still has no key, and so needs no safety copy; fails with WHY.
rollback_check_empty() {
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

# rollback_check_safety_job: fails if an earlier attempt began the safety backup and writes have continued since. A Job runs once.
rollback_check_safety_job() {
    if ! kube get job "$SAFETY_JOB" -o 'jsonpath={.status.succeeded}{.status.active}' >"$SCRATCH_DIR/there"; then
        WHY="cannot read Job $SAFETY_JOB: $KUBE_ERROR"
        return 1
    fi
    WHY="the safety backup of an earlier attempt lacks the writes since then. Take a new one with $(rollback_repeat_command)"
    [ ! -s "$SCRATCH_DIR/there" ] || rollback_writes are-stopped
}

# rollback_repeat_command: prints the command that repeats the rollback with a new safety backup.
rollback_repeat_command() {
    if [ -n "$COMMANDED" ]; then
        printf 'the same etcd-cluster command'
    elif [ "$(facts_get safety)" = store ]; then
        printf "pulumi up --replace '**:Job::*-safety-backup'"
    else
        printf 'pulumi up'
    fi
}

# rollback_writes stop|resume|are-stopped: runs member/writes.sh in the member's container.
rollback_writes() {
    target_exec /dev/null sh /scripts/member/writes.sh "$1"
}

# rollback_take_safety_backup: waits until the safety backup is verified; fails with WHY.
rollback_take_safety_backup() {
    rollback_follow_safety_backup verified || return 1
    event_emit Warning SafetyBackup "the data before the rollback is kept: $(file_read "$SCRATCH_DIR/safety-backup" | cut -d ";" -f 1)"
}

# rollback_follow_safety_backup ready|verified: runs the suspended Job SAFETY_JOB through gate.sh, up to that stage; fails with WHY.
rollback_follow_safety_backup() {
    SAFETY_RUNS=yes
    if step_run_bounded "$SAFETY_SECONDS" env STATE_DIR="$STATE_DIR" TERMINATION_LOG="$SCRATCH_DIR/safety-backup" ROLLBACK="$1" BACKUP_JOB="$SAFETY_JOB" \
        RESULTS_NAME="$SAFETY_RESULTS" BEFORE_CHANGE=require DESIRED_REPLICAS=0 DESIRED_IMAGE=any sh "$SCRIPTS_DIR/backup/gate.sh"; then
        return 0
    fi
    WHY="the safety backup failed: $(file_read "$SCRATCH_DIR/safety-backup" | cut -c 1-600). If the store cannot take one, restore backup:$(facts_get name) into a new stack, with recoverStore. See docs/disaster-recovery.md, 'Restore from another store'"
    return 1
}

# rollback_claim: records the rollback as begun, which stops the members. A call that timed out may have been applied, so client writes
# stay stopped from here on.
rollback_claim() {
    local try
    WRITES_STOPPED=no SAFETY_RUNS=no
    for try in $(seq 30); do
        if cluster_state_patch "{\"data\":{\"rollback\":\"$RECOVERY\",\"recovery-begun\":\"$RECOVERY\",\"recovery-refused\":null}}"; then return 0; fi
        log "attempt $try to start the rollback failed: $KUBE_ERROR"
        sleep 2
    done
    WHY="cannot write ConfigMap $CLUSTER_STATE_NAME: $KUBE_ERROR. Client writes are still stopped: repeat the rollback, or unset the request"
    return 1
}

# rollback_resume_writes: stops the safety backup and resumes client writes, when this pod exits before rollback_claim.
rollback_resume_writes() {
    if [ "$SAFETY_RUNS" = yes ] && [ -n "${SAFETY_JOB:-}" ]; then
        kube patch job "$SAFETY_JOB" --field-manager=etcd-pods --type=merge -p '{"spec":{"suspend":true}}' >/dev/null || true
    fi
    if [ "$WRITES_STOPPED" = no ] || rollback_writes resume; then return 0; fi
    event_emit Warning WritesStopped "client writes are still stopped ($KUBE_ERROR). Unset the request and run pulumi up, or run etcd-cluster etcdctl -- alarm disarm"
}
