#!/bin/sh
# The lock that lets only one Job or command disrupt a member at a time; `etcd-cluster` takes it too. It is the key `lock` of the
# cluster-state ConfigMap: "VERSION HOLDER", or only "VERSION" while it is free, so every write changes it.
#
# A Job calls lock_observe, checks the members, and then calls lock_take. lock_take succeeds only if the value is unchanged, which shows
# that no other holder has disrupted a member since the checks began.
#
# Sets: KUBE_ERROR LOCK_SEEN

LOCK_SECONDS=${LOCK_SECONDS:-60}          # a lock that keeps its value for this long has lost its holder
LOCK_SEEN=''

# lock_observe: records the lock's value from the last cluster_state_read in LOCK_SEEN.
lock_observe() {
    LOCK_SEEN=$(cluster_state_get lock)
}

# lock_holder: prints the lock's holder from the last cluster_state_read, or nothing.
lock_holder() {
    cluster_state_get lock | cut -s -d ' ' -f 2-
}

# lock_take: takes the lock; fails with KUBE_ERROR.
lock_take() {
    local holder
    cluster_state_read || return 1
    holder=$(lock_holder)
    KUBE_ERROR="${holder:-another disruption} holds the lock, or has just held it"
    if [ "$(cluster_state_get lock)" != "$LOCK_SEEN" ]; then return 1; fi
    if [ "${holder:-pod $POD_NAME}" != "pod $POD_NAME" ]; then
        clock_elapsed "$(clock_first_seen "$STATE_DIR/lock" "$LOCK_SEEN")" "$LOCK_SECONDS" || return 1
    fi
    lock_write "pod $POD_NAME"
}

# lock_write HOLDER: sets the holder, unless the ConfigMap has changed since the last cluster_state_read.
lock_write() {
    cluster_state_set lock "$(cluster_state_get version)${1:+ $1}" "$(cluster_state_get version)"
}

# lock_rewrite HOLDER: renews this pod's lock, or releases it if HOLDER is empty. The members write other keys, so it retries.
# A lock that cannot be released expires.
lock_rewrite() {
    local try
    # shellcheck disable=SC2034 # `try` only counts the attempts
    for try in 1 2 3; do
        if cluster_state_read && { [ "$(lock_holder)" != "pod $POD_NAME" ] || lock_write "$1"; }; then return 0; fi
    done
}

# lock_run COMMAND...: runs a command of a few seconds under the lock; fails with KUBE_ERROR.
lock_run() {
    local error code=0
    lock_take || return 1
    "$@" || code=$?
    error=$KUBE_ERROR
    lock_rewrite ''
    KUBE_ERROR=$error
    return "$code"
}
