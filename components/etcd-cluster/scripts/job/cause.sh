#!/bin/sh
# Why a wanted pod is missing or not Ready, as far as Kubernetes knows: from the pods and their claims, and from the Warnings among the
# namespace's events, where it says why a pod could not be made, scheduled or started, and what a readiness probe has said.
#
# The file causes has a line for each such ordinal: ORDINAL KIND VERDICT TEXT; see verdicts.sh.
#
# Sets: no globals

# cause_refresh: while a wanted pod is not Ready, or does not answer, for more than a moment, finds out why, every few seconds.
cause_refresh() {
    local i unwell=''
    for i in $(pod_ordinals "$STS_REPLICAS"); do
        if [ "$(pods_field "$i" 4)" != True ] || grep -qx "$i" "$STATE_DIR/silent" 2>/dev/null; then unwell="$unwell $i"; fi
    done
    if [ -z "$unwell" ]; then
        rm -f "$STATE_DIR/unhealthy-since" "$STATE_DIR/polled" "$STATE_DIR/causes"
        return
    fi
    if ! clock_elapsed "$(clock_first_seen "$STATE_DIR/unhealthy-since")" 3 || ! observe_is_due; then return 0; fi
    observe_events
    # shellcheck disable=SC2086 # one word an ordinal
    observe_conditions $unwell
    for i in $unwell; do cause_of_pod "$i"; done >"$STATE_DIR/causes-new"
    if [ "$(grep -c 'WAITING to join: no voter' "$STATE_DIR/causes-new")" = "$STS_REPLICAS" ] && [ -z "$(request_pending)" ]; then
        echo "- data final the cluster is down: no pod has data, no other member answers, and no restore is requested. See docs/troubleshooting.md, 'No leader'" >>"$STATE_DIR/causes-new"
    fi
    mv -f "$STATE_DIR/causes-new" "$STATE_DIR/causes"
}

# cause_of_pod ORDINAL: prints its line of the file causes, or nothing.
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

# cause_of_absence POD: why the StatefulSet controller cannot make it, or its claim.
cause_of_absence() {
    local event text verdict
    event=$(awk -v set="$SET_NAME" -v pod="$1" '$2 == "StatefulSet" && $3 == set && $5 == "FailedCreate" {
        words = " " $0 " "
        gsub(/[^A-Za-z0-9.-]+/, " ", words)
        if (index(words, " " pod " ")) last = $0
    } END { print last }' "$STATE_DIR/events")
    if [ -z "$event" ]; then return 0; fi
    text=$(text_quoted 6 "$event")
    verdict=$(classify_admission "$text")
    # The controller tries again later and later: what it said before this look began may be mended.
    if ! observe_is_new_event "$event"; then verdict='wait'; fi
    printf 'admission %s %s' "$verdict" "${text#*failed error: }"
}

# cause_of_image ORDINAL POD UID: which image cannot be pulled, and why. That of a revision that is to be replaced says nothing of the new one.
cause_of_image() {
    local line text verdict
    line=$(awk -v pod="$2" '$1 == "waiting" && $2 == pod && $4 ~ /^(ErrImagePull|ImagePullBackOff|InvalidImageName|ErrImageNeverPull|RegistryUnavailable|ImageInspectError)$/ { print; exit }' "$STATE_DIR/objects")
    if [ -z "$line" ]; then return 0; fi
    text=$(observe_last_event Pod "$2" "$3" Failed 'Failed to pull image')
    if [ -z "$text" ]; then text=$(text_quoted 5 "$line"); fi
    verdict=$(classify_image "$(text_word 4 "$line") $text")
    if pods_is_outdated "$1"; then verdict='wait'; fi
    printf 'image %s the image of container %s cannot be pulled: %s' "$verdict" "$(text_word 3 "$line")" "$text"
}

# cause_of_no_node POD: why it has no node: its claim first, which the scheduler waits for.
cause_of_no_node() {
    local claim="datadir-$1" unscheduled text
    unscheduled=$(awk -v pod="$1" '$1 == "PodScheduled" && $2 == pod' "$STATE_DIR/objects")
    if [ -z "$unscheduled" ]; then return 0; fi
    case $(awk -v claim="$claim" '$1 == "claim" && $2 == claim && $3 == "Pending" { print ($4 ~ /nil/ ? "none" : "named") }' "$STATE_DIR/objects") in
        none)
            printf 'storage final PersistentVolumeClaim %s names no StorageClass, and this Kubernetes cluster has no default one, so no volume is made. Set storageClass to one of those that kubectl get storageclass shows' "$claim"
            return
            ;;
        named)
            text=$(observe_last_event PersistentVolumeClaim "$claim" '' ProvisioningFailed '')
            if [ -n "$text" ]; then
                printf 'storage %s PersistentVolumeClaim %s gets no volume: %s' "$(classify_storage_class "$text")" "$claim" "$text"
                return
            fi
            ;;
    esac
    printf 'scheduling wait it has no node: %s' "$(text_quoted 3 "$unscheduled")"
}

# cause_of_crash ORDINAL POD UID: why its etcd has died, unless it runs again. The container's last state says so too, because the kubelet drops events when
# a pod has had many, and cgroup v2 kills the scripts together with etcd.
cause_of_crash() {
    local ended said verdict=final
    ended=$(awk -v pod="$2" '$1 == "ended" && $2 == pod' "$STATE_DIR/objects")
    said=$(cause_probe_output "$2" "$3")
    case $said in
        CRASHED*) ;;
        # It has crashed in the past, and waits for something else now.
        WAITING* | HELD* | REFUSED* | RECOVERY*) return 0 ;;
        *) said=$(text_quoted 4 "$ended") ;;
    esac
    if [ -z "$said" ] && [ "$(text_word 3 "$ended")" = OOMKilled ]; then
        said="CRASHED: the container was killed, out of memory. The data is safe. Raise resources.limits.memory and run pulumi up. See docs/troubleshooting.md, 'etcd keeps crashing'."
    fi
    if [ "${said%%:*}" != CRASHED ] || etcd_http_get "$(pod_metrics_url "$1")/metrics" >/dev/null; then return 0; fi
    if pods_is_outdated "$1"; then verdict='wait'; fi
    printf 'crash %s %s' "$verdict" "${said%% }"
}

# cause_probe_output POD UID: what a probe of that pod printed last.
cause_probe_output() {
    local said
    said=$(observe_last_event Pod "$1" "$2" Unhealthy 'Readiness probe failed: ')
    if [ -z "$said" ]; then said=$(observe_last_event Pod "$1" "$2" Unhealthy 'Startup probe failed: '); fi
    printf '%s' "${said#*probe failed: }"
}

# cause_of_running_pod ORDINAL POD UID: what a pod that runs says itself.
cause_of_running_pod() {
    local said why
    said=$(cause_probe_output "$2" "$3")
    case $said in
        REFUSED*) printf 'foreign final %s' "$said" && return ;;
    esac
    if [ -z "$(cluster_state_get formed)" ]; then
        case $(cluster_state_get "member-$1") in
            'foreign '*) printf 'foreign final REFUSED: its volume holds data of another cluster (identity %s); nothing was changed. kubectl describe pod %s shows what it says about that' "$(cluster_state_get "member-$1" | cut -d ' ' -f 2)" "$2" && return ;;
        esac
    fi
    why=$(cause_of_no_answer "$1")
    if [ -z "$why" ] && [ -n "$said" ]; then why="member wait $said"; fi
    printf '%s' "$why"
}

# cause_of_no_answer ORDINAL: why a pod that runs cannot be asked. Alone, a member does not need the names that others ask it by.
cause_of_no_answer() {
    local domain
    if ! dns_domain_is_wrong "$1"; then return 0; fi
    domain=$(dns_search_domain)
    printf 'domain final no name in the domain "%s" exists, neither that of the pod nor kubernetes.default.svc.%s: clusterDomain must be the domain of this Kubernetes cluster%s' \
        "$CLUSTER_DOMAIN" "$CLUSTER_DOMAIN" "${domain:+, which is \"$domain\" here}"
}

# cause_of_start POD UID: why its containers do not run, or are not ready.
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

# cause_text ORDINAL: prints what is known of why that pod is missing or not Ready, or nothing; see causes.sh.
cause_text() {
    awk -v ordinal="$1" '$1 == ordinal' "$STATE_DIR/causes" 2>/dev/null | cut -d ' ' -f 4- | cut -c 1-450 || true
}

# cause_text_or_hint ORDINAL: that, or else where to look.
cause_text_or_hint() {
    local text
    text=$(cause_text "$1")
    printf '%s' "${text:-see kubectl describe pod $SET_NAME-$1}"
}

# cause_in_parentheses ORDINAL: that about one that could not be made, or does not answer, in brackets; nothing when nothing is known.
cause_in_parentheses() {
    local text
    text=$(cause_text "$1")
    if [ -n "$text" ]; then printf ' (%s)' "$text"; fi
}
