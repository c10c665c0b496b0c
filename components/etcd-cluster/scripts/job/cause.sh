#!/bin/sh
# Diagnoses why a desired pod is missing or not Ready. The evidence is the status of the pod and its PVC, and the namespace's
# Warning events, which carry admission, scheduling and start errors and the output of failed probes.
#
# The causes file has one line per affected pod: ORDINAL KIND CLASS TEXT. ORDINAL is - for the whole cluster, and CLASS is
# final or wait (see classify.sh). cause_of_pod prints such a line; the other cause_of functions print KIND CLASS TEXT or
# nothing.
#
# Sets: no globals

# cause_refresh: rewrites the causes file every few seconds once a desired pod has been unready or silent for three seconds.
cause_refresh() {
    local i unhealthy=''
    for i in $(pod_ordinals "$STS_REPLICAS"); do
        if [ "$(pods_field "$i" 4)" != True ] || grep -qx "$i" "$STATE_DIR/silent" 2>/dev/null; then unhealthy="$unhealthy $i"; fi
    done
    if [ -z "$unhealthy" ]; then
        rm -f "$STATE_DIR/unhealthy-since" "$STATE_DIR/polled" "$STATE_DIR/causes"
        return
    fi
    if ! clock_elapsed "$(clock_first_seen "$STATE_DIR/unhealthy-since")" 3 || ! observe_is_due; then return 0; fi
    observe_events
    # shellcheck disable=SC2086 # one word per ordinal
    observe_conditions $unhealthy
    for i in $unhealthy; do cause_of_pod "$i"; done >"$SCRATCH_DIR/causes-new"
    if [ "$(grep -c 'WAITING to join: no voter' "$SCRATCH_DIR/causes-new")" = "$STS_REPLICAS" ] && [ -z "$(request_pending)" ]; then
        echo "- data final the cluster is down: no pod has data, no other member answers, and no restore is requested. See docs/troubleshooting.md, 'No leader'" >>"$SCRATCH_DIR/causes-new"
    fi
    mv -f "$SCRATCH_DIR/causes-new" "$STATE_DIR/causes"
}

# cause_of_pod ORDINAL: prints the pod's line for the causes file, or nothing.
cause_of_pod() {
    local pod="$SET_NAME-$1" uid why
    uid=$(pods_field "$1" 2)
    if [ -z "$uid" ]; then
        why=$(cause_of_absence "$pod")
    elif [ "$(pods_field "$1" 4)" = True ]; then
        why=$(cause_of_no_answer "$1")
    elif [ "$(pods_field "$1" 4)" != Going ]; then
        why=$(cause_of_image "$1" "$pod" "$uid")
        if [ -z "$why" ]; then why=$(cause_of_no_node "$pod"); fi
        if [ -z "$why" ]; then why=$(cause_of_crash "$1" "$pod" "$uid"); fi
        if [ -z "$why" ] && [ "$(pods_field "$1" 5)" = yes ]; then why=$(cause_of_running_pod "$1" "$pod" "$uid"); fi
        if [ -z "$why" ]; then why=$(cause_of_start "$pod" "$uid"); fi
    fi
    if [ -n "${why:-}" ]; then printf '%s %s\n' "$1" "$why"; fi
}

# cause_of_absence POD: why the StatefulSet controller cannot create the pod or its PVC.
cause_of_absence() {
    local event text class
    event=$(awk -v set="$SET_NAME" -v pod="$1" '$2 == "StatefulSet" && $3 == set && $5 == "FailedCreate" {
        words = " " $0 " "
        gsub(/[^A-Za-z0-9.-]+/, " ", words)
        if (index(words, " " pod " ")) last = $0
    } END { print last }' "$STATE_DIR/events")
    if [ -z "$event" ]; then return 0; fi
    text=$(text_quoted 6 "$event")
    class=$(classify_admission "$text")
    # The controller retries with backoff, so an error from before the first poll may already be fixed.
    if ! observe_is_new_event "$event"; then class='wait'; fi
    printf 'admission %s %s' "$class" "${text#*failed error: }"
}

# cause_of_image ORDINAL POD UID: which image cannot be pulled, and why. Never final for an outdated pod, whose image may change.
cause_of_image() {
    local line text class
    line=$(awk -v pod="$2" '$1 == "waiting" && $2 == pod && $4 ~ /^(ErrImagePull|ImagePullBackOff|InvalidImageName|ErrImageNeverPull|RegistryUnavailable|ImageInspectError)$/ { print; exit }' "$STATE_DIR/objects")
    if [ -z "$line" ]; then return 0; fi
    text=$(observe_last_event Pod "$2" "$3" Failed 'Failed to pull image')
    if [ -z "$text" ]; then text=$(text_quoted 5 "$line"); fi
    class=$(classify_image "$(text_word 4 "$line") $text")
    if pods_is_outdated "$1"; then class='wait'; fi
    printf 'image %s the image of container %s cannot be pulled: %s' "$class" "$(text_word 3 "$line")" "$text"
}

# cause_of_no_node POD: why the pod is not scheduled. The PVC is checked first because the scheduler waits for it.
cause_of_no_node() {
    local claim="datadir-$1" unscheduled text
    unscheduled=$(awk -v pod="$1" '$1 == "PodScheduled" && $2 == pod' "$STATE_DIR/objects")
    if [ -z "$unscheduled" ]; then return 0; fi
    case $(awk -v claim="$claim" '$1 == "claim" && $2 == claim && $3 == "Pending" { print ($4 ~ /nil/ ? "none" : "named") }' "$STATE_DIR/objects") in
        none)
            printf 'storage final PersistentVolumeClaim %s names no StorageClass, and this Kubernetes cluster has no default one, so no volume is provisioned. Set storageClass to a class listed by kubectl get storageclass' "$claim"
            return
            ;;
        named)
            text=$(observe_last_event PersistentVolumeClaim "$claim" '' ProvisioningFailed '')
            if [ -n "$text" ]; then
                printf 'storage %s PersistentVolumeClaim %s cannot be provisioned: %s' "$(classify_storage_class "$text")" "$claim" "$text"
                return
            fi
            ;;
    esac
    printf 'scheduling wait cannot be scheduled: %s' "$(text_quoted 3 "$unscheduled")"
}

# cause_of_crash ORDINAL POD UID: why etcd crashed, unless it is running again. Falls back to the container's last state, because
# the kubelet drops events of a noisy pod, and an OOM kill under cgroup v2 kills the scripts together with etcd.
cause_of_crash() {
    local ended output class=final
    ended=$(awk -v pod="$2" '$1 == "ended" && $2 == pod' "$STATE_DIR/objects")
    output=$(cause_probe_output "$2" "$3")
    case $output in
        CRASHED*) ;;
        # Any crash is in the past: the pod is waiting for something else.
        WAITING* | HELD* | REFUSED* | RECOVERY*) return 0 ;;
        *) output=$(text_quoted 4 "$ended") ;;
    esac
    if [ -z "$output" ] && [ "$(text_word 3 "$ended")" = OOMKilled ]; then
        output="CRASHED: the container ran out of memory and was killed. The data is safe. Raise resources.limits.memory and run pulumi up. See docs/troubleshooting.md, 'etcd keeps crashing'."
    fi
    if [ "${output%%:*}" != CRASHED ] || etcd_http_get "$(pod_metrics_url "$1")/metrics" >/dev/null; then return 0; fi
    if pods_is_outdated "$1"; then class='wait'; fi
    printf 'crash %s %s' "$class" "${output%% }"
}

# cause_probe_output POD UID: prints the output of the last failed readiness probe, or else of the startup probe.
cause_probe_output() {
    local output
    output=$(observe_last_event Pod "$1" "$2" Unhealthy 'Readiness probe failed: ')
    if [ -z "$output" ]; then output=$(observe_last_event Pod "$1" "$2" Unhealthy 'Startup probe failed: '); fi
    printf '%s' "${output#*probe failed: }"
}

# cause_of_running_pod ORDINAL POD UID: the cause that a running pod reports itself, or a wrong cluster domain.
cause_of_running_pod() {
    local output why
    output=$(cause_probe_output "$2" "$3")
    case $output in
        REFUSED*) printf 'foreign final %s' "$output" && return ;;
    esac
    if [ -z "$(cluster_state_get formed)" ]; then
        case $(cluster_state_get "member-$1") in
            'foreign '*) printf 'foreign final REFUSED: its volume holds data of another cluster (identity %s). Nothing was changed. For details, run kubectl describe pod %s' "$(cluster_state_get "member-$1" | cut -d ' ' -f 2)" "$2" && return ;;
        esac
    fi
    why=$(cause_of_no_answer "$1")
    if [ -z "$why" ] && [ -n "$output" ]; then why="member wait $output"; fi
    printf '%s' "$why"
}

# cause_of_no_answer ORDINAL: why a running pod is unreachable. A single member needs no DNS, so it can be Ready in a wrong
# domain.
cause_of_no_answer() {
    local domain
    if ! dns_domain_is_wrong "$1"; then return 0; fi
    domain=$(dns_search_domain)
    printf 'domain final the domain %s does not resolve, neither for the pod nor for kubernetes.default.svc.%s. Set clusterDomain to the DNS domain of this Kubernetes cluster%s' \
        "$CLUSTER_DOMAIN" "$CLUSTER_DOMAIN" "${domain:+, which is $domain}"
}

# cause_of_start POD UID: why the pod's containers are not running or not ready.
cause_of_start() {
    local line text
    line=$(awk -v pod="$1" '$1 == "waiting" && $2 == pod && $4 != "PodInitializing" && $4 != "ContainerCreating" { print; exit }' "$STATE_DIR/objects")
    if [ -n "$line" ]; then
        printf 'start wait container %s: %s %s' "$(text_word 3 "$line")" "$(text_word 4 "$line")" "$(text_quoted 5 "$line")"
        return
    fi
    text=$(observe_last_event Pod "$1" "$2" '' '')
    if [ -z "$text" ]; then text=$(text_quoted 3 "$(awk -v pod="$1" '$1 == "Ready" && $2 == pod' "$STATE_DIR/objects")"); fi
    if [ -n "$text" ]; then printf 'start wait %s' "$text"; fi
}

# cause_text ORDINAL: prints the known reason why the pod is missing or not Ready, or nothing.
cause_text() {
    awk -v ordinal="$1" '$1 == ordinal' "$STATE_DIR/causes" 2>/dev/null | cut -d ' ' -f 4- | cut -c 1-450 || true
}

# cause_text_or_hint ORDINAL: prints cause_text, or where to look if no cause is known.
cause_text_or_hint() {
    local text
    text=$(cause_text "$1")
    printf '%s' "${text:-see kubectl describe pod $SET_NAME-$1}"
}

# cause_in_parentheses ORDINAL: prints cause_text in parentheses after a space, or nothing if no cause is known.
cause_in_parentheses() {
    local text
    text=$(cause_text "$1")
    if [ -n "$text" ]; then printf ' (%s)' "$text"; fi
}
