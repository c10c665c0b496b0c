#!/bin/sh
# Downgrade to the previous minor version (etcd 3.6 and later). etcd first converts its data while the newer version still runs.
#
# The request ConfigMap names the desired minor. Members drive the downgrade because the rollout Job already has the older image.
# They report to the Job through the cluster-state ConfigMap: `storage-N` is the minor that can read ordinal N's data, and
# `downgrade` is the target minor, or `not begun: ` and the reason.

# downgrade_reconcile: starts, tracks or cancels a downgrade, and publishes its progress, for which the rollout waits.
downgrade_reconcile() {
    local desired server cluster
    desired=$(cluster_state_get etcd-minor)
    if [ -z "$desired" ] || ! etcd_http_get "$LOCAL_CLIENT_URL/version" >"$SCRATCH_DIR/versions.$$"; then return 0; fi
    server=$(downgrade_reported_minor etcdserver)
    cluster=$(downgrade_reported_minor etcdcluster)
    if text_is_older_minor "$desired" "$server"; then
        round_poll_soon
        if [ "$IS_LEADER" = 1 ] && [ "$cluster" != "$desired" ]; then downgrade_enable "$desired"; fi
        cluster_state_set_if_changed "storage-$ORDINAL" "$(downgrade_reported_minor storage)"
    else
        # Every member of the desired minor may cancel, because the leader may run an older minor whose etcdctl lacks the command.
        if [ "$server" = "$desired" ]; then downgrade_cancel "$cluster" "$desired"; fi
        cluster_state_set_if_changed "storage-$ORDINAL" ''
    fi
    if text_is_older_minor "$server" 3.6; then v2_publish "$desired"; else cluster_state_set_if_changed "v2-$ORDINAL" ''; fi
}

# downgrade_reported_minor KEY: prints the minor, such as 3.6, of that field in etcd's last /version response.
downgrade_reported_minor() {
    sed -n "s/.*\"$1\":\"\([0-9]*[.][0-9]*\)[.].*/\1/p" "$SCRATCH_DIR/versions.$$"
}

# downgrade_enable MINOR: asks etcd to start the downgrade, and publishes the reason if etcd refuses.
downgrade_enable() {
    if [ "$(cluster_state_get downgrade)" = "$1" ]; then return 0; fi
    if ! etcd_ctl "$LOCAL_CLIENT_URL" downgrade enable "$1" >/dev/null && ! text_contains 'in progress' "$CTL_ERROR"; then
        cluster_state_set_if_changed downgrade "not begun: $(printf '%s' "$CTL_ERROR" | tr -d '\\"')"
        return 0
    fi
    log "etcd is converting its data to the $1 format"
    cluster_state_set_if_changed downgrade "$1"
}

# downgrade_cancel CLUSTER DESIRED: cleans up after a finished or withdrawn downgrade. A withdrawn one must be cancelled, or etcd
# leaves the cluster at the older version. etcd does not report whether one is in progress, and may silently fail to cancel it. So
# the cancellation is repeated while the cluster version is below DESIRED, even in the middle of an upgrade.
downgrade_cancel() {
    if text_is_older_minor "$1" "$2"; then
        if ! round_is_my_turn || ! clock_every 60 end-downgrade; then return 0; fi
    elif [ "$IS_LEADER" != 1 ]; then
        # In the middle of a downgrade, the other members still need the key `downgrade`.
        return 0
    elif ! text_is_older_minor "$(cluster_state_get downgrade)" "$2"; then
        cluster_state_set_if_changed downgrade ''
        return 0
    fi
    if ! etcd_ctl "$LOCAL_CLIENT_URL" downgrade cancel >/dev/null && ! text_contains 'no inflight' "$CTL_ERROR"; then
        log "downgrade cancel: $CTL_ERROR"
        return 0
    fi
    cluster_state_set_if_changed downgrade ''
}
