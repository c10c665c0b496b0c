#!/bin/sh
# The way back to the minor before, which etcd has since 3.6: it brings the data into the older form first, while the newer version still
# runs. A duty of a running etcd, and what the rollout waits for.
#
# Pulumi's request has the minor that is wanted. Members do this, not the rollout, whose image already is the older one. For the rollout
# they write into the marker: storage-N, which minor can read the data of that ordinal, and downgrade, which minor etcd was asked to go back
# to, or `not begun: ` and why.
#
# Sets: no globals

# downgrade_reconcile: one look, with a marker just read. While an older minor is wanted the rollout waits for what is told here.
downgrade_reconcile() {
    local wanted server cluster
    wanted=$(cluster_state_get etcd-minor)
    if [ -z "$wanted" ] || ! etcd_http_get "$LOCAL_CLIENT_URL/version" >"$STATE_DIR/versions.$$"; then return 0; fi
    server=$(downgrade_reported_minor etcdserver)
    cluster=$(downgrade_reported_minor etcdcluster)
    if text_is_older_minor "$wanted" "$server"; then
        round_poll_soon
        if [ "$IS_LEADER" = 1 ] && [ "$cluster" != "$wanted" ]; then downgrade_enable "$wanted"; fi
        cluster_state_set_if_changed "storage-$ORDINAL" "$(downgrade_reported_minor storage)"
    else
        # The etcdctl of an older minor may have no such command, and the leader may be of one.
        if [ "$server" = "$wanted" ]; then downgrade_cancel "$cluster" "$wanted"; fi
        cluster_state_set_if_changed "storage-$ORDINAL" ''
    fi
    if text_is_older_minor "$server" 3.6; then v2_publish "$wanted"; else cluster_state_set_if_changed "v2-$ORDINAL" ''; fi
}

# downgrade_reported_minor KEY: one of the versions that etcd has just told, as 3.6.
downgrade_reported_minor() {
    sed -n "s/.*\"$1\":\"\([0-9]*[.][0-9]*\)[.].*/\1/p" "$STATE_DIR/versions.$$"
}

# downgrade_enable MINOR: etcd is asked until it agrees, and says why it does not.
downgrade_enable() {
    if [ "$(cluster_state_get downgrade)" = "$1" ]; then return 0; fi
    if ! etcd_ctl "$LOCAL_CLIENT_URL" downgrade enable "$1" >/dev/null; then
        case $CTL_ERROR in
            *'in progress'*) ;;
            *)
                cluster_state_set_if_changed downgrade "not begun: $(printf '%s' "$CTL_ERROR" | tr -d '\\"')"
                return 0
                ;;
        esac
    fi
    log "etcd brings its data into the form of $1"
    cluster_state_set_if_changed downgrade "$1"
}

# downgrade_cancel CLUSTER WANTED: nobody wants an older minor any more, or all have it. One that was begun and taken back must be called off, or etcd
# brings the cluster to the older version and leaves it there. etcd does not tell whether there is one, and may fail to end it without a word:
# so it is asked for as long as the cluster is older than it should be, also while an upgrade is half way.
downgrade_cancel() {
    if text_is_older_minor "$1" "$2"; then
        if ! round_is_my_turn || ! clock_every 60 end-downgrade; then return 0; fi
    elif [ "$IS_LEADER" != 1 ]; then
        # Half way down the others still need to know.
        return 0
    elif ! text_is_older_minor "$(cluster_state_get downgrade)" "$2"; then
        cluster_state_set_if_changed downgrade ''
        return 0
    fi
    if ! etcd_ctl "$LOCAL_CLIENT_URL" downgrade cancel >/dev/null; then
        case $CTL_ERROR in
            *'no inflight'*) ;;
            *)
                log "downgrade cancel: $CTL_ERROR"
                return 0
                ;;
        esac
    fi
    cluster_state_set_if_changed downgrade ''
}
