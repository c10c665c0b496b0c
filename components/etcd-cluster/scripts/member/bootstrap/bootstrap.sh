#!/bin/sh
# How a cluster begins: `--initial-cluster-state new` needs proof that no data exists anywhere.
#
# "Nobody answered" is no proof. The proof is the marker, a ConfigMap outside every disk: it says that the cluster never
# formed, and every ordinal, also one that joins later, has reported there that its disk is empty. Each report carries a nonce that lies on
# that disk. Before etcd starts for the first time the report becomes "started"; from then on this ordinal may use `new`
# only on the same disk. So a disk lost half way never votes again under its old ID.
#
# Sets: no globals

# bootstrap_token: what etcd derives the IDs of cluster and members from: the stack's token, and the number of this formation in the marker
# just read, so that no two formations have an ID in common. A marker from before has none, and neither have the IDs of its cluster.
bootstrap_token() {
    local number
    number=$(cluster_state_get formation)
    printf '%s' "$INITIAL_CLUSTER_TOKEN${number:+ $number}"
}

# bootstrap_member_id: the ID that etcd gives this ordinal when the cluster forms: the first 8 bytes of SHA-1 over its peer
# URL and the token, in hex without leading zeros.
bootstrap_member_id() {
    printf '%s%s' "$(pod_peer_url "$ORDINAL")" "$(bootstrap_token)" | sha1sum | cut -c 1-16 | sed 's/^0*//'
}

# bootstrap_initial_cluster COUNT: the static list of the first COUNT ordinals for --initial-cluster.
bootstrap_initial_cluster() {
    local i sep=''
    for i in $(pod_ordinals "$1"); do
        printf '%s%s-%s=%s' "$sep" "$SET_NAME" "$i" "$(pod_peer_url "$i")"
        sep=,
    done
}

# bootstrap_step: one step towards a new cluster, with an unformed marker just read. Succeeds when etcd may start.
bootstrap_step() {
    local size nonce
    size=$(cluster_state_get initialClusterSize)
    if ! bootstrap_no_restore_running; then return 1; fi
    nonce=$(disk_nonce) || true
    case $(cluster_state_get "member-$ORDINAL") in
        "started ${nonce:-none}") bootstrap_plan "$size" ;;
        'started '*)
            log_status "WAITING: the disk of $POD_NAME was replaced after formation had begun. Nothing was ever acknowledged to a client. The pod joins as soon as the other members have formed the cluster; if they cannot, see docs/troubleshooting.md, 'Bootstrap is stuck'."
            return 1
            ;;
        *) report_empty && bootstrap_when_all_empty "$size" "$nonce" ;;
    esac
}

# bootstrap_no_restore_running: whether no disk is becoming the cluster out of a snapshot that is asked for no more: one that has begun ends that, or takes it
# back. The ordinal that was to, and knows nothing of it, has another disk by now.
bootstrap_no_restore_running() {
    local begun
    begun=$(cluster_state_get recovery-begun)
    if [ -z "$begun" ]; then return 0; fi
    if [ "${begun%% *}" = "$ORDINAL" ]; then cluster_state_compare_and_set '"recovery-begun":null' || true; fi
    log_status "WAITING to form a cluster until ordinal ${begun%% *} has ended, or taken back, the recovery that it had begun"
    return 1
}

# bootstrap_when_all_empty SIZE NONCE: this disk is reported as empty, and so must be all others before it is started. Succeeds when
# etcd may start.
bootstrap_when_all_empty() {
    local missing
    if [ "$ORDINAL" -ge "$1" ]; then
        log_status "waiting for ordinals 0 to $(($1 - 1)) to form the cluster; $POD_NAME joins after that"
        return 1
    fi
    missing=$(report_missing "$1")
    if [ -z "$missing" ]; then
        if ! kube_read_statefulset; then
            log_status "WAITING to form a cluster: cannot read StatefulSet $SET_NAME: $KUBE_ERROR"
            return 1
        fi
        missing=$(report_missing "$(cluster_state_max_members)")
    fi
    if [ -z "$missing" ]; then missing=$(report_unreported_pvcs); fi
    if [ -n "$missing" ]; then
        log_status "WAITING to form a cluster of $1: ${missing%; }. No new cluster is made while data may exist. See docs/troubleshooting.md, 'Bootstrap is waiting'."
        return 1
    fi
    # Whoever wrote since the marker was read may have told of data.
    until cluster_state_set "member-$ORDINAL" "started $2" "$(cluster_state_get version)"; do
        if ! kube_is_conflict || ! cluster_state_read || [ -n "$(cluster_state_get formed)$(cluster_state_get recovery-begun)$(report_missing "$(cluster_state_max_members)")" ]; then return 1; fi
    done
    bootstrap_plan "$1"
}

# bootstrap_init_cluster_state [empty]: what belongs into a marker first, all at once, by whoever comes first; with the report of this disk, if that is empty. The
# size that Pulumi asks for, which from then on all pods form a cluster of, whatever Pulumi is told meanwhile. A number that makes the IDs of this formation its own. And a request to go
# on from a member's data, if there is one already: it was left over in the stack, so it is refused, and only a later one counts.
bootstrap_init_cluster_state() {
    local size request data
    size=$(cluster_state_get size-at-formation)
    if ! text_is_number "$size"; then
        log_status "WAITING: ConfigMap $REQUEST_NAME has no size at formation; is it the one that Pulumi made?"
        return 1
    fi
    data="\"initialClusterSize\":\"$size\",\"formation\":\"$(head -c 8 /dev/urandom | sha256sum | cut -c 1-16)\""
    if [ "${1:-}" = empty ]; then data="$data,\"member-$ORDINAL\":\"empty $(disk_nonce)\""; fi
    request=$(cluster_state_get recover-from)
    if [ -n "$request" ] && [ -z "$(request_snapshot_name "$request")" ]; then data="$data,\"recovery-refused\":\"$request\""; fi
    if cluster_state_compare_and_set "$data" || kube_is_conflict; then return 0; fi
    log_status "WAITING: cannot note the size of the cluster in ConfigMap $MARKER_NAME: $KUBE_ERROR"
    return 1
}

# bootstrap_plan SIZE: etcd is to start with the static list.
bootstrap_plan() {
    log_status "forming a new cluster of $1 members"
    disk_record_member "$(bootstrap_member_id)" || return 1
    plan_write new "$(bootstrap_initial_cluster "$1")" "$(bootstrap_token)"
}
