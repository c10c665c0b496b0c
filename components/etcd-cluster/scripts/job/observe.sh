#!/bin/sh
# Reads Warning events and the conditions of pods and PVCs into text files.

# observe_is_due: whether five seconds have passed since the last poll. If so, it records a new poll.
observe_is_due() {
    local last
    last=$(file_read "$STATE_DIR/polled")
    if clock_is_recent "$last" 5; then return 1; fi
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
    observe_quoted 6 "$(awk -v kind="$1" -v name="$2" -v uid="$3" -v reason="$4" -v words="$5" '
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

# observe_last_failed_create POD: prints the latest event in which the StatefulSet controller failed to create the pod or its PVC.
observe_last_failed_create() {
    awk -v set="$SET_NAME" -v pod="$1" '$2 == "StatefulSet" && $3 == set && $5 == "FailedCreate" {
        words = " " $0 " "
        gsub(/[^A-Za-z0-9.-]+/, " ", words)
        if (index(words, " " pod " ")) last = $0
    } END { print last }' "$STATE_DIR/events"
}

# observe_last_job_event JOB: prints the latest event about that Job or its pods. It skips the kubelet's ImagePullBackOff and
# ErrImagePull warnings, which follow the warning that names the image and would hide it.
observe_last_job_event() {
    awk -v job="$1" '/"Error: (ImagePullBackOff|ErrImagePull)"$/ { next } ($2 == "Pod" && index($3, job "-") == 1) || ($2 == "Job" && $3 == job) { last = $0 } END { print last }' "$STATE_DIR/events"
}

# observe_condition PodScheduled|Ready|ended POD: prints the pod's line about that failing condition, or about how its etcd
# container last ended.
observe_condition() {
    awk -v type="$1" -v pod="$2" '$1 == type && $2 == pod' "$STATE_DIR/objects"
}

# observe_image_failure POD, observe_start_failure POD: print the line of the first container that waits because its image cannot
# be pulled, or for any reason other than a normal start.
observe_image_failure() {
    awk -v pod="$1" '$1 == "waiting" && $2 == pod && $4 ~ /^(ErrImagePull|ImagePullBackOff|InvalidImageName|ErrImageNeverPull|RegistryUnavailable|ImageInspectError)$/ { print; exit }' "$STATE_DIR/objects"
}
observe_start_failure() {
    awk -v pod="$1" '$1 == "waiting" && $2 == pod && $4 != "PodInitializing" && $4 != "ContainerCreating" { print; exit }' "$STATE_DIR/objects"
}

# observe_pending_claim_class PVC: if the PVC is Pending, prints `named` or `none` for its StorageClass.
observe_pending_claim_class() {
    awk -v claim="$1" '$1 == "claim" && $2 == claim && $3 == "Pending" { print ($4 ~ /nil/ ? "none" : "named") }' "$STATE_DIR/objects"
}

# observe_get container|reason|text LINE: prints that field of a line of the objects file, or the text of an event.
observe_get() {
    case $1:${2%% *} in
        container:waiting | reason:ended) printf '%s\n' "$2" | awk '{ print $3 }' ;;
        reason:waiting) printf '%s\n' "$2" | awk '{ print $4 }' ;;
        text:PodScheduled | text:Ready) observe_quoted 3 "$2" ;;
        text:ended) observe_quoted 4 "$2" ;;
        text:waiting) observe_quoted 5 "$2" ;;
        text:*) observe_quoted 6 "$2" ;;
    esac
}

# observe_quoted N LINE: prints the quoted text that starts at the Nth word, unquoted and on one line.
observe_quoted() {
    printf '%s\n' "$2" | awk -v n="$1" '{
        for (i = 1; i < n; i++) sub(/^[^ ]+ */, "")
        if ($0 ~ /^".*"$/) { $0 = substr($0, 2, length($0) - 2); gsub(/\\[nt]/, " "); gsub(/\\"/, "\""); gsub(/\\\\/, "\\") }
        if ($0 != "%!q(<nil>)") print
    }' | cut -c 1-700
}
