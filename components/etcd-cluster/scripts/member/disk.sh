#!/bin/sh
# The files on the volume that identify its data: the owner, the member ID, the cluster ID and the recovery generation.

# disk_has_wal: whether etcd has ever started on this volume. etcd also goes by the WAL, not by the directory. Waits while the
# volume is unreadable.
disk_has_wal() {
    local wal
    volume_await_readable
    for wal in "$DATA_DIR"/member/wal/*.wal; do
        if [ -e "$wal" ]; then return 0; fi
    done
    return 1
}

# disk_expected_identity: prints the identity that this cluster's data must have.
disk_expected_identity() {
    printf '%s' "$INITIAL_CLUSTER_TOKEN" | sha256sum | cut -c 1-64
}

# disk_record_owner: records that the data belongs to this cluster, this ordinal and this namespace.
disk_record_owner() {
    file_write "$DATA_ROOT/identity" "$(disk_expected_identity)" && file_write "$DATA_ROOT/ordinal" "$ORDINAL" &&
        file_write "$DATA_ROOT/namespace" "$POD_NAMESPACE"
}

# disk_is_from_other_namespace: whether the data was copied from another namespace. It has the addresses of the members there.
disk_is_from_other_namespace() {
    file_first_line "$DATA_ROOT/namespace"
    [ -n "$LINE" ] && [ "$LINE" != "$POD_NAMESPACE" ]
}

# disk_record_member ID: assigns this volume to the member ID. The data directory has no WAL at this point, so it can be deleted.
disk_record_member() {
    rm -rf "$DATA_DIR"
    rm -f "$DATA_ROOT/cluster-id" "$DATA_ROOT/inherited"
    disk_record_owner && file_write_durable "$DATA_ROOT/member-id" "$1"
}

# disk_record_member_id: records the member ID that etcd reports, so that adopted data has one too.
disk_record_member_id() {
    file_first_line "$DATA_ROOT/member-id"
    if [ "$LINE" != "$SERVER_ID" ]; then file_write_durable "$DATA_ROOT/member-id" "$SERVER_ID"; fi
}

# disk_forget_member: removes the state files of a member whose data directory is gone. `inherited` stays for a recovery's copy of it.
disk_forget_member() {
    rm -f "$DATA_ROOT/member-id" "$DATA_ROOT/cluster-id" "$DATA_ROOT/epoch" "$DATA_ROOT/held" "$DATA_ROOT/newer-life" "$DATA_ROOT/joining" "$DATA_ROOT/recovering" "$DATA_ROOT/forced"
}

# disk_nonce: prints the random value that identifies this volume, and creates it on first use.
disk_nonce() {
    if [ ! -s "$DATA_ROOT/formation-nonce" ]; then
        file_write_durable "$DATA_ROOT/formation-nonce" "$(head -c 16 /dev/urandom | sha256sum | cut -c 1-32)"
    fi
    cat "$DATA_ROOT/formation-nonce"
}

# disk_generation: prints the recovery request that started this volume's generation, or nothing.
disk_generation() {
    file_read "$DATA_ROOT/life"
}

# disk_cluster_id: prints the ID of the data's cluster. If the volume does not record one, the cluster state's ID is used.
disk_cluster_id() {
    local id
    id=$(file_read "$DATA_ROOT/cluster-id")
    printf '%s' "${id:-$(cluster_state_cluster_id)}"
}

# disk_recovery_started: whether a recovery or restore is in progress on this volume.
disk_recovery_started() {
    [ -e "$DATA_ROOT/recovering" ] || [ -e "$DATA_ROOT/restoring" ]
}

# disk_ask_cluster: reads the cluster state and the StatefulSet, then calls etcd_ask_others for the data's cluster.
disk_ask_cluster() {
    cluster_state_read_with_statefulset && etcd_ask_others "$(cluster_state_max_members)" "$(disk_cluster_id)"
}

# disk_record_cluster_id: records the cluster ID that etcd reports.
disk_record_cluster_id() {
    local id
    id=$(disk_query_cluster_id)
    if [ "$id" = unknown ] || [ "$id" = "$(file_read "$DATA_ROOT/cluster-id")" ]; then return 0; fi
    file_write_durable "$DATA_ROOT/cluster-id" "$id"
}

# disk_query_cluster_id: prints the local etcd's cluster ID. The peer port reports it without a login; with TLS that port is open
# only to peers, so it logs in as root.
disk_query_cluster_id() {
    local decimal
    if [ -n "$TLS_DIR" ]; then
        decimal=$(etcd_ctl "$LOCAL_CLIENT_URL" endpoint status -w fields | awk '$1 == "\"ClusterID\"" { print $3 }')
        if text_is_number "$decimal"; then printf '%x' "$decimal"; else echo unknown; fi
        return
    fi
    timeout "$HTTP_SECONDS" wget -S -q -O /dev/null "http://$LOCAL_ADDRESS:$PEER_PORT/members" 2>&1 |
        awk 'tolower($1) == "x-etcd-cluster-id:" { print $2; found = 1 } END { if (!found) print "unknown" }' | tr -d '\r'
}
