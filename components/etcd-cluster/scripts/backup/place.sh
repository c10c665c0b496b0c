#!/bin/sh
# Copies the data directory from prepare.sh to the volume of the member that the request names (see ../lib/request.sh), and deletes
# it if the member does not use it. It reports progress and failures for all containers, and has no credentials for the store.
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
. "$SCRIPTS_DIR/lib/membership.sh"
. "$SCRIPTS_DIR/lib/pvc.sh"
. "$SCRIPTS_DIR/lib/snapshot.sh"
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
. "$SCRIPTS_DIR/job/disruption.sh"
. "$SCRIPTS_DIR/backup/lib/facts.sh"
. "$SCRIPTS_DIR/backup/lib/results.sh"
. "$SCRIPTS_DIR/backup/lib/step.sh"
. "$SCRIPTS_DIR/backup/lib/target.sh"
. "$SCRIPTS_DIR/backup/lib/rollback.sh"

CONFIRMATION=${CONFIRMATION:-}            # confirmRollback: BACKUP_NAME@CLUSTER_ID
WAIT_SECONDS=${WAIT_SECONDS:-600}         # seconds to wait for the API server, fetch.sh or the member
OUTCOME_SECONDS=${OUTCOME_SECONDS:-300}   # timeout for the recovery; the rollout then keeps waiting
CLIENT_SECONDS=${CLIENT_SECONDS:-1800}    # timeout for fetch.sh and prepare.sh
FAILURE_RECORDER=true                     # a failed restore must not raise a backup alert
env_use_state_dir "$STATE_DIR/place"      # the containers have separate PID namespaces, so $$ is not unique

UNTOUCHED='Nothing was changed'
ROLLBACK_BEGUN='The rollback has begun, and the safety backup has the previous data'

# main: places the backup and waits until the member has used it.
main() {
    trap on_exit EXIT
    step_begin
    : >"$STATE_DIR/pods"
    # shellcheck disable=SC2034 # read by job/pods.sh and job/cause.sh
    STS_REPLICAS=0 REVISION=''
    facts_set request "$RECOVERY"
    await 'the cluster-state ConfigMap' read_cluster_id
    if [ -z "$(facts_get life)" ]; then
        log 'nothing to restore: the request was already completed or refused'
        # An interrupted pod of this Job may have left the file behind.
        target_discard
        return
    fi
    check_expiry
    if [ -n "$(facts_get confirmation)" ] && ! rollback_check_members; then give_up rollback "$WHY"; fi
    await_backup
    place
    if [ -n "$(facts_get confirmation)" ]; then roll_back; fi
    event_emit Warning Restoring "restoring backup $(facts_get backup)"
    await_outcome
}

# check_expiry: gives up if the request expired before any pod of this Job started. A later pod is bound by the Job's deadline.
check_expiry() {
    if request_has_expired "$RECOVERY"; then
        await 'its Job' read_start
        if [ ! -s "$SCRATCH_DIR/answer" ]; then give_up patience 'the request expired before this pod started'; fi
    elif [ -n "$(cluster_state_get expires)" ]; then
        kube patch job "$JOB_NAME" --type=merge -p '{"metadata":{"annotations":{"etcd-cluster/started":"yes"}}}' >/dev/null || log "cannot record the start: $KUBE_ERROR"
    fi
}

# read_start: writes the Job's annotation etcd-cluster/started to the scratch file `answer`.
read_start() {
    kube get job "$JOB_NAME" -o 'jsonpath={.metadata.annotations.etcd-cluster/started}' >"$SCRATCH_DIR/answer"
}

# roll_back: makes the serving members stop for the restore.
roll_back() {
    if ! rollback_prepare; then
        target_discard
        give_up rollback "$WHY"
    fi
    UNTOUCHED='The rollback may have begun, and the safety backup has the previous data'
    rollback_claim || give_up rollback "$WHY"
    UNTOUCHED=$ROLLBACK_BEGUN
}

# on_exit: ends the other containers, which would wait forever, and resumes client writes after an unfinished rollback.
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
        # The restored member serves a moment before it records the recovery as completed.
        if [ "$(cluster_state_get recovery-begun)" = "$RECOVERY" ]; then return 0; fi
        rollback_inherit_alarm
        if target_describe; then facts_set room "$ROOM_KB"; fi
        facts_set confirmation "${CONFIRMATION:-none}"
    elif [ -n "$id" ] && [ "${CONFIRMATION##*@}" = "$id" ]; then
        log_status "waiting: a rollback needs a quorum for its safety backup. To restore without one, unset confirmRollback and run $REPEAT_REQUEST"
        return 1
    elif is_settled; then
        return 0
    fi
    if request_had_high_revisions; then facts_set high-revisions yes; fi
    if [ -n "$(cluster_state_get previous-cluster-ids)" ]; then facts_set previous-cluster-ids "$(cluster_state_get previous-cluster-ids)"; fi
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
        sleep 0.5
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
    if ! disruption_guard_data "$MEMBER" give_up pod || ! kube delete pod "$TARGET" --wait=false >/dev/null; then
        log "cannot delete the outdated pod $TARGET: $KUBE_ERROR"
    fi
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

# place: copies the data directory to the member's volume, in up to three attempts.
place() {
    local try why
    # The API server translates WebSockets to SPDY, which doubles the time. A proxy may pass only WebSockets, so a retry uses them.
    export KUBECTL_REMOTE_COMMAND_WEBSOCKETS=false
    for try in 1 2 3; do
        # Every attempt waits for the pod, because a crashing member's container is restarted a few times.
        await "$TARGET to run" member_runs
        await "the volume of $TARGET to expand" volume_is_expanded
        # An evicted pod of this Job may have delivered the backup already.
        if cluster_state_read && [ "$(cluster_state_get recovered)" = "$RECOVERY" ]; then return 0; fi
        log_status "waiting: copying the backup to the volume of $TARGET"
        event_report_status
        if check_target && target_send; then return 0; fi
        log "copy attempt $try of 3 failed: $KUBE_ERROR"
        unset KUBECTL_REMOTE_COMMAND_WEBSOCKETS
    done
    why=$KUBE_ERROR
    if text_contains 'No space left' "$why"; then why="$why. $NO_SPACE_HINT"; fi
    target_discard
    give_up place "cannot copy the backup to the volume of $TARGET: $why"
}

# check_target: gives up unless the member can hold and run the directory. Fails with KUBE_ERROR if it does not answer.
check_target() {
    local missing
    target_describe || return 1
    if [ "$TARGET_MINOR" != "$(facts_get minor)" ]; then
        give_up place "$TARGET runs etcd $TARGET_MINOR, and this Job etcd $(facts_get minor). An update has not finished. Run pulumi up, and then restore again. If you have set recoverFrom and recoverSnapshot, unset them first"
    fi
    missing=$(($(target_needed_kb) - ROOM_KB))
    if [ "$missing" -gt 0 ]; then give_up place "the volume of $TARGET lacks $((missing / 1024 + 1)) MB for the backup. $NO_SPACE_HINT"; fi
}

# await_outcome: waits until the recovery is completed, refused or blocked, then deletes what is left. After a blocked recovery,
# the next `pulumi up` copies the backup again. If nothing happens in time, the rollout reports why.
await_outcome() {
    local since obstacle
    since=$(clock_now)
    until cluster_state_read && is_settled; do
        if is_blocked; then
            target_discard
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
    target_discard
    echo "the recovery from backup $(facts_get backup) was completed or refused" >"$TERMINATION_LOG" || true
}

# is_blocked: whether the member has reported an obstacle for UNREADY_SECONDS. A more recent obstacle may only mean that the backup had
# not arrived yet.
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
