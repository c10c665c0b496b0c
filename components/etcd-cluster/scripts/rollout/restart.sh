#!/bin/sh
# Whom the rollout restarts, and how: a sick pod is deleted, a healthy one evicted.
#
# Sets: no globals

SUSPECT_REVISION_SECONDS=${SUSPECT_REVISION_SECONDS:-300}     # seconds that a container gets to start by itself while the newest revision may be a bad one

# restart_is_safe ORDINAL: whether the cluster can do without that member for a while. Not to serve is not to have no vote: a voter that
# waits for others does not serve either, and would be missed; but not when a person has given up the others, and the recovery is to run on this one.
restart_is_safe() {
    local serving
    if [ "$1" = "$(request_ordinal)" ] && ! etcd_serves "$1"; then return 0; fi
    # Who is about to leave may be needed until then.
    # shellcheck disable=SC2046 # one word an ordinal
    serving=$(etcd_serving $(pod_ordinals "$MOST_REPLICAS"))
    if [ -z "$serving" ]; then
        restart_is_safe_without_quorum "$1"
    else
        restart_keeps_quorum "$1" "$(printf '%s\n' "$serving" | grep -vcx -e "$1")"
    fi
}

# restart_keeps_quorum ORDINAL OTHERS: whether the quorum that there is stays without that member, when so many others serve: it has no
# vote, they are a majority of all that have one, or there are no more others. Members that are gone may have one still; where nobody tells (the
# password is another one), those that are wanted are taken for all.
restart_keeps_quorum() {
    local entry voters="$STS_REPLICAS"
    if etcd_ask_others "$STS_REPLICAS"; then
        entry=$(membership_by_name "$SET_NAME-$1")
        if [ -z "$entry" ] || membership_is_learner "$entry"; then return 0; fi
        voters=$(membership_voters_without none | wc -l)
        if [ "$2" -gt $((voters / 2)) ]; then return 0; fi
    fi
    [ "$2" -ge $((voters - 1)) ]
}

# restart_is_safe_without_quorum ORDINAL: without any quorum, whether that pod is none of those that could make one. An etcd that answers is one. One that
# is silent may be busy or frozen, or about to start after a reboot of its node: it is replaced only while nothing speaks against the new
# revision, which it could not come back from; or when its container does not run for minutes.
restart_is_safe_without_quorum() {
    if etcd_http_get "$(pod_metrics_url "$1")/metrics" >/dev/null; then return 1; fi
    if ! restart_new_revision_is_suspect; then return 0; fi
    [ "$(pods_field "$1" 5)" != yes ] && clock_elapsed "$(restart_unready_since "$1")" "$SUSPECT_REVISION_SECONDS"
}

# restart_unready_since ORDINAL: since when that pod is not Ready, by this script's own clock. It begins anew when the kubelet is back after a reboot, and
# starts the container.
restart_unready_since() {
    clock_first_seen "$STATE_DIR/unready-$(pods_field "$1" 2)" "$(pods_field "$1" 5)"
}

# restart_new_revision_is_suspect: whether a pod of the newest revision does not run, or its etcd is silent.
restart_new_revision_is_suspect() {
    local i
    for i in $(pod_ordinals "$STS_REPLICAS"); do
        if [ "$(pods_field "$i" 3)" != "$REVISION" ]; then continue; fi
        if [ "$(pods_field "$i" 5)" != yes ] || ! etcd_http_get "$(pod_metrics_url "$i")/metrics" >/dev/null; then return 0; fi
    done
    return 1
}

# restart_pick_unready ORDINALS...: prints the first of these outdated pods that is not Ready for a while already, by this script's own clock, and
# that can be done without.
restart_pick_unready() {
    local i uid
    for i in "$@"; do
        uid=$(pods_field "$i" 2)
        case $(pods_field "$i" 4) in
            True | Going)
                rm -f "$STATE_DIR/unready-$uid"
                continue
                ;;
        esac
        if clock_elapsed "$(restart_unready_since "$i")" "$UNREADY_SECONDS" && [ -z "$(version_unreadable_data "$i")$(version_v2_blockers "$i")" ] && restart_is_safe "$i"; then
            echo "$i"
            return
        fi
    done
}

# restart_unready_pod ORDINALS...: deletes the pod of the first of these that is sick; fails when none is.
restart_unready_pod() {
    local ordinal
    ordinal=$(restart_pick_unready "$@")
    if [ -z "$ordinal" ]; then return 1; fi
    log_status "replacing $SET_NAME-$ordinal, which is outdated and not Ready: $(cause_text_or_hint "$ordinal")"
    kube delete pod "$SET_NAME-$ordinal" --wait=false >/dev/null || log "not deleted: $KUBE_ERROR"
    # One at a time: the others get their time anew.
    rm -f "$STATE_DIR"/unready-*
}

# restart_pick_next: prints the ordinal of the outdated pod to restart now: followers first, the leader last.
restart_pick_next() {
    local i leader=''
    for i in $(pods_outdated); do
        if etcd_read_metrics "$(pod_metrics_url "$i")" && [ "$IS_LEADER" = 1 ]; then
            leader=$i
        else
            echo "$i"
            return
        fi
    done
    echo "$leader"
}

# restart_evict ORDINAL: asks for the end of exactly the pod that was surveyed, if the disruption budget allows one now. Of one or two
# members none can stop without the quorum, and the budget would never allow it: there it is a plain deletion.
restart_evict() {
    local path uid
    if [ "$STS_REPLICAS" -le 2 ]; then
        kube delete pod "$SET_NAME-$1" --wait=false >/dev/null
        return
    fi
    uid=$(pods_field "$1" 2)
    path="/api/v1/namespaces/$POD_NAMESPACE/pods/$SET_NAME-$1/eviction"
    printf '{"apiVersion":"policy/v1","kind":"Eviction","metadata":{"name":"%s","namespace":"%s"},"deleteOptions":{"preconditions":{"uid":"%s"}}}' \
        "$SET_NAME-$1" "$POD_NAMESPACE" "$uid" >"$STATE_DIR/eviction"
    kube create --raw "$path" -f "$STATE_DIR/eviction" >/dev/null
}
