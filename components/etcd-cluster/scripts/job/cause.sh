#!/bin/sh
# Diagnoses why a desired pod is missing or not Ready. The evidence is the status of the pod and its PVC, and the namespace's
# Warning events, which carry admission, scheduling and start errors and the output of failed probes.
#
# cause_of_pod prints a line of the causes file (see causes-file.sh); the other cause_of functions print KIND CLASS TEXT or nothing.

# cause_refresh: rewrites the causes file every few seconds once a desired pod has been unready or silent for three seconds.
cause_refresh() {
    local i unhealthy=''
    for i in $(pod_ordinals "$STS_REPLICAS"); do
        if ! pods_is_ready "$i" || grep -qx "$i" "$STATE_DIR/silent" 2>/dev/null; then unhealthy="$unhealthy $i"; fi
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
    if [ "$(grep -c '^[0-9]* empty ' "$SCRATCH_DIR/causes-new")" = "$STS_REPLICAS" ] && [ -z "$(request_pending)" ]; then
        echo "- data final the cluster is down: no pod has data, no other member answers, and no restore is requested. If the volumes are gone for good, restore a backup. $(request_restore_advice). See docs/troubleshooting.md, 'No leader'" >>"$SCRATCH_DIR/causes-new"
    fi
    if cause_kept_volumes_lack_quorum; then
        echo "- quorum final the kept volumes have no quorum, and etcd-cluster doctor says why. If they were copied from another namespace, restore them as in docs/old-volumes.md, 'Volumes from another namespace'. Otherwise, if the other volumes are gone for good, run etcd-cluster recover, which loses the writes that only those volumes had" >>"$SCRATCH_DIR/causes-new"
    fi
    mv -f "$SCRATCH_DIR/causes-new" "$STATE_DIR/causes"
}

# cause_of_pod ORDINAL: prints the pod's line for the causes file, or nothing.
cause_of_pod() {
    local pod="$SET_NAME-$1" uid why
    uid=$(pods_get uid "$1")
    if [ -z "$uid" ]; then
        why=$(cause_of_absence "$pod")
    elif pods_is_ready "$1"; then
        why=$(cause_of_no_answer "$1")
    elif ! pods_is_terminating "$1"; then
        why=$(cause_of_image "$1" "$pod" "$uid")
        if [ -z "$why" ]; then why=$(cause_of_no_node "$pod"); fi
        if [ -z "$why" ]; then why=$(cause_of_crash "$1" "$pod" "$uid"); fi
        if [ -z "$why" ] && pods_is_running "$1"; then why=$(cause_of_running_pod "$1" "$pod" "$uid"); fi
        if [ -z "$why" ]; then why=$(cause_of_start "$pod" "$uid"); fi
    fi
    if [ -n "${why:-}" ]; then printf '%s %s\n' "$1" "$why"; fi
}

# cause_of_absence POD: prints why the StatefulSet controller cannot create the pod or its PVC.
cause_of_absence() {
    local event text class
    event=$(observe_last_failed_create "$1")
    if [ -z "$event" ]; then return 0; fi
    text=$(observe_get text "$event")
    class=$(classify_admission "$text")
    # The controller retries with backoff, so an error from before the first poll may already be fixed.
    if ! observe_is_new_event "$event"; then class='wait'; fi
    printf 'admission %s %s' "$class" "${text#*failed error: }"
}

# cause_of_image ORDINAL POD UID: prints which image cannot be pulled, and why. The cause is never final for an outdated pod, whose
# image may change.
cause_of_image() {
    local line text class
    line=$(observe_image_failure "$2")
    if [ -z "$line" ]; then return 0; fi
    text=$(observe_last_event Pod "$2" "$3" Failed 'Failed to pull image')
    if [ -z "$text" ]; then text=$(observe_get text "$line"); fi
    class=$(classify_image "$(observe_get reason "$line") $text")
    if pods_is_outdated "$1"; then class='wait'; fi
    printf 'image %s the image of container %s cannot be pulled: %s' "$class" "$(observe_get container "$line")" "$text"
}

# cause_of_no_node POD: prints why the pod is not scheduled. The PVC is checked first, because the scheduler waits for it.
cause_of_no_node() {
    local claim="datadir-$1" unscheduled text
    unscheduled=$(observe_condition PodScheduled "$1")
    if [ -z "$unscheduled" ]; then return 0; fi
    case $(observe_pending_claim_class "$claim") in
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
    printf 'scheduling wait cannot be scheduled: %s' "$(observe_get text "$unscheduled")"
}

# cause_of_crash ORDINAL POD UID: prints why etcd crashed, unless it is running again. It falls back to the container's last state,
# because the kubelet drops events of a noisy pod, and an OOM kill under cgroup v2 kills the scripts together with etcd.
cause_of_crash() {
    local ended output class=final
    ended=$(observe_condition ended "$2")
    output=$(cause_probe_output "$2" "$3")
    case $(reason_code "$output") in
        crash-*) ;;
        # Any crash is in the past: the pod is waiting for something else.
        wait-* | held-* | refused-*) return 0 ;;
        *) output=$(observe_get text "$ended") ;;
    esac
    if [ -z "$output" ] && [ "$(observe_get reason "$ended")" = OOMKilled ]; then
        output="CRASHED: the container ran out of memory and was killed. The data is safe. Raise resources.limits.memory and run pulumi up. See docs/troubleshooting.md, 'etcd keeps crashing'. reason-code: crash-memory"
    fi
    if ! text_contains crash- "$(reason_code "$output")" || etcd_http_get "$(pod_metrics_url "$1")/metrics" >/dev/null; then return 0; fi
    if pods_is_outdated "$1"; then class='wait'; fi
    printf 'crash %s %s' "$class" "$(reason_sentence "${output%% }")"
}

# cause_probe_output POD UID: prints the output of the last failed readiness probe, or else of the startup probe.
cause_probe_output() {
    local output
    output=$(observe_last_event Pod "$1" "$2" Unhealthy 'Readiness probe failed: ')
    if [ -z "$output" ]; then output=$(observe_last_event Pod "$1" "$2" Unhealthy 'Startup probe failed: '); fi
    printf '%s' "${output#*probe failed: }"
}

# cause_of_running_pod ORDINAL POD UID: prints the cause that a running pod reports itself, or a wrong cluster domain.
cause_of_running_pod() {
    local status output why kind=member
    status=$(cause_probe_output "$2" "$3")
    output=$(reason_sentence "$status")
    case $(reason_code "$status") in
        refused-clone) printf 'foreign final %s' "$output" && return ;;
        wait-quorum) kind=empty ;;
    esac
    why=$(cause_of_foreign_volume "$1" "$status")
    if [ -z "$why" ]; then why=$(cause_of_no_answer "$1"); fi
    if [ -z "$why" ] && [ -n "$output" ]; then why="$kind wait $output"; fi
    printf '%s' "$why"
}

# cause_of_foreign_volume ORDINAL STATUS: prints the remediation if the pod refuses another cluster's data. The cluster state decides,
# because the kubelet drops the events of a long unready pod. An outdated pod may not know confirmKeptVolumes yet.
cause_of_foreign_volume() {
    local report obstacle='' class=final
    report=$(cluster_state_get "member-$1" | cut -d ' ' -f 1)
    if pods_is_outdated "$1" && [ -n "$(cluster_state_get kept-volumes)" ]; then class='wait'; fi
    case "$report $(cluster_state_get formed)" in
        'foreign ' | 'data ') obstacle=$(kept_obstacle "$report") || true ;;
    esac
    if { [ "$report" = foreign ] && [ -z "$(cluster_state_get formed)" ]; } || text_contains confirm= "$obstacle"; then
        if text_contains missing= "$obstacle"; then class='wait'; fi
        printf 'foreign %s REFUSED: its volume holds data of another cluster, such as a destroyed stack. Nothing was changed. %s' "$class" "$(kept_steps "$obstacle")"
    elif [ "$report" != data ] && [ "$(reason_code "$2")" = refused-other-cluster ]; then
        printf 'foreign %s REFUSED: its volume holds data of another cluster. Nothing was changed. Run etcd-cluster doctor for the next step' "$class"
    fi
}

# cause_kept_volumes_lack_quorum: whether all pods run, and the kept volumes have not elected a leader.
cause_kept_volumes_lack_quorum() {
    local i
    if [ -z "$(cluster_state_get kept)" ] || [ "$(cluster_state_get formed)" != unknown ] || [ -n "$(request_pending)" ]; then return 1; fi
    for i in $(pod_ordinals "$STS_REPLICAS"); do
        if ! pods_is_running "$i" || etcd_serves "$i" || grep -q "^$i foreign " "$SCRATCH_DIR/causes-new"; then return 1; fi
    done
}

# cause_of_no_answer ORDINAL: prints a cause if a running pod is unreachable because of a wrong cluster domain. A single member needs no
# DNS, so it can be Ready in a wrong domain.
cause_of_no_answer() {
    local domain
    if ! dns_domain_is_wrong "$1"; then return 0; fi
    domain=$(dns_search_domain)
    printf 'domain final the domain %s does not resolve, neither for the pod nor for kubernetes.default.svc.%s. Set clusterDomain to the DNS domain of this Kubernetes cluster%s' \
        "$CLUSTER_DOMAIN" "$CLUSTER_DOMAIN" "${domain:+, which is $domain}"
}

# cause_of_start POD UID: prints why the pod's containers are not running or not ready.
cause_of_start() {
    local line text
    line=$(observe_start_failure "$1")
    if [ -n "$line" ]; then
        printf 'start wait container %s: %s %s' "$(observe_get container "$line")" "$(observe_get reason "$line")" "$(observe_get text "$line")"
        return
    fi
    text=$(observe_last_event Pod "$1" "$2" '' '')
    if [ -z "$text" ]; then text=$(observe_get text "$(observe_condition Ready "$1")"); fi
    if [ -n "$text" ]; then printf 'start wait %s' "$text"; fi
}

# cause_text ORDINAL: prints the known reason why the pod is missing or not Ready, or nothing.
cause_text() {
    causes_file_get text "$(causes_file_line "$1")" | cut -c 1-700
}

# cause_text_or_hint ORDINAL: prints cause_text, or the command to describe the pod if no cause is known.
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
