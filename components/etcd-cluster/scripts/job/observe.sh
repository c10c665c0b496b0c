#!/bin/sh
# Reads Warning events and the conditions of pods and PVCs into text files.
#
# Sets: no globals

# observe_is_due: whether five seconds have passed since the last poll. Success counts as a poll.
observe_is_due() {
    local last
    last=$(file_read "$STATE_DIR/polled")
    if clock_is_valid "$last" && ! clock_elapsed "$last" 5; then return 1; fi
    file_write "$STATE_DIR/polled" "$(clock_now)"
}

# observe_events: writes the namespace's Warnings to the events file, oldest first: VERSION KIND NAME UID REASON "TEXT". The first
# successful call records the latest VERSION in events-before, to tell new events from old ones.
observe_events() {
    local template
    # shellcheck disable=SC2016 # the $ signs belong to the template
    template='{{range .items}}{{$o := .involvedObject}}{{.metadata.resourceVersion}} {{$o.kind}} {{$o.name}} {{or $o.uid "-"}} {{or .reason "-"}} {{printf "%q" .message}}{{"\n"}}{{end}}'
    if kube get events --field-selector=type=Warning -o "go-template=$template" >"$SCRATCH_DIR/events-unsorted"; then
        sort -n "$SCRATCH_DIR/events-unsorted" >"$STATE_DIR/events"
        if [ ! -e "$STATE_DIR/events-before" ]; then
            file_write "$STATE_DIR/events-before" "$(tail -n 1 "$STATE_DIR/events" | cut -d ' ' -f 1)"
        fi
    else
        : >"$STATE_DIR/events"
    fi
}

# observe_conditions ORDINALS...: writes the conditions of these pods and their PVCs to the objects file, if they can be read.
observe_conditions() {
    local template i names=''
    for i in "$@"; do names="$names pod/$SET_NAME-$i persistentvolumeclaim/datadir-$SET_NAME-$i"; done
    # shellcheck disable=SC2016 # the $ signs belong to the template
    {
        template='{{range .items}}{{$n := .metadata.name}}{{if eq .kind "PersistentVolumeClaim"}}claim {{$n}} {{.status.phase}} {{printf "%q" .spec.storageClassName}}{{"\n"}}{{else}}'
        template=$template'{{range .status.initContainerStatuses}}{{$c := .name}}{{with .state.waiting}}waiting {{$n}} {{$c}} {{.reason}} {{printf "%q" .message}}{{"\n"}}{{end}}{{end}}'
        template=$template'{{range .status.containerStatuses}}{{$c := .name}}{{with .state.waiting}}waiting {{$n}} {{$c}} {{.reason}} {{printf "%q" .message}}{{"\n"}}{{end}}{{end}}'
        template=$template'{{range .status.containerStatuses}}{{if eq .name "etcd"}}{{with .lastState.terminated}}ended {{$n}} {{.reason}} {{printf "%q" .message}}{{"\n"}}{{end}}{{end}}{{end}}'
        template=$template'{{range .status.conditions}}{{if eq .status "False"}}{{if eq .type "PodScheduled" "Ready"}}{{.type}} {{$n}} {{printf "%q" .message}}{{"\n"}}{{end}}{{end}}{{end}}'
        template=$template'{{end}}{{end}}'
    }
    # shellcheck disable=SC2086 # one word per object
    kube get $names --ignore-not-found -o "go-template=$template" >"$STATE_DIR/objects" || true
}

# observe_last_event KIND NAME UID REASON WORDS: prints the text of the latest Warning about the object that contains WORDS. An
# empty UID, REASON or WORDS matches anything.
observe_last_event() {
    text_quoted 6 "$(awk -v kind="$1" -v name="$2" -v uid="$3" -v reason="$4" -v words="$5" '
        $2 == kind && $3 == name && (uid == "" || $4 == uid) && (reason == "" || $5 == reason) {
            if (words == "" || index($0, words)) last = $0
        } END { print last }' "$STATE_DIR/events")"
}

# observe_is_new_event EVENT: whether the event was written after the first poll.
observe_is_new_event() {
    local before
    before=$(file_read "$STATE_DIR/events-before")
    [ "${1%% *}" -gt "${before:-0}" ]
}
