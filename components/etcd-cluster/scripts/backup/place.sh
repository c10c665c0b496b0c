#!/bin/sh
# Leads a restore, whatever its source and whether Pulumi or the command started it:
#
#   1  the source becomes a snapshot file: from the store by the archiver's program, or else by lib/upload.sh
#   2  prepare.sh turns it into a tested data directory, with the right logins
#   3  the plan is approved; see lib/approval.sh
#   4  the directory is copied to the volume of the member that the request names; see ../lib/request.sh
#   5  a serving cluster is stopped; see lib/rollback.sh
#   6  the member starts with the directory, and prepare.sh checks the logins
#   7  the data that a rollback has replaced becomes a backup; see lib/safety.sh
#
# It reports progress and failures for all containers, and has no credentials for the store.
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
. "$SCRIPTS_DIR/job/logins.sh"
. "$SCRIPTS_DIR/backup/lib/facts.sh"
. "$SCRIPTS_DIR/backup/lib/step.sh"
. "$SCRIPTS_DIR/backup/lib/target.sh"
. "$SCRIPTS_DIR/backup/lib/fit.sh"
. "$SCRIPTS_DIR/backup/lib/approval.sh"
. "$SCRIPTS_DIR/backup/lib/upload.sh"
. "$SCRIPTS_DIR/backup/lib/rollback.sh"
. "$SCRIPTS_DIR/backup/lib/origin.sh"
. "$SCRIPTS_DIR/backup/lib/safety.sh"

: "${SOURCE:?}"                           # backup:SELECTOR, archive:SELECTOR, file:NAME on the member's volume, or upload:BYTES
: "${QUOTA_BYTES:?}"
WAIT_SECONDS=${WAIT_SECONDS:-600}         # seconds to wait for the API server, the other containers or the member
OUTCOME_SECONDS=${OUTCOME_SECONDS:-600}   # timeout for the member to start with the data
CLIENT_SECONDS=${CLIENT_SECONDS:-1800}    # timeout for one step of the source or of prepare.sh
env_use_state_dir "$STATE_DIR/place"      # the containers have separate PID namespaces, so $$ is not unique

DISCARD_ON_FAILURE=no                     # whether the member has a data directory that nothing will use if this pod exits
FAILED='not restored'
RETRY='Fix that or change recoverSnapshot, then run pulumi up again'
UNTOUCHED='Nothing was changed'
ROLLBACK_BEGUN='The rollback has begun. The members that have not restored still have the previous data, and etcd-cluster recover returns to it'

# main: carries out the request, or finishes what an earlier pod has begun.
main() {
    trap on_exit EXIT
    step_begin
    facts_start_heartbeat
    : >"$STATE_DIR/pods"
    # shellcheck disable=SC2034 # read by job/pods.sh and job/cause.sh
    STS_REPLICAS=0 REVISION=''
    facts_set request "$RECOVERY"
    # A file needs the archiver's program only for a safety backup.
    case $SOURCE in
        file:* | upload:*) if [ -z "$SAFETY_RESULTS" ]; then facts_set begun yes; fi ;;
    esac
    await 'the cluster-state ConfigMap' read_cluster
    if [ -n "$(facts_get life)" ]; then
        deliver
    elif is_settled && [ -z "$COMMANDED" ]; then
        log 'nothing to restore: the request was already completed or refused'
        # An interrupted pod of this Job may have left its directory behind.
        target_discard
        take_safety_backup
        return
    fi
    await_outcome
    if ! is_completed; then return 0; fi
    upload_delete "$SOURCE"
    check_logins
    take_safety_backup
}

# deliver: steps 1 to 5 of the header.
deliver() {
    await 'the other containers to start' client_runs
    if [ -n "$(facts_get serving)" ]; then
        check_updates
        check_earlier_rollback
    fi
    measure_room
    get_file
    await_containers prepared 'reading the source'
    check_room "$(target_needed_kb)"
    approval_await || give_up unconfirmed "$WHY"
    log 'the plan is approved (log-code: approved)'
    place
    if [ -n "$(facts_get serving)" ]; then roll_back; fi
    event_emit Warning Restoring "restoring $(facts_get backup)"
}

# check_updates: gives up if an update of the serving cluster has not finished. The scripts of another revision may ignore
# rollback_claim, and the command's Job would create other users than the applications have.
check_updates() {
    rollback_check_members || give_up rollback "$WHY"
    if [ -n "$COMMANDED" ] && [ "$(cluster_state_get logins)" != "$LOGINS" ]; then
        give_up rollback 'a change to clients has not finished. Finish it with pulumi up, and then restore again'
    fi
}

# check_earlier_rollback: gives up while the cluster state has the record of another safety copy, which this rollback would replace.
check_earlier_rollback() {
    if [ -n "$(request_unsaved_ordinal)" ] && [ "$(cluster_state_get rollback)" != "$RECOVERY" ]; then
        give_up rollback "the data from before an earlier rollback is still only on the volume of $SET_NAME-$(request_unsaved_ordinal). First save it with $SAVE_SAFETY_COPY"
    fi
}

# measure_room: sets ROOM_KB, or leaves it empty if the member does not answer yet or its volume is still to expand.
measure_room() {
    if ! kube_read_statefulset || ! pvc_read_sizes "$MEMBER" || ! target_describe; then
        ROOM_KB=''
    elif [ -n "${STS_SIZE:-}" ] && [ -n "$(pvc_smaller_than capacity "$STS_SIZE" <"$SCRATCH_DIR/sizes.$$")" ]; then
        ROOM_KB=''
    fi
}

# check_room KB: gives up if the member's volume is known to lack that space.
check_room() {
    local missing
    missing=$(($1 - ${ROOM_KB:-$1}))
    if [ "$missing" -le 0 ]; then return 0; fi
    give_up place "the volume of $TARGET lacks $((missing / 1024 + 1)) MB for this data. Set storageSize to $(target_fitting_size "$missing"), or choose a member with an empty volume. See docs/disaster-recovery.md, 'The data does not fit'"
}

# check_size: gives up, before the transfer, on a source that cannot fit. prepare.sh applies the exact quota, after a compaction.
check_size() {
    local size
    size=$(facts_get size)
    if ! text_is_number "$size"; then return 0; fi
    if [ "$size" -gt $((2 * QUOTA_BYTES)) ]; then
        give_up size "the source has $((size / MEBIBYTE))Mi, more than twice the quota of $((QUOTA_BYTES / MEBIBYTE))Mi. $(fit_advice "$size")"
    fi
    check_room $((size / 1024))
}

# get_file: brings a file into the work directory. Another container fetches a source in the store.
get_file() {
    case $SOURCE in
        upload:*) facts_set size "${SOURCE#*:}" ;;
        file:*)
            await "$TARGET to run" member_runs
            upload_measure "${SOURCE#*:}" || give_up file "$WHY"
            ;;
        *) return 0 ;;
    esac
    check_size
    upload_receive "$SOURCE" || give_up file "$WHY"
}

# roll_back: makes the serving members stop for the restore.
roll_back() {
    DISCARD_ON_FAILURE=yes
    if [ "$(facts_get safety)" = store ]; then
        safety_request_checks
        await_containers safety-checked 'preparing the safety backup'
    fi
    rollback_stop_writes || give_up rollback "$WHY"
    DISCARD_ON_FAILURE=no
    UNTOUCHED='The rollback may have begun'
    rollback_claim "$(safety_record)" || give_up rollback "$WHY"
    UNTOUCHED=$ROLLBACK_BEGUN
}

# on_exit: ends the other containers, which would wait forever, and resumes client writes after an unfinished rollback.
on_exit() {
    facts_set ended yes
    rollback_resume_writes
    if [ "$DISCARD_ON_FAILURE" = yes ]; then target_discard; fi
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
    local retry=". $RETRY"
    if [ -n "$COMMANDED" ]; then retry=''; fi
    event_emit Warning Failed "$FAILED: ${2%.}. $UNTOUCHED$retry"
    if ! has_all_containers; then
        kube patch job "${JOB_NAME:-}" --type=merge -p '{"spec":{"activeDeadlineSeconds":1}}' >/dev/null || log "cannot stop the Job: $KUBE_ERROR"
    fi
    step_fail "$1" "${2%.}. $UNTOUCHED"
}

# read_cluster: sets the facts for the other containers, unless there is nothing to prepare. `life` is the cluster ID, or `none` if it
# is unknown. `serving` is set if a quorum serves, which makes the restore a rollback.
read_cluster() {
    local id serving
    if ! cluster_state_read || ! approval_read_confirmation; then
        log_status "waiting: $KUBE_ERROR"
        return 1
    fi
    id=$(cluster_state_cluster_id)
    if is_completed || [ "$(cluster_state_get superseded)" = "$RECOVERY" ]; then return 0; fi
    # The member has the directory already, and the users that it must keep can no longer be read.
    if [ "$(cluster_state_get rollback)" = "$RECOVERY" ] && has_begun; then
        UNTOUCHED=$ROLLBACK_BEGUN
        return 0
    fi
    # shellcheck disable=SC2046 # one word per ordinal
    serving=$(etcd_serving $(pod_ordinals "$MAX_REPLICAS") | head -n 1)
    if [ -n "$serving" ]; then
        # The restored member serves a moment before it records the recovery as completed.
        if has_begun; then return 0; fi
        if [ "$(cluster_state_get recover-from)" = "$RECOVERY" ]; then rollback_inherit_alarm; fi
        facts_set serving "$(pod_client_url "$serving")"
    elif [ -n "$id" ] && [ "${CONFIRMATION##*@}" = "$id" ]; then
        log_status "waiting: a rollback needs a quorum for its safety backup. To restore without one, unset confirmRollback and run $REPEAT_REQUEST"
        return 1
    elif is_settled; then
        return 0
    fi
    approval_pin_source "$SOURCE" "${id:-none}"
    if request_had_high_revisions; then facts_set high-revisions yes; fi
    if [ -n "$(cluster_state_get previous-cluster-ids)" ]; then facts_set previous-cluster-ids "$(cluster_state_get previous-cluster-ids)"; fi
    facts_set life "${id:-none}"
}

# has_begun, is_completed: whether the cluster state just read shows the request at that stage.
has_begun() {
    [ "$(cluster_state_get recovery-begun)" = "$RECOVERY" ]
}
is_completed() {
    [ "$(cluster_state_get recovered)" = "$RECOVERY" ]
}

# is_settled: whether the cluster state just read shows the request as completed, refused or superseded.
is_settled() {
    is_completed || [ "$(cluster_state_get recovery-refused)" = "$RECOVERY" ] || [ "$(cluster_state_get superseded)" = "$RECOVERY" ]
}

# await_containers FACT TEXT: waits for the other containers, which have their own timeouts and report their failures, unless they are
# killed. TEXT is the status until they report one. A long replay changes its status as it goes.
await_containers() {
    local since failure doing previous=''
    until [ -n "$(facts_get "$1")" ]; do
        failure=$(facts_get failed)
        if [ -n "$failure" ]; then give_up "${failure%%:*}" "${failure#* }"; fi
        if [ "$1" = prepared ]; then check_size; fi
        doing=$(facts_get doing)
        doing=${doing:-$2}
        if [ "$doing" != "$previous" ]; then since=$(clock_now) previous=$doing; fi
        if clock_elapsed "$since" "$CLIENT_SECONDS"; then
            give_up client "no result came within $CLIENT_SECONDS s and no error was reported while $doing. A container may have run out of memory; see kubectl describe pod $POD_NAME"
        fi
        log_status "waiting: $doing"
        event_report_status
        sleep 0.5
    done
}

# has_all_containers: whether the source and prepare.sh have recorded their start.
has_all_containers() {
    [ -n "$(facts_get begun)" ] && [ -n "$(facts_get begun-prepare)" ]
}

# client_runs: whether the source and prepare.sh have started. Otherwise reports the kubelet's reason.
client_runs() {
    local text
    if has_all_containers; then return 0; fi
    if observe_is_due; then
        observe_events
        text=$(observe_last_event Pod "$POD_NAME" "$POD_UID" Failed 'Failed to pull image')
        : >"$STATE_DIR/causes"
        if [ -n "$text" ]; then printf -- '- image %s cannot pull backup.nodeImage, backup.image or the etcd image: %s\n' "$(classify_image "$text")" "$text" >"$STATE_DIR/causes"; fi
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
        if [ -n "$(facts_get serving)" ] || ! pods_is_outdated "$MEMBER"; then return 0; fi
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
    # kubectl 1.38 ignores the variable, and always begins with WebSockets.
    export KUBECTL_REMOTE_COMMAND_WEBSOCKETS=false
    for try in 1 2 3; do
        # Every attempt waits for the pod, because a crashing member's container is restarted a few times.
        await "$TARGET to run" member_runs
        await "the volume of $TARGET to expand" volume_is_expanded
        # An evicted pod of this Job may have delivered the backup already.
        if cluster_state_read && is_completed; then return 0; fi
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
    target_describe || return 1
    if [ "$TARGET_MINOR" != "$(facts_get minor)" ]; then
        give_up place "$TARGET runs etcd $TARGET_MINOR, and this Job etcd $(facts_get minor). An update has not finished. Run pulumi up, and then restore again. If you have set recoverSnapshot, unset it first"
    fi
    check_room "$(target_needed_kb)"
}

# await_outcome: waits until the request is settled, then deletes what is left. If the member does not begin, the next attempt copies
# the directory again.
await_outcome() {
    local since obstacle
    since=$(clock_now)
    until cluster_state_read && is_settled; do
        if is_blocked; then
            obstacle=$(cluster_state_get recovery-hold)
            abandon "the recovery is blocked on $TARGET: ${obstacle#*: }"
        fi
        if clock_elapsed "$since" "$OUTCOME_SECONDS"; then
            abandon "$TARGET has not started with the data within $OUTCOME_SECONDS s. etcd-cluster doctor shows what it waits for"
        fi
        log_status "waiting: $TARGET is starting with the restored data"
        event_report_status
        sleep 1
    done
    target_discard
    echo "the request $RECOVERY was completed or refused" >"$TERMINATION_LOG" || true
}

# abandon TEXT: gives up on the member. A restore that has begun keeps its directory, because no later pod could prepare it again.
abandon() {
    if ! has_begun; then
        target_discard
    elif [ "$UNTOUCHED" != "$ROLLBACK_BEGUN" ]; then
        UNTOUCHED='The restore has begun, and continues once that is fixed'
    fi
    give_up held "$1"
}

# check_logins: lets prepare.sh log in to the restored cluster, and records that etcd has this stack's users.
check_logins() {
    UNTOUCHED='The data is restored'
    facts_set doing 'checking the logins'
    facts_set restored "$(pod_client_url "$MEMBER")"
    await_containers checked 'checking the logins'
    # No member has created this root. Without the record, they would refuse it after auth was turned off and on again.
    if [ "$AUTH" != off ]; then cluster_state_ensure root made || log "cannot record root in ConfigMap $CLUSTER_STATE_NAME: $KUBE_ERROR"; fi
    logins_record || log "cannot record the users in ConfigMap $CLUSTER_STATE_NAME: $KUBE_ERROR"
    echo 'the data is restored, and the logins work' >"$TERMINATION_LOG" || true
}

# take_safety_backup: turns the safety copy of a completed rollback into a backup, and only then deletes it from the member's volume.
take_safety_backup() {
    if ! is_completed || ! safety_is_for_store || [ "$(cluster_state_get safety-saved)" = "$SAFETY_NONCE lost" ]; then return 0; fi
    if ! safety_is_saved; then
        FAILED='no safety backup' RETRY="Run pulumi up again to finish the update. If that fails too, first run 'pulumi config rm-all recoverFrom recoverSnapshot confirmRollback && pulumi up', and then etcd-cluster doctor"
        log 'the restored cluster serves; its previous data is backed up next'
        if safety_is_lost; then
            UNTOUCHED='The data is restored'
            safety_set_saved lost || true
            give_up safety "the previous data is lost, because $TARGET got a new volume before that data was uploaded. The store still has the earlier backups"
        fi
        UNTOUCHED="The data is restored, and the previous data stays on the volume of $TARGET. If the store cannot take it, save it with $SAVE_SAFETY_COPY"
        facts_set doing 'taking the safety backup'
        safety_request_backup || give_up safety "$WHY"
        await_containers safety-backup 'taking the safety backup'
        await 'the cluster-state ConfigMap' record_safety_backup
        log 'the safety backup is stored and verified'
        event_emit Warning SafetyBackup "the data before the rollback is kept: backup:$(facts_get safety-backup)"
    fi
    safety_on_target delete || log "the previous data also stays on the volume of $TARGET: $KUBE_ERROR"
}

# record_safety_backup: one attempt to record the verified backup's name.
record_safety_backup() {
    if safety_set_saved "backup:$(facts_get safety-backup)"; then return 0; fi
    log_status "waiting: $KUBE_ERROR"
    return 1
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
