#!/bin/sh
# The checks and deletions that the rollout and the replacement of a lost member share.
#
# Sets: KUBE_ERROR

# disruption_member_problems [EXCEPT]: prints how LIST differs from one started voter for each desired ordinal, or nothing. The
# ordinal EXCEPT may be in any state.
disruption_member_problems() {
    local i entry
    for i in $(pod_ordinals "$STS_REPLICAS"); do
        entry=$(membership_by_name "$SET_NAME-$i")
        if [ "$i" != "${1:-}" ] && { ! membership_is_started "$entry" || membership_is_learner "$entry"; }; then
            printf '%s-%s is not a started voter in the member list; ' "$SET_NAME" "$i"
        fi
    done
    membership_own_members | while read -r i entry; do
        if [ "$i" -ge "$STS_REPLICAS" ]; then printf 'member %s of %s-%s has not left yet; ' "$entry" "$SET_NAME" "$i"; fi
    done
}

# disruption_read_deleted: writes the desired ordinals whose PVC is being deleted to the scratch file `deleted`. Fails with KUBE_ERROR.
disruption_read_deleted() {
    local i names=''
    for i in $(pod_ordinals "$STS_REPLICAS"); do names="$names datadir-$SET_NAME-$i"; done
    # shellcheck disable=SC2086 # one word per PVC
    kube get persistentvolumeclaims $names --ignore-not-found --no-headers -o custom-columns=NAME:.metadata.name,GOING:.metadata.deletionTimestamp >"$SCRATCH_DIR/pvcs" || return 1
    awk '$2 ~ /Z$/ { sub(/^.*-/, "", $1); print $1 }' "$SCRATCH_DIR/pvcs" >"$SCRATCH_DIR/deleted"
}

# disruption_others_stay ORDINAL: whether no other member's PVC is being deleted, as after a `member replace` that was killed. A member
# whose PVC is being deleted counts as missing. Fails with KUBE_ERROR.
disruption_others_stay() {
    local i
    disruption_read_deleted || return 1
    i=$(awk -v own="$1" '$1 != own { print; exit }' "$SCRATCH_DIR/deleted")
    KUBE_ERROR="the PVC of $SET_NAME-$i is being deleted. Next: etcd-cluster doctor -n $POD_NAMESPACE --name $SET_NAME"
    [ -z "$i" ]
}

# disruption_guard_data ORDINAL REFUSE...: call it before stopping that member's pod, because Kubernetes then releases a PVC that is being
# deleted. Unless a quorum serves without that volume, it calls REFUSE with a message. Fails with KUBE_ERROR if it cannot see the PVC.
disruption_guard_data() {
    local others ordinal="$1"
    shift
    disruption_read_deleted || return 1
    if ! grep -qx -e "$ordinal" "$SCRATCH_DIR/deleted"; then return 0; fi
    others=$(pods_ready "$ordinal")
    # shellcheck disable=SC2086 # one word per ordinal
    if [ "$(etcd_serving $others | wc -l)" -gt $((STS_REPLICAS / 2)) ]; then return 0; fi
    "$@" "refused to restart $SET_NAME-$ordinal: its PVC is being deleted, so its data would go with the pod, and no quorum serves without it. Do not stop that pod. Next: etcd-cluster doctor -n $POD_NAMESPACE --name $SET_NAME"
    return 1
}

# disruption_delete RESOURCE/NAME UID [GRACE_SECONDS]: deletes the object with that UID, never a successor. Succeeds if it is gone.
disruption_delete() {
    printf '{"apiVersion":"v1","kind":"DeleteOptions","preconditions":{"uid":"%s"}%s}' "$2" "${3:+,\"gracePeriodSeconds\":$3}" >"$SCRATCH_DIR/deletion"
    kube delete --raw "/api/v1/namespaces/$POD_NAMESPACE/$1" -f "$SCRATCH_DIR/deletion" >/dev/null ||
        text_contains '(NotFound)' "$KUBE_ERROR" || kube_is_conflict
}
