#!/bin/sh
# What this volume records about its data: the owner, the member ID, the cluster ID and the recovery generation.
#
# Sets: no globals

# disk_has_wal: whether etcd has ever started on this disk. This, not the folder, is what etcd itself means by "initialised". Waits while
# that cannot be told.
disk_has_wal() {
    local wal
    volume_await_readable
    for wal in "$DATA_DIR"/member/wal/*.wal; do
        if [ -e "$wal" ]; then return 0; fi
    done
    return 1
}

# disk_expected_identity: what this cluster's data must carry.
disk_expected_identity() {
    printf '%s' "$INITIAL_CLUSTER_TOKEN" | sha256sum | cut -c 1-64
}

# disk_record_owner: the data on the volume is this cluster's and this pod's.
disk_record_owner() {
    file_write "$DATA_ROOT/identity" "$(disk_expected_identity)" && file_write "$DATA_ROOT/ordinal" "$ORDINAL"
}

# disk_record_member ID: from now on this disk is that member's, of this cluster. Without a WAL nothing in the data folder ever counted.
disk_record_member() {
    rm -rf "$DATA_DIR"
    rm -f "$DATA_ROOT/cluster-id"
    disk_record_owner && file_write_durable "$DATA_ROOT/member-id" "$1"
}

# disk_record_member_id: the ID that the data really carries; taken from etcd itself, so data from elsewhere has one too.
disk_record_member_id() {
    file_first_line "$DATA_ROOT/member-id"
    if [ "$LINE" != "$SERVER_ID" ]; then file_write_durable "$DATA_ROOT/member-id" "$SERVER_ID"; fi
}

# disk_forget_member: the notes about the member whose data is here no more.
disk_forget_member() {
    rm -f "$DATA_ROOT/member-id" "$DATA_ROOT/cluster-id" "$DATA_ROOT/epoch" "$DATA_ROOT/held" "$DATA_ROOT/newer-life" "$DATA_ROOT/joining" "$DATA_ROOT/recovering" "$DATA_ROOT/forced"
}

# disk_nonce: prints the random number that tells this disk from any other, made when first asked.
disk_nonce() {
    if [ ! -s "$DATA_ROOT/formation-nonce" ]; then
        file_write_durable "$DATA_ROOT/formation-nonce" "$(head -c 16 /dev/urandom | sha256sum | cut -c 1-32)"
    fi
    cat "$DATA_ROOT/formation-nonce"
}

# disk_generation: prints the request that the life on this disk came of, or nothing.
disk_generation() {
    file_read "$DATA_ROOT/life"
}

# disk_cluster_id: prints the ID of the cluster that the data here is of; where that was never noted, the one of the marker just read.
disk_cluster_id() {
    local id
    id=$(file_read "$DATA_ROOT/cluster-id")
    printf '%s' "${id:-$(cluster_state_cluster_id)}"
}

# disk_recovery_started: whether a recovery has just begun here.
disk_recovery_started() {
    [ -e "$DATA_ROOT/recovering" ] || [ -e "$DATA_ROOT/restoring" ]
}

# disk_ask_cluster: etcd_ask_others of all ordinals that may hold a voter of the cluster that the data here is of, as marker and StatefulSet, which
# are read for it, know them.
disk_ask_cluster() {
    cluster_state_read_with_statefulset && etcd_ask_others "$(cluster_state_max_members)" "$(disk_cluster_id)"
}

# disk_record_cluster_id: the ID of the cluster that the data here is of, taken from etcd itself.
disk_record_cluster_id() {
    local id
    id=$(disk_query_cluster_id)
    if [ "$id" = unknown ] || [ "$id" = "$(file_read "$DATA_ROOT/cluster-id")" ]; then return 0; fi
    file_write_durable "$DATA_ROOT/cluster-id" "$id"
}

# disk_query_cluster_id: as etcd's peers tell it each other, without a login. With TLS they tell nobody else; there it is asked as root.
disk_query_cluster_id() {
    local decimal
    if [ -n "$TLS_DIR" ]; then
        decimal=$(etcd_ctl "$LOCAL_CLIENT_URL" endpoint status -w fields | awk '$1 == "\"ClusterID\"" { print $3 }')
        if text_is_number "$decimal"; then printf '%x' "$decimal"; else echo unknown; fi
        return
    fi
    timeout 3 wget -S -q -O /dev/null "http://$LOCAL_ADDRESS:$PEER_PORT/members" 2>&1 |
        awk 'tolower($1) == "x-etcd-cluster-id:" { print $2; found = 1 } END { if (!found) print "unknown" }' | tr -d '\r'
}
