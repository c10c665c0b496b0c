#!/bin/sh
# Copies the backup that fetch.sh downloads to the volume of the member that will restore it. The member treats it like a snapshot
# file supplied by a user (see ../lib/request.sh), and this script deletes it afterwards. It reports progress and failures for
# all containers, and has no credentials for the store.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"
. "$SCRIPTS_DIR/lib/text.sh"
. "$SCRIPTS_DIR/lib/file.sh"
. "$SCRIPTS_DIR/lib/clock.sh"
. "$SCRIPTS_DIR/lib/log.sh"
. "$SCRIPTS_DIR/lib/pod.sh"
. "$SCRIPTS_DIR/lib/kube.sh"
. "$SCRIPTS_DIR/lib/cluster-state.sh"
. "$SCRIPTS_DIR/lib/request.sh"
. "$SCRIPTS_DIR/lib/etcd.sh"
. "$SCRIPTS_DIR/lib/pvc.sh"
. "$SCRIPTS_DIR/lib/kept.sh"
. "$SCRIPTS_DIR/job/json.sh"
. "$SCRIPTS_DIR/job/event.sh"
. "$SCRIPTS_DIR/job/observe.sh"
. "$SCRIPTS_DIR/job/classify.sh"
. "$SCRIPTS_DIR/job/causes-file.sh"
. "$SCRIPTS_DIR/job/dns.sh"
. "$SCRIPTS_DIR/job/pods.sh"
. "$SCRIPTS_DIR/job/reason.sh"
. "$SCRIPTS_DIR/job/cause.sh"
. "$SCRIPTS_DIR/job/terminal.sh"
. "$SCRIPTS_DIR/backup/lib/facts.sh"
. "$SCRIPTS_DIR/backup/lib/results.sh"
. "$SCRIPTS_DIR/backup/lib/step.sh"
. "$SCRIPTS_DIR/backup/lib/target.sh"
. "$SCRIPTS_DIR/backup/lib/rollback.sh"

CONFIRMATION=${CONFIRMATION:-}            # confirmRollback: BACKUP_NAME@CLUSTER_ID
WAIT_SECONDS=${WAIT_SECONDS:-600}         # seconds to wait for the API server, fetch.sh or the member
OUTCOME_SECONDS=${OUTCOME_SECONDS:-300}   # timeout for the recovery; the rollout then keeps waiting
CLIENT_SECONDS=${CLIENT_SECONDS:-1800}    # timeout for fetch.sh and prepare.sh
env_use_state_dir "$STATE_DIR/place"      # the containers have separate PID namespaces, so $$ is not unique

UNTOUCHED='Nothing was changed'
ROLLBACK_BEGUN='The rollback has begun, and the safety backup has the previous data'

# results_record_failure: overrides lib/results.sh, because a failed restore must not raise a backup alert.
results_record_failure() {
    :
}

# main: places the backup and waits until the member has used it.
main() {
    trap on_exit EXIT
    step_begin
    : >"$STATE_DIR/pods"
    # shellcheck disable=SC2034 # read by job/pods.sh and job/cause.sh
    STS_REPLICAS=0 REVISION=''
    await 'the cluster-state ConfigMap' read_cluster_id
    if [ -z "$(facts_get life)" ]; then
        log 'nothing to restore: the request was already completed or refused'
        # An interrupted pod of this Job may have left the file behind.
        delete_file
        return
    fi
    if request_has_expired "$RECOVERY"; then give_up patience 'the request expired before this pod started'; fi
    await_backup
    place
    if [ -n "$(facts_get confirmation)" ]; then roll_back; fi
    event_emit Warning Restoring "restoring backup $(facts_get backup)"
    await_outcome
}

# roll_back: makes the serving members stop for the restore.
roll_back() {
    if ! rollback_prepare; then
        delete_file
        give_up rollback "$WHY"
    fi
    UNTOUCHED='The rollback may have begun, and the safety backup has the previous data'
    rollback_claim || give_up rollback "$WHY"
    UNTOUCHED=$ROLLBACK_BEGUN
}

# on_exit: ends the other containers, which would wait forever, and an unfinished rollback.
on_exit() {
    facts_set ended yes
    rollback_resume_writes
}

# await WHAT FUNCTION: retries FUNCTION until it succeeds. Gives up after WAIT_SECONDS seconds, or on a terminal cause.
await() {
    local since cause
    since=$(clock_now)
    until "$2"; do
        event_report_status
        cause=$(terminal_cause "$MEMBER")
        if [ -n "$cause" ]; then give_up pod "$TARGET: $(causes_file_get text "$cause")"; fi
        if clock_elapsed "$since" "$WAIT_SECONDS"; then give_up patience "timed out after $WAIT_SECONDS s waiting for $1: $(file_read "$STATE_DIR/status")"; fi
        sleep 1
    done
}

# give_up CAUSE TEXT: fails the Job, and with it `pulumi up`. A pod with a container that cannot start never fails by itself.
give_up() {
    event_emit Warning Failed "not restored: ${2%.}. $UNTOUCHED. Fix that or change recoverSnapshot, then run pulumi up again"
    if ! has_all_containers; then
        kube patch job "${JOB_NAME:-}" --type=merge -p '{"spec":{"activeDeadlineSeconds":1}}' >/dev/null || log "cannot stop the Job: $KUBE_ERROR"
    fi
    step_fail "$1" "${2%.}. $UNTOUCHED"
}

# read_cluster_id: sets the facts for fetch.sh, unless the request is settled. `life` is the cluster ID, or `none` if it is
# unknown. `confirmation` is set if a quorum is serving, which makes the restore a rollback.
read_cluster_id() {
    local id
    if ! cluster_state_read; then
        log_status "waiting: $KUBE_ERROR"
        return 1
    fi
    id=$(cluster_state_cluster_id)
    if [ "$(cluster_state_get recovered)" = "$RECOVERY" ] || [ "$(cluster_state_get superseded)" = "$RECOVERY" ]; then return 0; fi
    # shellcheck disable=SC2046 # one word per ordinal
    if [ "$(cluster_state_get rollback)" = "$RECOVERY" ] && [ "$(cluster_state_get recovery-begun)" = "$RECOVERY" ]; then
        UNTOUCHED=$ROLLBACK_BEGUN
        if [ -z "$CONFIRMATION" ]; then give_up rollback 'confirmRollback names the backup to restore, so set it again'; fi
        facts_set selector "${CONFIRMATION%@*}"
    elif [ -n "$(etcd_serving $(pod_ordinals "$MAX_REPLICAS"))" ]; then
        # The restored member serves a moment before it records that.
        if [ "$(cluster_state_get recovery-begun)" = "$RECOVERY" ]; then return 0; fi
        rollback_inherit_alarm
        facts_set confirmation "${CONFIRMATION:-none}"
    elif [ -n "$id" ] && [ "${CONFIRMATION##*@}" = "$id" ]; then
        log_status "waiting: a rollback needs a quorum for its safety backup. To restore without one, unset confirmRollback and run $REPEAT_REQUEST"
        return 1
    elif is_settled; then
        return 0
    fi
    facts_set life "${id:-none}"
}

# is_settled: whether the cluster state just read shows the request as completed or refused.
is_settled() {
    [ "$(cluster_state_get recovered)" = "$RECOVERY" ] || [ "$(cluster_state_get recovery-refused)" = "$RECOVERY" ]
}

# await_backup: waits for fetch.sh and prepare.sh, which have their own timeouts and report their failures, unless they are killed.
await_backup() {
    local since failure doing
    await 'the other containers to start' client_runs
    since=$(clock_now)
    until [ -n "$(facts_get prepared)" ]; do
        failure=$(facts_get failed)
        if [ -n "$failure" ]; then give_up "${failure%%:*}" "${failure#* }"; fi
        doing=$(facts_get doing)
        doing=${doing:-starting the download}
        if clock_elapsed "$since" "$CLIENT_SECONDS"; then
            give_up client "the backup was not ready within $CLIENT_SECONDS s and no error was reported while $doing. A container may have run out of memory; see kubectl describe pod $POD_NAME"
        fi
        log_status "waiting: $doing"
        event_report_status
        sleep 1
    done
}

# has_all_containers: whether fetch.sh and prepare.sh have recorded their start.
has_all_containers() {
    [ -n "$(facts_get begun)" ] && [ -n "$(facts_get begun-prepare)" ]
}

# client_runs: whether fetch.sh and prepare.sh have started. Otherwise reports the kubelet's reason.
client_runs() {
    local text
    if has_all_containers; then return 0; fi
    if observe_is_due; then
        observe_events
        text=$(observe_last_event Pod "$POD_NAME" "$POD_UID" Failed 'Failed to pull image')
        : >"$STATE_DIR/causes"
        if [ -n "$text" ]; then printf -- '- image %s cannot pull backup.image or the etcd image: %s\n' "$(classify_image "$text")" "$text" >"$STATE_DIR/causes"; fi
        log_status "waiting: a container of the restore has not started${text:+: $text}"
    fi
    return 1
}

# member_runs: whether the member's container is running; otherwise reports why not. Deletes an outdated pod, because its etcd may
# be too old for the backup and the rollout runs only after the restore. A serving cluster is left alone.
member_runs() {
    if ! pods_read; then
        log_status "waiting: $KUBE_ERROR"
    elif pods_is_running "$MEMBER"; then
        if [ -n "$(facts_get confirmation)" ] || ! pods_is_outdated "$MEMBER"; then return 0; fi
        log_status "waiting: restarting $TARGET with the new settings"
        if ! pods_is_terminating "$MEMBER"; then delete_member_pod; fi
    else
        cause_refresh
        log_status "waiting: pod $TARGET is not running$(cause_in_parentheses "$MEMBER")"
        if pods_is_outdated "$MEMBER" && ! pods_is_terminating "$MEMBER" && clock_elapsed "$(clock_first_seen "$STATE_DIR/stuck" "$(pods_get uid "$MEMBER")")" "$UNREADY_SECONDS"; then
            delete_member_pod
        fi
    fi
    return 1
}

# delete_member_pod: makes the StatefulSet recreate the pod with the newest revision.
delete_member_pod() {
    kube delete pod "$TARGET" --wait=false >/dev/null || log "cannot delete the outdated pod $TARGET: $KUBE_ERROR"
}

# volume_is_expanded: whether the member's volume is as large as storageSize, or had three minutes to expand: some drivers expand
# only unused volumes, and the backup may fit anyway. A new PVC has the size of the claim template, and the rollout that would
# expand it runs after the restore.
volume_is_expanded() {
    # The pod is running, so the recorded causes are stale.
    rm -f "$STATE_DIR/causes"
    if pvc_expand "$MEMBER" || clock_elapsed "$(clock_first_seen "$STATE_DIR/growing")" 180; then return 0; fi
    log_status "waiting: $EXPANSION_STATUS"
    return 1
}

# place: copies the file and renames it only once it is complete, so that the member never sees a partial file. A stream through
# the API server can end early without an error.
place() {
    local try
    for try in 1 2 3; do
        # Checked on every attempt, because a crashing member's container is restarted a few times.
        await "$TARGET to run" member_runs
        await "the volume of $TARGET to expand" volume_is_expanded
        log_status "waiting: copying the backup to the volume of $TARGET"
        event_report_status
        if mark_high_revisions && send && has_arrived && target_exec /dev/null mv "$FILE.part" "$FILE"; then return 0; fi
        log "copy attempt $try of 3 failed: $KUBE_ERROR"
        target_exec /dev/null rm -f "$FILE.part" || true
    done
    case $KUBE_ERROR in
        *'No space left'*) KUBE_ERROR="$KUBE_ERROR. $NO_SPACE_HINT" ;;
    esac
    give_up place "cannot copy the backup to the volume of $TARGET: $KUBE_ERROR"
}

# mark_high_revisions: tells restore_revision_bump if a backup of this name has a revision of 10^14 or more.
mark_high_revisions() {
    [ -z "$(facts_get high-revisions)" ] || target_exec /dev/null touch "$FILE.high"
}

# send: streams the backup into the member's container. containerd 1.6 cuts the input of a process that closes its output, as
# busybox's `dd of=` does, and still reports success. The shell around dd keeps the output open; the final `exit` stops it from
# becoming dd.
send() {
    # shellcheck disable=SC2016 # the member's shell expands it
    target_exec "$SNAPSHOT" sh -c 'dd of="$1" bs=1M conv=fsync; exit' sh "$FILE.part"
}

# has_arrived: whether the file on the member's volume is complete. The member checks the hash at the end of the file before it
# changes anything, so the size is enough, except for a rollback, which stops the members before that check.
has_arrived() {
    if [ -n "$(facts_get confirmation)" ]; then has_same_hash; else has_same_size; fi
}

# has_same_size: whether the copy is as large as SNAPSHOT; fails with KUBE_ERROR.
has_same_size() {
    target_exec /dev/null stat -c %s "$FILE.part" >"$SCRATCH_DIR/there" || return 1
    if [ "$(cat "$SCRATCH_DIR/there")" = "$(stat -c %s "$SNAPSHOT")" ]; then return 0; fi
    KUBE_ERROR='the copy has the wrong size'
    return 1
}

# has_same_hash: whether the copy has the SHA-256 of SNAPSHOT, which is known unless prepare.sh has replaced the file; fails with
# KUBE_ERROR.
has_same_hash() {
    local known
    known=$(facts_get sha256)
    target_exec /dev/null sha256sum "$FILE.part" >"$SCRATCH_DIR/there" || return 1
    if [ "$(cut -c 1-64 "$SCRATCH_DIR/there")" = "${known:-$(sha256sum "$SNAPSHOT" | cut -c 1-64)}" ]; then return 0; fi
    KUBE_ERROR='the copy has the wrong checksum'
    return 1
}

# await_outcome: waits until the recovery is completed, refused or blocked, then deletes the file. After a blocked recovery, the
# next `pulumi up` copies a file again. If nothing happens in time, the rollout reports why.
await_outcome() {
    local since obstacle
    since=$(clock_now)
    until cluster_state_read && is_settled; do
        if is_blocked; then
            delete_file
            obstacle=$(cluster_state_get recovery-hold)
            give_up held "the recovery is blocked on $TARGET: ${obstacle#*: }"
        fi
        if clock_elapsed "$since" "$OUTCOME_SECONDS"; then
            log "the recovery has not finished; $FILE stays on the volume of $TARGET"
            return
        fi
        log_status "waiting: $TARGET is restoring backup $(facts_get backup)"
        event_report_status
        sleep 1
    done
    delete_file
    log_status "the recovery from backup $(facts_get backup) was completed or refused"
    file_read "$STATE_DIR/status" >"$TERMINATION_LOG" || true
}

# delete_file: deletes the complete or partial file from the member's volume.
delete_file() {
    target_exec /dev/null rm -f "$FILE" "$FILE.part" "$FILE.high" || log "$FILE stays on the volume of $TARGET: $KUBE_ERROR"
}

# is_blocked: whether the member has reported an obstacle for long enough that it must concern this file, not its earlier absence.
is_blocked() {
    case $(cluster_state_get recovery-hold) in
        "$RECOVERY: "*) clock_elapsed "$(clock_first_seen "$STATE_DIR/blocked-since")" "$UNREADY_SECONDS" ;;
        *)
            rm -f "$STATE_DIR/blocked-since"
            return 1
            ;;
    esac
}

main "$@"
