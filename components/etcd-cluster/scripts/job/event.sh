#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# Kubernetes events that report a Job's progress. `kubectl describe job` shows all of them, and Pulumi's Kubernetes provider shows
# the Warnings during `pulumi up`. There is one event per reason, updated in place. The pod template sets JOB_NAME and JOB_UID. A
# failed write never fails the Job, because a quota or a policy may refuse events.
#
# Sets: KUBE_ERROR

QUIET_SECONDS=${QUIET_SECONDS:-12}        # shorter waits are not reported
REPEAT_SECONDS=${REPEAT_SECONDS:-30}      # interval for repeating an unchanged wait

# event_report_status: emits the status file as an event: progress at once as Normal, a lasting `waiting` status repeatedly as
# Warning. The Warning includes the elapsed time because the provider shows identical messages only once.
event_report_status() {
    local text since elapsed
    text=$(file_read "$STATE_DIR/status")
    text=${text%"$NEWLINE"reason-code: *}
    case $text in
        waiting*) ;;
        *)
            rm -f "$STATE_DIR/waiting-since" "$STATE_DIR/reported"
            if [ -n "$text" ]; then event_emit_once Normal Progress "$text"; fi
            return
            ;;
    esac
    since=$(clock_first_seen "$STATE_DIR/waiting-since")
    if ! clock_elapsed "$since" "$QUIET_SECONDS" || event_was_reported "$text"; then return 0; fi
    elapsed=$(clock_age "$since")
    file_write "$STATE_DIR/reported" "$(clock_now) $text"
    event_emit Warning Waiting "${text#waiting: } (for $elapsed s)"
}

# event_was_reported TEXT: whether it is too soon to report this wait. A changed text is due sooner than an unchanged one.
event_was_reported() {
    local when='' what=''
    if [ -e "$STATE_DIR/reported" ]; then read -r when what <"$STATE_DIR/reported"; fi
    if [ "$what" = "$1" ]; then
        text_is_number "$when" && ! clock_elapsed "$when" "$REPEAT_SECONDS"
    else
        text_is_number "$when" && ! clock_elapsed "$when" 5
    fi
}

# event_emit_once TYPE REASON TEXT: like event_emit, but skips a text that was the last one emitted for REASON.
event_emit_once() {
    local first='' count='' text=''
    if [ -e "$STATE_DIR/emitted-$2" ]; then read -r first count text <"$STATE_DIR/emitted-$2"; fi
    if [ "$text" != "$3" ]; then event_emit "$@"; fi
}

# event_emit TYPE REASON TEXT: writes an event about this Job. TYPE is Normal or Warning; REASON is one CamelCase word.
event_emit() {
    local first='' count='' text='' at saved_error="${KUBE_ERROR:-}"
    if [ -z "${JOB_NAME:-}" ] || [ -z "${JOB_UID:-}" ]; then return 0; fi
    at=$(date -u +%Y-%m-%dT%H:%M:%SZ)
    if [ -e "$STATE_DIR/emitted-$2" ]; then read -r first count text <"$STATE_DIR/emitted-$2"; fi
    if ! text_is_number "$count"; then first=$at count=0; fi
    event_json "$1" "$2" "$(json_escape "$3")" "$first" "$at" $((count + 1)) >"$SCRATCH_DIR/event"
    if event_write "$2" "$count"; then
        file_write "$STATE_DIR/emitted-$2" "$first $((count + 1)) $3"
    elif ! grep -Fqs "$KUBE_ERROR" "$STATE_DIR/event-error"; then
        file_write "$STATE_DIR/event-error" "$KUBE_ERROR"
        log "cannot write event: $KUBE_ERROR"
    fi
    KUBE_ERROR=$saved_error
}

# event_write REASON COUNT: creates or replaces the event. COUNT, the number of earlier writes, only decides which is tried first,
# because an event may have expired, or may exist after a write that seemed to fail.
event_write() {
    local all="/api/v1/namespaces/$POD_NAMESPACE/events"
    if [ "$2" -gt 0 ] && kube replace --raw "$all/$(event_name "$1")" -f "$SCRATCH_DIR/event" >/dev/null; then return 0; fi
    if kube create --raw "$all" -f "$SCRATCH_DIR/event" >/dev/null; then return 0; fi
    case $KUBE_ERROR in
        *'(AlreadyExists)'* | *'already exists'*) kube replace --raw "$all/$(event_name "$1")" -f "$SCRATCH_DIR/event" >/dev/null ;;
        *) return 1 ;;
    esac
}

# event_name REASON: prints the name of this pod's event for REASON.
event_name() {
    # shellcheck disable=SC2153 # POD_NAME is not a misspelling
    printf '%s.%s' "$POD_NAME" "$(printf '%s' "$1" | tr '[:upper:]' '[:lower:]')"
}

# event_json TYPE REASON TEXT FIRST LAST COUNT: prints the event as JSON.
event_json() {
    printf '{"apiVersion":"v1","kind":"Event","metadata":{"name":"%s","namespace":"%s"},' "$(event_name "$2")" "$POD_NAMESPACE"
    printf '"involvedObject":{"apiVersion":"batch/v1","kind":"Job","namespace":"%s","name":"%s","uid":"%s"},' "$POD_NAMESPACE" "$JOB_NAME" "$JOB_UID"
    printf '"type":"%s","reason":"%s","message":"%s","source":{"component":"etcd-cluster"},' "$1" "$2" "$3"
    printf '"firstTimestamp":"%s","lastTimestamp":"%s","count":%s}\n' "$4" "$5" "$6"
}

# event_emit_result TYPE REASON TEXT: writes the Job's result as an event about the StatefulSet. A retry overwrites it.
event_emit_result() {
    local all="/api/v1/namespaces/$POD_NAMESPACE/events" name="${JOB_NAME:-}.end" at
    if [ -z "${JOB_NAME:-}" ]; then return 0; fi
    at=$(date -u +%Y-%m-%dT%H:%M:%SZ)
    if ! kube_read_statefulset; then
        log "cannot write event: $KUBE_ERROR"
        return 0
    fi
    {
        printf '{"apiVersion":"v1","kind":"Event","metadata":{"name":"%s","namespace":"%s"},' "$name" "$POD_NAMESPACE"
        printf '"involvedObject":{"apiVersion":"apps/v1","kind":"StatefulSet","namespace":"%s","name":"%s","uid":"%s"},' "$POD_NAMESPACE" "$SET_NAME" "$STS_UID"
        printf '"type":"%s","reason":"%s","message":"%s","source":{"component":"etcd-cluster"},' "$1" "$2" "$(json_escape "$3 (Job $JOB_NAME)")"
        printf '"firstTimestamp":"%s","lastTimestamp":"%s","count":1}\n' "$at" "$at"
    } >"$SCRATCH_DIR/event"
    if kube create --raw "$all" -f "$SCRATCH_DIR/event" >/dev/null; then return 0; fi
    if ! kube replace --raw "$all/$name" -f "$SCRATCH_DIR/event" >/dev/null; then log "cannot write event: $KUBE_ERROR"; fi
}
