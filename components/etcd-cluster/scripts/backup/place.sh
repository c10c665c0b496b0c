#!/bin/sh
# Copies the backup that fetch.sh downloads to the volume of the member that will restore it. The member treats it like a snapshot
# file supplied by a user (see ../lib/request.sh), and this script deletes it afterwards. It reports progress and failures for
# both containers, and has no credentials for the store.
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
. "$SCRIPTS_DIR/job/event.sh"
. "$SCRIPTS_DIR/job/observe.sh"
. "$SCRIPTS_DIR/job/classify.sh"
. "$SCRIPTS_DIR/job/dns.sh"
. "$SCRIPTS_DIR/job/pods.sh"
. "$SCRIPTS_DIR/job/cause.sh"
. "$SCRIPTS_DIR/job/terminal.sh"
. "$SCRIPTS_DIR/backup/lib/facts.sh"
. "$SCRIPTS_DIR/backup/lib/results.sh"
. "$SCRIPTS_DIR/backup/lib/step.sh"

: "${RECOVERY:?}"                         # the recovery request: ORDINAL NONCE FILE
PATIENCE=${PATIENCE:-600}                 # seconds to wait for the API server, fetch.sh or the member
OUTCOME_SECONDS=${OUTCOME_SECONDS:-300}   # timeout for the recovery; the rollout then keeps waiting
CLIENT_SECONDS=${CLIENT_SECONDS:-1800}    # timeout for fetch.sh: two listings, the manifest and the snapshot
STATE_DIR=$STATE_DIR/place                # the containers have separate PID namespaces, so $$ is not unique
MEMBER=${RECOVERY%% *}
TARGET=$SET_NAME-$MEMBER
FILE=$DATA_ROOT/${RECOVERY##* }

UNTOUCHED='Nothing was changed'

# results_record_failure: overrides lib/results.sh, because a failed restore must not raise a backup alert.
results_record_failure() {
    :
}

# main: places the backup and waits until the member has used it.
main() {
    # fetch.sh would otherwise wait forever.
    trap 'if [ -z "$(facts_get life)" ]; then facts_set life needless; fi' EXIT
    step_begin
    : >"$STATE_DIR/pods"
    # shellcheck disable=SC2034 # read by job/pods.sh and job/cause.sh
    STS_REPLICAS=0 REVISION=''
    await 'the cluster-state ConfigMap' read_cluster_id
    if [ "$(facts_get life)" = needless ]; then
        # An interrupted pod of this Job may have left the file behind.
        delete_file
        return
    fi
    await_backup
    place
    event_emit Warning Restoring "restoring backup $(facts_get backup). If the root password in the backup differs from this stack's, set previousRootPassword to it. See docs/troubleshooting.md, 'Wrong root password'."
    await_outcome
}

# await WHAT FUNCTION: retries FUNCTION until it succeeds. Gives up after PATIENCE seconds, or on a terminal cause.
await() {
    local since cause
    since=$(clock_now)
    until "$2"; do
        event_report_status
        cause=$(terminal_cause "$MEMBER")
        if [ -n "$cause" ]; then give_up pod "$TARGET: $(printf '%s' "$cause" | cut -d ' ' -f 4-)"; fi
        if clock_elapsed "$since" "$PATIENCE"; then give_up patience "timed out after $PATIENCE s waiting for $1: $(file_read "$STATE_DIR/status")"; fi
        sleep 1
    done
}

# give_up CAUSE TEXT: fails the Job, and with it `pulumi up`.
give_up() {
    event_emit Warning Failed "not restored: ${2%.}. $UNTOUCHED. Fix that or change recoverSnapshot, then run pulumi up again"
    step_fail "$1" "${2%.}. $UNTOUCHED"
}

# read_cluster_id: sets the fact `life` for fetch.sh: the cluster ID, `none` if it is unknown, or `needless` if the request is
# settled or a quorum is serving. A serving quorum will veto the request, which the rollout reports.
read_cluster_id() {
    local formed
    if ! cluster_state_read; then
        log_status "waiting: $KUBE_ERROR"
        return 1
    fi
    formed=$(cluster_state_get formed | grep -x '[0-9a-f]*' || true)
    # shellcheck disable=SC2046 # one word per ordinal
    if is_settled || [ -n "$(etcd_serving $(pod_ordinals "$MOST_REPLICAS"))" ]; then
        log 'nothing to restore: the request was already completed or refused, or a quorum is serving'
        formed=needless
    fi
    facts_set life "${formed:-none}"
}

# is_settled: whether the cluster state just read shows the request as completed or refused.
is_settled() {
    [ "$(cluster_state_get recovered)" = "$RECOVERY" ] || [ "$(cluster_state_get recovery-refused)" = "$RECOVERY" ]
}

# await_backup: waits for fetch.sh, which has its own timeouts and reports its failures, unless it is killed.
await_backup() {
    local since
    await 'the fetch container to start' client_runs
    since=$(clock_now)
    until [ -n "$(facts_get fetched)" ]; do
        if [ -n "$(facts_get failed)" ]; then give_up "$(facts_get failed | cut -d : -f 1)" "$(facts_get failed | cut -d ' ' -f 2-)"; fi
        if clock_elapsed "$since" "$CLIENT_SECONDS"; then
            give_up client "the fetch container did not finish within $CLIENT_SECONDS s and reported no error; it was $(facts_get doing). It may have run out of memory; see kubectl describe pod $POD_NAME"
        fi
        log_status "waiting: $(facts_get doing)"
        event_report_status
        sleep 1
    done
}

# client_runs: whether fetch.sh has started. Otherwise reports the kubelet's reason.
client_runs() {
    local text
    if [ -n "$(facts_get begun)" ]; then return 0; fi
    if observe_is_due; then
        observe_events
        text=$(observe_last_event Pod "$POD_NAME" "$POD_UID" Failed 'Failed to pull image')
        : >"$STATE_DIR/causes"
        if [ -n "$text" ]; then printf -- '- image %s cannot pull backup.image: %s\n' "$(classify_image "$text")" "$text" >"$STATE_DIR/causes"; fi
        log_status "waiting: the fetch container has not started${text:+: $text}"
    fi
    return 1
}

# member_runs: whether the member's container is running; otherwise reports why not. Deletes an outdated pod that is not running,
# because the rollout, which would replace it, runs after the restore.
member_runs() {
    if ! pods_read; then
        log_status "waiting: $KUBE_ERROR"
    elif [ "$(pods_field "$MEMBER" 5)" = yes ]; then
        return 0
    else
        cause_refresh
        log_status "waiting: pod $TARGET is not running$(cause_in_parentheses "$MEMBER")"
        if pods_is_outdated "$MEMBER" && [ "$(pods_field "$MEMBER" 4)" != Going ] && clock_elapsed "$(clock_first_seen "$STATE_DIR/stuck" "$(pods_field "$MEMBER" 2)")" "$UNREADY_SECONDS"; then
            kube delete pod "$TARGET" --wait=false >/dev/null || log "cannot delete the outdated pod $TARGET: $KUBE_ERROR"
        fi
    fi
    return 1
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

# place: copies the file and renames it only once its hash matches, so that the member never sees a partial file. A stream through
# the API server can end early without an error.
place() {
    local try
    for try in 1 2 3; do
        # Checked on every attempt, because a crashing member's container is restarted a few times.
        await "$TARGET to run" member_runs
        await "the volume of $TARGET to expand" volume_is_expanded
        log_status "waiting: copying the backup to the volume of $TARGET"
        event_report_status
        if send && has_arrived && exec_in_member /dev/null mv "$FILE.part" "$FILE"; then return 0; fi
        log "copy attempt $try of 3 failed: $KUBE_ERROR"
        exec_in_member /dev/null rm -f "$FILE.part" || true
    done
    case $KUBE_ERROR in
        *'No space left'*) KUBE_ERROR="$KUBE_ERROR. $NO_SPACE_HINT" ;;
    esac
    give_up place "cannot copy the backup to the volume of $TARGET: $KUBE_ERROR"
}

# send: streams the backup into the member's container. containerd 1.6 cuts the input of a process that closes its output, as
# busybox's `dd of=` does, and still reports success. The shell around dd keeps the output open; the final `exit` stops it from
# becoming dd.
send() {
    # shellcheck disable=SC2016 # the member's shell expands it
    exec_in_member "$SNAPSHOT" sh -c 'dd of="$1" bs=1M conv=fsync; exit' sh "$FILE.part"
}

# has_arrived: whether the file on the member's volume has the expected hash.
has_arrived() {
    exec_in_member /dev/null sha256sum "$FILE.part" >"$STATE_DIR/there" || return 1
    if [ "$(cut -c 1-64 "$STATE_DIR/there")" = "$(facts_get sha256)" ]; then return 0; fi
    KUBE_ERROR='the copy has the wrong checksum'
    return 1
}

# exec_in_member INPUT APPLET ARGS...: runs a toolbox applet in the member's container, with the file INPUT as standard input;
# fails with KUBE_ERROR. The timeout is two minutes, plus one minute per 240 MB of backup.
exec_in_member() {
    local input="$1" applet="$2" limit code=0
    shift 2
    limit=$((120 + $(stat -c %s "$SNAPSHOT" 2>/dev/null || echo 0) / 4194304))
    timeout -k 5 "$limit" kubectl --namespace="$POD_NAMESPACE" exec -i "$TARGET" -c etcd -- "/toolbox/$applet" "$@" \
        <"$input" 2>"$STATE_DIR/kube-error.$$" &
    wait $! || code=$?
    if [ "$code" = 0 ]; then return 0; fi
    KUBE_ERROR=$(grep -v '^command terminated' "$STATE_DIR/kube-error.$$" | tail -n 1 | cut -c 1-300) || true
    KUBE_ERROR=${KUBE_ERROR:-"kubectl exec exited with status $code"}
    return 1
}

# await_outcome: waits until the recovery is completed, refused or blocked, then deletes the file. After a blocked recovery, the
# next `pulumi up` copies a file again. If nothing happens in time, the rollout reports why.
await_outcome() {
    local since
    since=$(clock_now)
    until cluster_state_read && is_settled; do
        if is_blocked; then
            delete_file
            give_up held "the recovery is blocked on $TARGET: $(cluster_state_get recovery-hold | cut -d : -f 2- | cut -c 2-)"
        fi
        if clock_elapsed "$since" "$OUTCOME_SECONDS"; then
            log "the recovery has not finished; $FILE stays on the volume of $TARGET"
            return
        fi
        log_status "waiting: $TARGET will restore backup $(facts_get backup), unless a quorum vetoes that within a minute"
        event_report_status
        sleep 1
    done
    delete_file
    log_status "the recovery from backup $(facts_get backup) was completed or refused"
    file_read "$STATE_DIR/status" >"$VERDICT" || true
}

# delete_file: deletes the complete or partial file from the member's volume.
delete_file() {
    exec_in_member /dev/null rm -f "$FILE" "$FILE.part" || log "$FILE stays on the volume of $TARGET: $KUBE_ERROR"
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
