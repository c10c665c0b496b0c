#!/bin/sh
# Bootstraps a new cluster. `--initial-cluster-state new` requires evidence that no data exists anywhere.
#
# Silence is not evidence. The cluster-state ConfigMap must show that no cluster ever existed, and that every ordinal, including
# those that join later, has reported an empty volume. Each report carries a nonce that is stored on that volume. Before etcd
# first starts, the report changes to "started", and from then on the ordinal may use `new` only with the same volume. So a member
# that loses its volume halfway never votes again under its old ID.

# bootstrap_token: prints the token from which etcd derives cluster and member IDs: the stack's token plus this bootstrap's random
# number, so that no two bootstraps share IDs. Clusters created by older versions have no such number.
bootstrap_token() {
    local number
    number=$(cluster_state_get formation)
    printf '%s' "$INITIAL_CLUSTER_TOKEN${number:+ $number}"
}

# bootstrap_member_id: prints the ID that etcd gives this ordinal at bootstrap: the first 8 bytes of the SHA-1 of its peer URL and
# the token, in hex without leading zeros.
bootstrap_member_id() {
    printf '%s%s' "$(pod_peer_url "$ORDINAL")" "$(bootstrap_token)" | sha1sum | cut -c 1-16 | sed 's/^0*//'
}

# bootstrap_initial_cluster COUNT: prints --initial-cluster for the first COUNT ordinals.
bootstrap_initial_cluster() {
    local i sep=''
    for i in $(pod_ordinals "$1"); do
        printf '%s%s-%s=%s' "$sep" "$SET_NAME" "$i" "$(pod_peer_url "$i")"
        sep=,
    done
}

# bootstrap_step: one step towards a new cluster, after the cluster state showed that none exists. Succeeds if etcd may start.
bootstrap_step() {
    local size nonce
    size=$(cluster_state_get initialClusterSize)
    if ! bootstrap_no_restore_running; then return 1; fi
    nonce=$(disk_nonce) || true
    case $(cluster_state_get "member-$ORDINAL") in
        "started ${nonce:-none}") bootstrap_plan "$size" ;;
        'started '*)
            log_reason wait-bootstrap-stuck "WAITING: the volume of $POD_NAME was replaced after the bootstrap began. No write was ever acknowledged. The pod joins once the other members have bootstrapped the cluster. If they cannot, see docs/troubleshooting.md, 'Bootstrap is stuck'."
            return 1
            ;;
        *) report_empty && bootstrap_when_all_empty "$size" "$nonce" ;;
    esac
}

# bootstrap_no_restore_running: fails while a volume may still be restoring a snapshot whose request was withdrawn; that pod must finish
# or cancel first. If `recovery-begun` names this ordinal, its volume was replaced since, so the key is removed.
bootstrap_no_restore_running() {
    local begun
    begun=$(cluster_state_get recovery-begun)
    if [ -z "$begun" ]; then return 0; fi
    if request_names_this_pod "$begun"; then cluster_state_compare_and_set '"recovery-begun":null' || true; fi
    log_reason wait-bootstrap "WAITING to bootstrap until ordinal $(request_ordinal_of "$begun") finishes or cancels its recovery"
    return 1
}

# bootstrap_when_all_empty SIZE NONCE: plans the bootstrap and succeeds once every ordinal has reported an empty volume.
bootstrap_when_all_empty() {
    local missing
    if [ "$ORDINAL" -ge "$1" ]; then
        log_reason starting "waiting for ordinals 0 to $(($1 - 1)) to bootstrap the cluster; $POD_NAME joins afterwards"
        return 1
    fi
    missing=$(report_missing "$1")
    if [ -z "$missing" ]; then
        if ! kube_read_statefulset; then
            log_reason wait-api "WAITING to bootstrap: cannot read StatefulSet $SET_NAME: $KUBE_ERROR"
            return 1
        fi
        missing=$(report_missing "$(cluster_state_max_members)")
    fi
    if [ -z "$missing" ]; then missing=$(report_unreported_pvcs); fi
    if [ -n "$missing" ]; then
        log_reason wait-bootstrap "WAITING to bootstrap a cluster of $1: ${missing%; }. No new cluster is created while data may exist. See docs/troubleshooting.md, 'Bootstrap is waiting'."
        return 1
    fi
    if ! bootstrap_is_permitted; then return 1; fi
    # A concurrent write may have reported data.
    until cluster_state_set "member-$ORDINAL" "started $2" "$(cluster_state_get version)"; do
        if ! kube_is_conflict || ! cluster_state_read || [ -n "$(cluster_state_get formed)$(cluster_state_get recovery-begun)$(report_missing "$(cluster_state_max_members)")" ]; then return 1; fi
    done
    bootstrap_plan "$1"
}

# bootstrap_is_permitted: whether the stack may start without data; otherwise reports why not. A bootstrap that has begun needs no survey.
bootstrap_is_permitted() {
    local why check
    if ! cluster_state_may_bootstrap; then
        why='this stack has had a cluster, so none is bootstrapped'
    elif [ -n "$(report_started)" ]; then
        return 0
    elif ! check=$(cluster_state_due_survey); then
        log_reason wait-api "WAITING to bootstrap: cannot read StatefulSet $SET_NAME"
        return 1
    elif [ -n "$check" ]; then
        why="no cluster is bootstrapped until pulumi up has found that the store has no backups of $SET_NAME"
    else
        return 0
    fi
    log_reason wait-all-empty "WAITING: all volumes are empty, but $why. $(request_restore_advice). To start without data: $(cluster_state_confirm_command). See docs/disaster-recovery.md, 'Restore'."
    return 1
}

# bootstrap_init_cluster_state [empty]: writes the initial keys of the cluster state in one patch: the bootstrap size, which later
# changes in Pulumi do not affect; the random number for bootstrap_token; and with `empty`, this volume's report. An existing request to
# recover from a member's data is left over from an earlier cluster, so it is recorded as refused.
bootstrap_init_cluster_state() {
    local size request data
    size=$(cluster_state_get size-at-formation)
    if ! text_is_number "$size"; then
        log_reason wait-api "WAITING: ConfigMap $REQUEST_NAME has no size-at-formation annotation; was it created by Pulumi?"
        return 1
    fi
    data="\"initialClusterSize\":\"$size\",\"formation\":\"$(head -c 8 /dev/urandom | sha256sum | cut -c 1-16)\""
    if [ "${1:-}" = empty ]; then data="$data,\"member-$ORDINAL\":\"empty $(disk_nonce)\""; fi
    request=$(cluster_state_get recover-from)
    if [ -n "$request" ] && [ -z "$(request_snapshot_name "$request")" ]; then data="$data,\"recovery-refused\":\"$request\""; fi
    if cluster_state_compare_and_set "$data" || kube_is_conflict; then return 0; fi
    log_reason wait-api "WAITING: cannot record the cluster size in ConfigMap $CLUSTER_STATE_NAME: $KUBE_ERROR"
    return 1
}

# bootstrap_plan SIZE: plans a start with the static member list.
bootstrap_plan() {
    log_reason starting "bootstrapping a new cluster of $1 members"
    disk_record_member "$(bootstrap_member_id)" && protect_mark "$DATA_DIR" || return 1
    plan_write new "$(bootstrap_initial_cluster "$1")" "$(bootstrap_token)"
}
