#!/bin/sh
# Tracks in the cluster-state ConfigMap which client users etcd has, so that they can be named while etcd has no quorum.

LOGINS=${LOGINS:-}                        # a hash of the `clients` setting, then the user names; empty without clients

# logins_are_applied: whether etcd has the desired users. A recovery may have brought back users that were deleted.
logins_are_applied() {
    [ "$(cluster_state_get logins)" = "$LOGINS" ] && logins_survived_recovery
}

# logins_survived_recovery: whether the users were last applied in the current recovery generation.
logins_survived_recovery() {
    [ "$(cluster_state_get logins-recovered)" = "$(cluster_state_get recovered)" ]
}

# logins_record AUTH_REVISION: records that etcd has the desired users as of that revision, which may be empty. Fails with KUBE_ERROR.
logins_record() {
    cluster_state_ensure logins-revision "${1:-}" && cluster_state_ensure logins "$LOGINS" &&
        cluster_state_ensure logins-recovered "$(cluster_state_get recovered)"
}

# logins_warning: prints, after a space, the access that the settings revoke but that etcd still grants.
logins_warning() {
    local user removed=''
    if [ ! -e "$STATE_DIR/cluster-state.$$" ] || logins_are_applied; then return 0; fi
    for user in $(cluster_state_get logins | cut -d ' ' -f 2-); do
        if ! text_contains " $user " " $LOGINS "; then removed="$removed $user"; fi
    done
    if [ -n "$removed" ]; then
        printf ' These removed logins are still valid, until pulumi up reaches a quorum:%s.' "$removed"
    elif ! logins_survived_recovery; then
        printf ' All logins in the recovered data are valid, even removed ones, until pulumi up reaches a quorum.'
    elif [ -n "$(cluster_state_get logins)" ]; then
        printf ' The client users keep their previous permissions until pulumi up reaches a quorum.'
    fi
}
