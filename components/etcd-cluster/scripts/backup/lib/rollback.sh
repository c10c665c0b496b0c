#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# Rolls a serving cluster back, once the backup is tested and on the member's volume:
#
#   1  stop client writes with alarm NOSPACE
#   2  take a safety backup
#   3  claim the request in the cluster-state ConfigMap, over the members' veto; they then stop, and the target restores
#
# Until step 3, a failure lets the writes continue and leaves the data as it was.
#
# Sets: WHY WRITES_STOPPED

WRITES_STOPPED=no                         # whether the alarm must be disarmed if this pod exits

# rollback_inherit_alarm: takes over the alarm of an earlier pod that was killed, so that this pod disarms it if it fails.
rollback_inherit_alarm() {
    if rollback_writes are-stopped; then WRITES_STOPPED=yes; fi
}

# rollback_prepare: stops client writes and takes the safety backup; fails with WHY.
rollback_prepare() {
    rollback_check_members && rollback_check_safety_job || return 1
    log_status 'waiting: stopping client writes'
    WRITES_STOPPED=yes
    if ! rollback_writes stop; then
        WHY="cannot stop client writes: $KUBE_ERROR"
        return 1
    fi
    rollback_take_safety_backup || return 1
    if ! rollback_writes are-stopped; then
        WHY="alarm NOSPACE was disarmed during the safety backup, or $TARGET is down, so that backup may lack writes. Take a new one with $(rollback_repeat_command)"
        return 1
    fi
    # An interrupted `pulumi up` leaves this Job running.
    WHY='the request was withdrawn, or the API server does not answer'
    cluster_state_read && [ "$(cluster_state_get recover-from)" = "$RECOVERY" ]
}

# rollback_check_members: whether all pods run the newest revision. The scripts of another one may ignore rollback_claim.
rollback_check_members() {
    WHY='some members have not been restarted for an earlier change. Finish it with pulumi up, and then roll back. If you have set recoverFrom and recoverSnapshot, unset them first'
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
    case ${JOB_NAME:-} in
        *-restore-now) printf 'the same etcd-cluster command' ;;
        *) printf "pulumi up --replace '**:Job::*-safety-backup'" ;;
    esac
}

# rollback_writes stop|resume|are-stopped: runs member/writes.sh in the member's container.
rollback_writes() {
    target_exec /dev/null sh /scripts/member/writes.sh "$1"
}

# rollback_take_safety_backup: runs the suspended Job SAFETY_JOB through gate.sh; fails with WHY.
rollback_take_safety_backup() {
    if step_run_bounded 3700 env STATE_DIR="$STATE_DIR" TERMINATION_LOG="$SCRATCH_DIR/safety-backup" ROLLBACK=yes BACKUP_JOB="$SAFETY_JOB" \
        RESULTS_NAME="$SAFETY_RESULTS" BEFORE_CHANGE=require DESIRED_REPLICAS=0 DESIRED_IMAGE=any sh "$SCRIPTS_DIR/backup/gate.sh"; then
        event_emit Warning SafetyBackup "the data before the rollback is kept: $(file_read "$SCRATCH_DIR/safety-backup" | cut -d ";" -f 1)"
        return 0
    fi
    WHY="the safety backup failed: $(file_read "$SCRATCH_DIR/safety-backup" | cut -c 1-600). If the store cannot take one, restore into a new stack with backup.check off and recoverSnapshot $(rollback_source). See docs/disaster-recovery.md, 'Restore into a new stack'"
    return 1
}

# rollback_source: prints the value of recoverSnapshot that selects the confirmed backup.
rollback_source() {
    case $(facts_get backup) in
        archive:*) printf 'archive:%s' "${CONFIRMATION%@*}" ;;
        *) printf 'backup:%s' "${CONFIRMATION%@*}" ;;
    esac
}

# rollback_claim: records the rollback as begun, which stops the members. A call that timed out may have been applied, so client writes
# stay stopped from here on.
rollback_claim() {
    local try
    WRITES_STOPPED=no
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
    if [ "$WRITES_STOPPED" = no ]; then return 0; fi
    kube patch job "${SAFETY_JOB:-}" --field-manager=etcd-pods --type=merge -p '{"spec":{"suspend":true}}' >/dev/null || true
    if rollback_writes resume; then return 0; fi
    event_emit Warning WritesStopped "client writes are still stopped ($KUBE_ERROR). Unset the request and run pulumi up, or run etcd-cluster etcdctl -- alarm disarm"
}
