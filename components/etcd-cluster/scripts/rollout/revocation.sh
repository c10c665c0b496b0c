#!/bin/sh
# Ends the streams of revoked access. etcd checks a watch only when it starts, and cannot close a user's connections, so every member
# restarts etcd inside its pod. The need is kept in the cluster-state ConfigMap, where it outlives this Job:
#
#   1  before access is taken away, `revoked` becomes `pending`; afterwards, a new value
#   2  a member whose etcd started under that value, for whatever reason, copies it to `revoked-N`
#   3  while the cluster is healthy, this Job holds the lock, and names one of the other members in `restart`
#
# member/reconcile/streams.sh is the members' side. With auth off, no access can be taken away.
#
# A change to simple tokens is a revocation too. From each login at a member with JWTs, the others derive a token without a random
# part, and only a restart discards it.

ROTATION=${ROTATION:-}                    # during a rotation, a fingerprint of the new root password

# revocation_begin: records that access is about to be taken away. Fails with KUBE_ERROR.
revocation_begin() {
    if [ "$AUTH" = off ] || revocation_is_pending; then return 0; fi
    : >"$STATE_DIR/revoking"
    cluster_state_set revoked pending && cluster_state_read
}

# revocation_begin_for_tokens: begins a revocation while a pod is still to change to simple tokens. Fails with KUBE_ERROR.
revocation_begin_for_tokens() {
    if revocation_changes_tokens && [ -n "$(pods_outdated)" ]; then revocation_begin; fi
}

# revocation_changes_tokens: whether the newest revision has simple tokens, and a pod may have run without them: this Job has seen one,
# or has found a revocation that a lost pod of it may have begun for that.
revocation_changes_tokens() {
    local simple='"name":"ETCD_AUTH_TOKEN", "value":"simple"'
    grep -qsF "$simple" "$STATE_DIR/template-${REVISION:-}" || return 1
    grep -LF "$simple" "$STATE_DIR"/template-* | grep -q . || { revocation_is_pending && [ ! -e "$STATE_DIR/revoking" ]; }
}

# revocation_is_pending: whether a revocation has begun, and is not known to be complete.
revocation_is_pending() {
    [ "$(cluster_state_get revoked)" = pending ]
}

# revocation_is_unrecorded: whether revocation_record has work to do. The members rotate the root password by themselves.
revocation_is_unrecorded() {
    if revocation_changes_tokens && [ "$(pods_updated_uids | wc -l)" -lt "$STS_REPLICAS" ]; then return 1; fi
    revocation_is_pending || { [ "$AUTH" != off ] && [ -n "$ROTATION" ] && [ "$(cluster_state_get rotated)" != "$ROTATION" ]; }
}

# revocation_record: call it when etcd has the desired users and accepts the desired root password. Fails with KUBE_ERROR.
revocation_record() {
    if ! revocation_is_unrecorded; then return 0; fi
    cluster_state_set revoked "$(cluster_state_get version)" && cluster_state_ensure rotated "$ROTATION" && cluster_state_read
}

# revocation_members_due: prints the ordinals that have not restarted since the last revocation, highest first. It prints nothing
# before the cluster state was read.
revocation_members_due() {
    local i revoked
    revoked=$(cluster_state_get revoked 2>/dev/null) || true
    if [ -z "$revoked" ]; then return 0; fi
    for i in $(pod_ordinals "$STS_REPLICAS" | sort -rn); do
        if [ "$(cluster_state_get "revoked-$i")" != "$revoked" ]; then echo "$i"; fi
    done
}

# revocation_release: withdraws the last request, and releases the lock. Fails with KUBE_ERROR.
revocation_release() {
    if [ -z "$(cluster_state_get restart)" ]; then return 0; fi
    lock_rewrite ''
    cluster_state_set restart ''
}

# revocation_warning: prints, after a space, the members that may still serve revoked access.
revocation_warning() {
    local due
    due=$(revocation_members_due | sed "s/^/ $SET_NAME-/" | tr -d '\n')
    if [ -z "$due" ] || revocation_is_pending; then return 0; fi
    printf ' Access was revoked, but its open watches continue until these members have restarted:%s.' "$due"
}
