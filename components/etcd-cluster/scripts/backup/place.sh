#!/bin/sh
# Puts the backup that backup-fetch.sh reads from the store, in the container beside this one, onto the volume of the member that is to go on from
# it. From there on it is a snapshot like one that a person puts there (lib/request.sh), and this only waits until it is not needed any more,
# to take it away. It says what both containers do and why they fail; it has no keys of the store.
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

: "${RECOVERY:?}"                         # the request that the file is for: ORDINAL NONCE FILE
PATIENCE=${PATIENCE:-600}                 # seconds for the API server, the store's client and the member to be there
OUTCOME_SECONDS=${OUTCOME_SECONDS:-300}   # longest wait for the recovery; the rollout goes on waiting
CLIENT_SECONDS=${CLIENT_SECONDS:-1800}    # above what backup-fetch.sh takes at most: two lists, the manifest and the file
STATE_DIR=$STATE_DIR/place                # two process tables, so the numbers of processes do not tell their files apart
MEMBER=${RECOVERY%% *}
TARGET=$SET_NAME-$MEMBER
FILE=$DATA_ROOT/${RECOVERY##* }

UNTOUCHED='Nothing was changed'

# results_record_failure: no backup has failed here, so there is nothing to tell those who watch them.
results_record_failure() {
    :
}

# main: there, until it was taken up.
main() {
    # The other container waits for a word of this one.
    trap 'if [ -z "$(facts_get life)" ]; then facts_set life needless; fi' EXIT
    step_begin
    : >"$STATE_DIR/pods"
    # shellcheck disable=SC2034 # by rollout-look and causes
    STS_REPLICAS=0 REVISION=''
    await 'the marker is read' read_cluster_id
    if [ "$(facts_get life)" = needless ]; then
        # A pod of this Job that was ended half way may have left it.
        delete_file
        return
    fi
    await_backup
    place
    event_emit Warning Restoring "restoring backup $(facts_get backup). User root has the password of that time; where this stack has another one, set previousRootPassword to it (docs/troubleshooting.md, 'Wrong root password')"
    await_outcome
}

# await WHAT FUNCTION: until it succeeds; gives up when it does not for too long, or what is in the way only a person can mend.
await() {
    local since cause
    since=$(clock_now)
    until "$2"; do
        event_report_status
        cause=$(terminal_cause "$MEMBER")
        if [ -n "$cause" ]; then give_up pod "$TARGET: $(printf '%s' "$cause" | cut -d ' ' -f 4-)"; fi
        if clock_elapsed "$since" "$PATIENCE"; then give_up patience "gave up after $PATIENCE s before $1: $(file_read "$STATE_DIR/status")"; fi
        sleep 1
    done
}

# give_up CAUSE TEXT: ends the Job, and with it `pulumi up`.
give_up() {
    event_emit Warning Failed "not restored: ${2%.}. $UNTOUCHED. Fix that, or ask for something else by recoverSnapshot, and run pulumi up again"
    step_fail "$1" "${2%.}. $UNTOUCHED"
}

# read_cluster_id: notes for the other container the ID of the cluster that is to go on, `none` if the marker knows none, or `needless` when the request
# was carried out or refused before. While a quorum lives it is going to be refused, which the rollout tells.
read_cluster_id() {
    local formed
    if ! cluster_state_read; then
        log_status "waiting: $KUBE_ERROR"
        return 1
    fi
    formed=$(cluster_state_get formed | grep -x '[0-9a-f]*' || true)
    # shellcheck disable=SC2046 # one word an ordinal
    if is_settled || [ -n "$(etcd_serving $(pod_ordinals "$MOST_REPLICAS"))" ]; then
        log 'there is nothing to restore: that was done or refused before, or a quorum lives'
        formed=needless
    fi
    facts_set life "${formed:-none}"
}

# is_settled: whether the request was carried out, or refused, as the marker just read says.
is_settled() {
    [ "$(cluster_state_get recovered)" = "$RECOVERY" ] || [ "$(cluster_state_get recovery-refused)" = "$RECOVERY" ]
}

# await_backup: until the other container has read it. That one has limits of its own once it runs, and says when it fails, but not when it is killed.
await_backup() {
    local since
    await 'the image of the client of the store has come' client_runs
    since=$(clock_now)
    until [ -n "$(facts_get fetched)" ]; do
        if [ -n "$(facts_get failed)" ]; then give_up "$(facts_get failed | cut -d : -f 1)" "$(facts_get failed | cut -d ' ' -f 2-)"; fi
        if clock_elapsed "$since" "$CLIENT_SECONDS"; then
            give_up client "the client of the store was not done within $CLIENT_SECONDS s, and does not say why: $(facts_get doing). It may have been killed for want of memory; see kubectl describe pod $POD_NAME"
        fi
        log_status "waiting: $(facts_get doing)"
        event_report_status
        sleep 1
    done
}

# client_runs: whether the other container has begun; else why not, as the kubelet says.
client_runs() {
    local text
    if [ -n "$(facts_get begun)" ]; then return 0; fi
    if observe_is_due; then
        observe_events
        text=$(observe_last_event Pod "$POD_NAME" "$POD_UID" Failed 'Failed to pull image')
        : >"$STATE_DIR/causes"
        if [ -n "$text" ]; then printf -- '- image %s the image of backup.image cannot be pulled: %s\n' "$(classify_image "$text")" "$text" >"$STATE_DIR/causes"; fi
        log_status "waiting: the client of the store does not run yet${text:+: $text}"
    fi
    return 1
}

# member_runs: whether the container of that member runs; else why not. An outdated pod that does not run is replaced: the rollout, which
# would do so, comes after this.
member_runs() {
    if ! pods_read; then
        log_status "waiting: $KUBE_ERROR"
    elif [ "$(pods_field "$MEMBER" 5)" = yes ]; then
        return 0
    else
        cause_refresh
        log_status "waiting: pod $TARGET does not run$(cause_in_parentheses "$MEMBER")"
        if pods_is_outdated "$MEMBER" && [ "$(pods_field "$MEMBER" 4)" != Going ] && clock_elapsed "$(clock_first_seen "$STATE_DIR/stuck" "$(pods_field "$MEMBER" 2)")" "$UNREADY_SECONDS"; then
            kube delete pod "$TARGET" --wait=false >/dev/null || log "the outdated pod $TARGET was not deleted: $KUBE_ERROR"
        fi
    fi
    return 1
}

# volume_is_expanded: whether the member's volume is as large as storageSize, or had three minutes for it: some drivers expand only volumes
# that no pod uses, and the backup may fit anyway. A new PVC gets the size of the claim template, and the rollout that would enlarge it
# runs after the restore.
volume_is_expanded() {
    # Why the pod did not run is over.
    rm -f "$STATE_DIR/causes"
    if pvc_expand "$MEMBER" || clock_elapsed "$(clock_first_seen "$STATE_DIR/growing")" 180; then return 0; fi
    log_status "waiting: $GROWTH"
    return 1
}

# place: the file gets its name when its hash is right, so that the member never sees a part of it. A stream through the API server may
# end early without an error.
place() {
    local try
    for try in 1 2 3; do
        # Again for each try: the container of a member that crashes is restarted a few times.
        await "$TARGET runs" member_runs
        await "the volume of $TARGET has its size" volume_is_expanded
        log_status "waiting: putting the backup onto the volume of $TARGET"
        event_report_status
        if send && has_arrived && exec_in_member /dev/null mv "$FILE.part" "$FILE"; then return 0; fi
        log "not there at try $try of 3: $KUBE_ERROR"
        exec_in_member /dev/null rm -f "$FILE.part" || true
    done
    case $KUBE_ERROR in
        *'No space left'*) KUBE_ERROR="$KUBE_ERROR. $NO_SPACE_HINT" ;;
    esac
    give_up place "the backup did not get onto the volume of $TARGET: $KUBE_ERROR"
}

# send: streams the backup into the member's container. containerd 1.6 cuts the input of a process that closes its output, as busybox's
# `dd of=` does, and still reports success. The shell around dd keeps the output open; the final `exit` stops it from becoming dd.
send() {
    # shellcheck disable=SC2016 # the member's shell expands it
    exec_in_member "$SNAPSHOT" sh -c 'dd of="$1" bs=1M conv=fsync; exit' sh "$FILE.part"
}

# has_arrived: whether the member reads what was sent.
has_arrived() {
    exec_in_member /dev/null sha256sum "$FILE.part" >"$STATE_DIR/there" || return 1
    if [ "$(cut -c 1-64 "$STATE_DIR/there")" = "$(facts_get sha256)" ]; then return 0; fi
    KUBE_ERROR='it arrived damaged'
    return 1
}

# exec_in_member INPUT APPLET ARGS...: a program of the toolbox in the container of that member, with a file as its standard input; fails with
# KUBE_ERROR. It has two minutes, and one more for each 240 MB of the backup, which is sent by one call and read by another.
exec_in_member() {
    local input="$1" applet="$2" limit code=0
    shift 2
    limit=$((120 + $(stat -c %s "$SNAPSHOT" 2>/dev/null || echo 0) / 4194304))
    timeout -k 5 "$limit" kubectl --namespace="$POD_NAMESPACE" exec -i "$TARGET" -c etcd -- "/toolbox/$applet" "$@" \
        <"$input" 2>"$STATE_DIR/kube-error.$$" &
    wait $! || code=$?
    if [ "$code" = 0 ]; then return 0; fi
    KUBE_ERROR=$(grep -v '^command terminated' "$STATE_DIR/kube-error.$$" | tail -n 1 | cut -c 1-300) || true
    KUBE_ERROR=${KUBE_ERROR:-"kubectl exec ended with status $code"}
    return 1
}

# await_outcome: until the recovery was carried out or refused; then the file is in the way. It is as well where the member holds the recovery: the next
# `pulumi up` brings that file, or another one. Where nothing happens soon the rollout says why.
await_outcome() {
    local since
    since=$(clock_now)
    until cluster_state_read && is_settled; do
        if is_blocked; then
            delete_file
            give_up held "$TARGET holds the recovery: $(cluster_state_get recovery-hold | cut -d : -f 2- | cut -c 2-)"
        fi
        if clock_elapsed "$since" "$OUTCOME_SECONDS"; then
            log "the recovery has not come to its end; $FILE stays on the volume of $TARGET"
            return
        fi
        log_status "waiting: $TARGET restores backup $(facts_get backup), unless a quorum turns up to object within a minute"
        event_report_status
        sleep 1
    done
    delete_file
    log_status "the recovery from backup $(facts_get backup) is done, or was refused"
    file_read "$STATE_DIR/status" >"$VERDICT" || true
}

# delete_file: the file, or a part of it, from the volume of the member.
delete_file() {
    exec_in_member /dev/null rm -f "$FILE" "$FILE.part" || log "$FILE stays on the volume of $TARGET: $KUBE_ERROR"
}

# is_blocked: whether the member has found something wrong with what is there now, and not only before it was there.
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
