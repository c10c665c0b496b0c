#!/bin/sh
# Health checks that must pass before the rollout restarts a healthy member.

# health_without_container: filters the ordinals on stdin to pods whose container is down; resets the others' unready timers.
health_without_container() {
    local i
    while read -r i; do
        if ! pods_is_running "$i"; then echo "$i"; else rm -f "$STATE_DIR/unready-$(pods_get uid "$i")"; fi
    done
}

# health_problems: prints the reasons why no healthy pod may be restarted, or nothing.
health_problems() {
    local i entry serving ready
    : >"$STATE_DIR/silent"
    # Query only Ready pods: looking up a pod that has no address would cache NXDOMAIN for 30 s.
    ready=$(pods_ready)
    # shellcheck disable=SC2086 # one word per ordinal
    serving=" $(etcd_serving $ready | tr '\n' ' ')"
    for i in $(pod_ordinals "$STS_REPLICAS"); do
        case $(pods_get state "$i") in
            True)
                case $serving in
                    *" $i "*) ;;
                    *)
                        echo "$i" >>"$STATE_DIR/silent"
                        printf '%s-%s is not serving%s; ' "$SET_NAME" "$i" "$(cause_in_parentheses "$i")"
                        ;;
                esac
                ;;
            Going) printf 'pod %s-%s is being stopped; ' "$SET_NAME" "$i" ;;
            '') printf 'pod %s-%s does not exist%s; ' "$SET_NAME" "$i" "$(cause_in_parentheses "$i")" ;;
            *) printf 'pod %s-%s is not Ready (%s); ' "$SET_NAME" "$i" "$(cause_text_or_hint "$i")" ;;
        esac
    done
    if [ "$(printf '%s' "$ready" | grep -c .)" -lt "$STS_REPLICAS" ]; then return 0; fi
    if ! etcd_ask_others "$STS_REPLICAS"; then
        printf 'no member answers: %s; ' "$CTL_ERROR"
        return
    fi
    disruption_member_problems
    for i in $(pod_ordinals "$STS_REPLICAS"); do
        entry=$(membership_by_name "$SET_NAME-$i")
        if [ -n "$entry" ] && ! pods_is_outdated "$i" && health_peer_url_is_due "$i" "$(membership_get peer-urls "$entry")"; then
            printf '%s-%s has not changed its peer URL to %s yet; ' "$SET_NAME" "$i" "$(pod_peer_url "$i")"
        fi
    done
    # shellcheck disable=SC2046 # one word per ordinal
    version_unreadable_data $(pods_outdated)
    # shellcheck disable=SC2046 # one word per ordinal
    version_v2_blockers $(pods_outdated)
}

# health_peer_url_is_due ORDINAL URL: whether this restarted member must change its peer URL, now URL, before the rollout continues. A
# member changes the scheme at once, but the host only after the lower ordinals, which restart last.
health_peer_url_is_due() {
    [ "${2%%:*}" != "$SCHEME" ] || { [ "$2" != "$(pod_peer_url "$1")" ] && [ -z "$(pods_outdated)" ]; }
}

# health_split_brain: prints the members that return no member list or a different one than ordinal 0. Two recovery generations
# can share a cluster ID and member names, but never the same member IDs.
health_split_brain() {
    local i members first=''
    for i in $(pod_ordinals "$STS_REPLICAS"); do
        if ! etcd_read_members "$(pod_client_url "$i")"; then
            printf '%s-%s did not return its member list: %s; ' "$SET_NAME" "$i" "$CTL_ERROR"
            return
        fi
        members="$CLUSTER $(membership_own_members | tr '\n' ' ')"
        if [ "$members" != "${first:=$members}" ]; then printf '%s-%s and %s-0 belong to different clusters; ' "$SET_NAME" "$i" "$SET_NAME"; fi
    done
}
