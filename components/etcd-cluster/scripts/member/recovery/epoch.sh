#!/bin/sh
# Detects a volume rollback: a volume restored from an older copy, under the same member ID. Such a member has forgotten writes
# that it acknowledged, so its vote could lose them.
#
# The epoch is a counter on the volume. It is incremented before each start of etcd, after each clean stop and every EPOCH_SECONDS,
# always past the value in the cluster-state ConfigMap, and is published there only afterwards. So only a volume that was rolled
# back can be behind the ConfigMap, and fence.sh keeps etcd from starting on it. The rollback is also recorded on the volume, so
# that losing or restoring the ConfigMap does not lift the fence. If the API server is unreachable, a volume without that record
# starts, because a restart must not depend on Kubernetes. The epoch continues when an ordinal gets a new volume or member ID, so
# that the previous volume also counts as rolled back.

# epoch_on_volume: prints the volume's epoch, or 0.
epoch_on_volume() {
    local epoch
    epoch=$(file_read "$DATA_ROOT/epoch")
    if text_is_number "$epoch"; then echo "$epoch"; else echo 0; fi
}

# epoch_increment: durably raises the epoch past every value known for this ordinal, under any member ID. It does not publish it.
epoch_increment() {
    local last seen
    rm -f "$STATE_DIR/epoch-published"
    last=$(epoch_on_volume)
    seen=$(epoch_last_seen)
    if [ "$seen" -gt "$last" ]; then last=$seen; fi
    file_write_durable "$DATA_ROOT/epoch" $((last + 1))
}

# epoch_publish: writes the epoch to the cluster-state ConfigMap. The member ID beside it is only informational.
epoch_publish() {
    local line
    line=$(epoch_record_prefix)
    if cluster_state_set "epoch-$ORDINAL" "$line"; then file_write "$STATE_DIR/epoch-published" "$line"; fi
}

# epoch_reconcile: increments the epoch every EPOCH_SECONDS, and whenever the ConfigMap has a different one because it was recreated
# or restored. Publishes it soon afterwards.
epoch_reconcile() {
    if { clock_every "$EPOCH_SECONDS" raise-epoch || { [ "$CLUSTER_STATE_SEEN" = yes ] && [ "$(epoch_last_seen)" != "$(epoch_on_volume)" ]; }; } && [ -e "$STATE_DIR/epoch-published" ]; then
        epoch_increment || return 0
    fi
    if [ ! -e "$STATE_DIR/epoch-published" ] && clock_every 5 publish-epoch; then epoch_publish || true; fi
}

# epoch_last_seen: prints this ordinal's highest epoch according to the ConfigMap and the volume's rollback record, or 0.
epoch_last_seen() {
    local seen
    seen=$(
        {
            cluster_state_get "epoch-$ORDINAL" | cut -d ' ' -f 2
            file_read "$DATA_ROOT/held" | sed -n "s/^$(epoch_record_prefix) \([0-9]*\) .*/\1/p"
        } | grep -x '[0-9]\{1,15\}' | sort -n | tail -n 1
    )
    echo "${seen:-0}"
}

# epoch_record_prefix: prints "MEMBER_ID EPOCH", with which a rollback record for the current data starts. A record with another start
# is stale, because etcd has run since.
epoch_record_prefix() {
    echo "$(file_read "$DATA_ROOT/member-id") $(epoch_on_volume)"
}

# epoch_is_rolled_back: whether this volume was seen with a higher epoch. A volume without an epoch was never tracked.
epoch_is_rolled_back() {
    local own
    own=$(epoch_on_volume)
    [ "$own" -gt 0 ] && [ "$(epoch_last_seen)" -gt "$own" ]
}

# epoch_record_rollback: records the last seen epoch on the volume, with the current acceptVolumes value. That value predates this
# rollback, so it must not count as accepting it.
epoch_record_rollback() {
    local line
    # Without size-at-formation the request ConfigMap was not read, so acceptVolumes is unknown.
    if [ -z "$(cluster_state_get size-at-formation)" ]; then return 0; fi
    line="$(epoch_record_prefix) $(epoch_last_seen)"
    case $(file_read "$DATA_ROOT/held") in
        "$line "*) ;;
        *) file_write_durable "$DATA_ROOT/held" "$line $(cluster_state_get accept-volumes)" ;;
    esac
}

# epoch_rollback_accepted: whether the user has changed acceptVolumes since the rollback was recorded.
epoch_rollback_accepted() {
    local value
    value=$(cluster_state_get accept-volumes)
    if [ -z "$value" ]; then return 1; fi
    case $(file_read "$DATA_ROOT/held") in
        '' | *" $value") return 1 ;;
    esac
}

# epoch_accepted_request: prints the recovery request that acceptVolumes stands for on this volume. Prints nothing once any recovery
# has begun, so that one value cannot replace a recovered cluster again.
epoch_accepted_request() {
    if [ -z "$(cluster_state_get accept-volumes)" ] || generation_differs; then return 0; fi
    echo "$ORDINAL accepted-$(echo "$(cluster_state_get accept-volumes) $(disk_generation)" | sha256sum | cut -c 1-12)"
}
