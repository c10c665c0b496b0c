#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# What a Job says while it works: events about itself. `kubectl describe job` shows all of them, and Pulumi's Kubernetes plugin, which waits
# for the Job, shows the Warnings to whoever runs `pulumi up`. Of each reason there is one event, which is written anew when there is
# something new to say. The pod template names the Job (JOB_NAME, JOB_UID). That nothing can be said is never a failure: the right may be
# missing, as before a change of the program.
#
# Sets: KUBE_ERROR

QUIET_SECONDS=${QUIET_SECONDS:-12}        # a wait that is shorter is no news
REPEAT_SECONDS=${REPEAT_SECONDS:-30}      # how often a wait is told again while nothing changes

# event_report_status: one look at the status, which others write. What is done is told at once, as Normal; a wait, which begins with that word, as Warning
# when it lasts, whenever it is for something else, and again and again. How long it lasts is part of the text: the plugin
# shows the same text only once.
event_report_status() {
    local text since passed
    text=$(file_read "$STATE_DIR/status")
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
    passed=$(clock_age "$since")
    file_write "$STATE_DIR/reported" "$(clock_now) $text"
    event_emit Warning Waiting "${text#waiting: } (for $passed s)"
}

# event_was_reported TEXT: whether that was told a moment ago. Another text is told sooner, but not at every look.
event_was_reported() {
    local when='' what=''
    if [ -e "$STATE_DIR/reported" ]; then read -r when what <"$STATE_DIR/reported"; fi
    if [ "$what" = "$1" ]; then
        text_is_number "$when" && ! clock_elapsed "$when" "$REPEAT_SECONDS"
    else
        text_is_number "$when" && ! clock_elapsed "$when" 5
    fi
}

# event_emit_once TYPE REASON TEXT: say, unless it is what was said last for that reason.
event_emit_once() {
    local first='' count='' text=''
    if [ -e "$STATE_DIR/emitted-$2" ]; then read -r first count text <"$STATE_DIR/emitted-$2"; fi
    if [ "$text" != "$3" ]; then event_emit "$@"; fi
}

# event_emit TYPE REASON TEXT: writes an event of this Job; TYPE is Normal or Warning, REASON one word in CamelCase.
event_emit() {
    local first='' count='' text='' at kept="${KUBE_ERROR:-}"
    if [ -z "${JOB_NAME:-}" ] || [ -z "${JOB_UID:-}" ]; then return 0; fi
    at=$(date -u +%Y-%m-%dT%H:%M:%SZ)
    if [ -e "$STATE_DIR/emitted-$2" ]; then read -r first count text <"$STATE_DIR/emitted-$2"; fi
    if ! text_is_number "$count"; then first=$at count=0; fi
    event_json "$1" "$2" "$(text_json_escape "$3")" "$first" "$at" $((count + 1)) >"$STATE_DIR/event"
    if event_write "$2" "$count"; then
        file_write "$STATE_DIR/emitted-$2" "$first $((count + 1)) $3"
    elif ! grep -Fqs "$KUBE_ERROR" "$STATE_DIR/event-error"; then
        file_write "$STATE_DIR/event-error" "$KUBE_ERROR"
        log "no event was written: $KUBE_ERROR"
    fi
    KUBE_ERROR=$kept
}

# event_write REASON COUNT: the event of that reason, which was written so often before, to the API server. It may be there without our
# knowing, and after an hour it is gone.
event_write() {
    local all="/api/v1/namespaces/$POD_NAMESPACE/events"
    if [ "$2" -gt 0 ] && kube replace --raw "$all/$(event_name "$1")" -f "$STATE_DIR/event" >/dev/null; then return 0; fi
    if kube create --raw "$all" -f "$STATE_DIR/event" >/dev/null; then return 0; fi
    case $KUBE_ERROR in
        *'(AlreadyExists)'* | *'already exists'*) kube replace --raw "$all/$(event_name "$1")" -f "$STATE_DIR/event" >/dev/null ;;
        *) return 1 ;;
    esac
}

# event_name REASON: the name of this pod's event of that reason.
event_name() {
    # shellcheck disable=SC2153 # no misspelling
    printf '%s.%s' "$POD_NAME" "$(printf '%s' "$1" | tr '[:upper:]' '[:lower:]')"
}

# event_json TYPE REASON TEXT FIRST LAST COUNT: prints the event as JSON.
event_json() {
    printf '{"apiVersion":"v1","kind":"Event","metadata":{"name":"%s","namespace":"%s"},' "$(event_name "$2")" "$POD_NAMESPACE"
    printf '"involvedObject":{"apiVersion":"batch/v1","kind":"Job","namespace":"%s","name":"%s","uid":"%s"},' "$POD_NAMESPACE" "$JOB_NAME" "$JOB_UID"
    printf '"type":"%s","reason":"%s","message":"%s","source":{"component":"etcd-cluster"},' "$1" "$2" "$3"
    printf '"firstTimestamp":"%s","lastTimestamp":"%s","count":%s}\n' "$4" "$5" "$6"
}

# event_emit_result TYPE REASON TEXT: the one event of this run. A try that comes later writes it anew, so that it says in the end how the run ended.
event_emit_result() {
    local all="/api/v1/namespaces/$POD_NAMESPACE/events" name="${JOB_NAME:-}.end" at
    if [ -z "${JOB_NAME:-}" ]; then return 0; fi
    at=$(date -u +%Y-%m-%dT%H:%M:%SZ)
    if ! kube_read_statefulset; then
        log "no event was written: $KUBE_ERROR"
        return 0
    fi
    {
        printf '{"apiVersion":"v1","kind":"Event","metadata":{"name":"%s","namespace":"%s"},' "$name" "$POD_NAMESPACE"
        printf '"involvedObject":{"apiVersion":"apps/v1","kind":"StatefulSet","namespace":"%s","name":"%s","uid":"%s"},' "$POD_NAMESPACE" "$SET_NAME" "$STS_UID"
        printf '"type":"%s","reason":"%s","message":"%s","source":{"component":"etcd-cluster"},' "$1" "$2" "$(text_json_escape "$3 (Job $JOB_NAME)")"
        printf '"firstTimestamp":"%s","lastTimestamp":"%s","count":1}\n' "$at" "$at"
    } >"$STATE_DIR/event"
    if kube create --raw "$all" -f "$STATE_DIR/event" >/dev/null; then return 0; fi
    if ! kube replace --raw "$all/$name" -f "$STATE_DIR/event" >/dev/null; then log "no event was written: $KUBE_ERROR"; fi
}
