#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# Finds a member whose node is gone, and the reasons not to replace it.
#
# A pod is lost if its PVC is bound, and it is unschedulable or on a dead node. On a dead node, Kubernetes sets the pod's condition
# Ready to False and leaves ContainersReady as the kubelet last reported it. A pod that was already unready is recognized later: the
# taint manager evicts it, and no kubelet completes the deletion. A pod that crashes, is fenced, or lacks its image or its mount has
# none of these signs.
#
# Sets: CLAIM_GOING CLAIM_UID EVIDENCE LOST LOST_POD_UID OBJECTION STATE

LISTEN_SECONDS=5      # many heartbeats, and longer than a member without a leader pauses between its requests for votes

# lost_read: writes the file `claims`, one line for each pod with a PVC: ORDINAL STATE POD_UID CLAIM_UID CLAIM_GOING READY_SINCE.
# STATE is ready, lost or other. Fails with KUBE_ERROR.
lost_read() {
    local i columns names=''
    cluster_state_read || return 1
    lock_observe
    pods_read || return 1
    for i in $(pod_ordinals "$MAX_REPLICAS"); do names="$names persistentvolumeclaim/datadir-$SET_NAME-$i pod/$SET_NAME-$i"; done
    columns='KIND:.kind,NAME:.metadata.name,UID:.metadata.uid,PHASE:.status.phase,GOING:.metadata.deletionTimestamp'
    for i in PodScheduled.reason Ready.status ContainersReady.status Ready.lastTransitionTime DisruptionTarget.reason; do
        columns="$columns,C:.status.conditions[?(@.type==\"${i%.*}\")].${i#*.}"
    done
    # shellcheck disable=SC2086 # one word per object
    kube get $names --ignore-not-found --no-headers -o "custom-columns=$columns,CREATED:.metadata.creationTimestamp" >"$SCRATCH_DIR/rows" || return 1
    awk -v count="$STS_REPLICAS" -v now="$(lost_time_ago 0)" '{ sub(/^.*-/, "", $2) }
        $1 != "Pod" { claim[$2] = $3 " " ($5 == "<none>" ? "no" : "yes"); is_bound[$2] = $4 != "Pending" }
        $1 == "Pod" && $2 in claim && $2 + 0 < count {
            is_abandoned = $10 == "DeletionByTaintManager" && $5 ~ /Z$/ && $5 < now
            is_lost = is_bound[$2] && (is_abandoned || $6 == "Unschedulable" || ($7 == "False" && $8 == "True"))
            print $2, ($7 == "True" ? "ready" : is_lost ? "lost" : "other"), $3, claim[$2], ($9 == "<none>" ? $11 : $9)
        }' "$SCRATCH_DIR/rows" >"$STATE_DIR/claims"
}

# lost_time_ago SECONDS: prints the time SECONDS ago in Kubernetes' format. The delay before a replacement never uses this clock.
lost_time_ago() {
    date -u -d "@$(($(date -u +%s) - $1))" +%Y-%m-%dT%H:%M:%SZ
}

# lost_choose_other: sets LOST and OBJECTION for the first member that is not lost, but has no pod, or has been down for the whole
# delay. Fails if there is none.
lost_choose_other() {
    LOST=$(awk -v count="$STS_REPLICAS" -v limit="$(lost_time_ago "$DELAY_SECONDS")" '
        $2 == "ready" || $6 > limit { is_fine[$1] = 1 }
        END { for (i = 0; i < count; i++) if (!is_fine[i]) { print i; exit } }' "$STATE_DIR/claims")
    OBJECTION='no-evidence it is down, but nothing shows that its node is gone. A crash or a mount error never costs a volume, so follow etcd-cluster doctor'
    [ -n "$LOST" ]
}

# lost_choose DELETED_UID: sets LOST to the first ordinal that is lost or still has the PVC that an earlier run deleted, and STATE,
# LOST_POD_UID, CLAIM_UID and CLAIM_GOING to its fields. Fails if there is none. EVIDENCE changes if its PVC does, if its etcd has
# started again, or if another member was unready, even between two runs.
lost_choose() {
    awk -v deleted="$1" '$2 == "lost" || ($4 == deleted && $5 == "yes") { print $1, $2, $3, $4, $5; exit }' "$STATE_DIR/claims" >"$SCRATCH_DIR/chosen"
    read -r LOST STATE LOST_POD_UID CLAIM_UID CLAIM_GOING <"$SCRATCH_DIR/chosen" || return 1
    EVIDENCE=$({
        echo "$CLAIM_UID $(cluster_state_get "epoch-$LOST")"
        awk -v lost="$LOST" '$1 != lost { print $3, $6 }' "$STATE_DIR/claims"
    } | sha256sum | cut -c 1-16)
}

# lost_serving_claim ORDINAL: prints the UID of that member's PVC, if its pod is Ready and the PVC is not being deleted.
lost_serving_claim() {
    awk -v ordinal="$1" '$1 == ordinal && $2 == "ready" && $5 == "no" { print $4 }' "$STATE_DIR/claims"
}

# lost_is_replaceable: whether the volume of LOST may be deleted now; fails with OBJECTION, which is a code and a sentence. LOST may be
# a learner, or missing from the member list.
lost_is_replaceable() {
    OBJECTION=$(lost_operation)
    OBJECTION=${OBJECTION:-$(lost_member_problem)}
    [ -z "$OBJECTION" ]
}

# lost_operation: prints a value for OBJECTION if the cluster is too small, or another operation is changing it.
lost_operation() {
    if [ "$STS_REPLICAS" -lt 3 ]; then
        echo 'too-few the cluster has fewer than three members'
    elif [ -n "$(request_pending)$(cluster_state_get repair)" ]; then
        echo 'recovery a recovery or a repair is under way'
    elif [ "$(request_unsaved_ordinal)" = "$LOST" ]; then
        echo "recovery its volume has the only copy of the data from before a rollback. To give that up, run etcd-cluster member replace $LOST"
    elif [ -n "$(cluster_state_get storage-migration)${TLS_OTHER_DIR:-}${PLAIN_CLIENTS:-}${ADOPT:-}${JOIN_EXISTING:-}" ]; then
        echo 'migration a migration is under way'
    elif [ "$STS_LIVE" != yes ] || [ "$STS_PODS" -ne "$STS_REPLICAS" ]; then
        echo "scaling the StatefulSet has $STS_PODS pods instead of $STS_REPLICAS, or is being deleted"
    elif ! kube get job "$SET_NAME-rollout" --ignore-not-found -o 'jsonpath={.status.active}' >"$SCRATCH_DIR/answer"; then
        echo "unknown the rollout cannot be read: $KUBE_ERROR"
    elif [ "$(cat "$SCRATCH_DIR/answer")" = 1 ] || [ -n "$(pods_outdated)" ]; then
        echo 'rollout a rollout is running or incomplete, and its new pod template may be the cause'
    elif ! disruption_others_stay "$LOST"; then
        echo "other-volume $KUBE_ERROR"
    fi
}

# lost_member_problem: prints a value for OBJECTION unless all other members serve, and none of them reaches LOST.
lost_member_problem() {
    local others problems
    others=$(pods_ready "$LOST")
    # shellcheck disable=SC2086 # one word per ordinal
    if [ "$(etcd_serving $others | wc -l)" -lt $((STS_REPLICAS - 1)) ]; then
        echo 'other-down another member is not Ready, answers no linearizable read, or has alarm CORRUPT'
        return
    fi
    if ! etcd_read_members "$(pod_client_url "${others%%[!0-9]*}")"; then
        echo "unknown the member list cannot be read: $CTL_ERROR"
        return
    fi
    problems=$(disruption_member_problems "$LOST")
    # shellcheck disable=SC2153 # etcd_read_members sets LIST
    if [ -n "$problems" ] || [ "$(printf '%s\n' "$LIST" | wc -l)" -gt "$STS_REPLICAS" ]; then
        echo "membership ${problems}members are joining or leaving"
    elif [ "$STATE" = lost ] && ! lost_is_cut_off "$others"; then
        echo 'reachable its etcd still talks to another member, so only its kubelet may be down'
    fi
}

# lost_is_cut_off ORDINALS: whether each of these members receives Raft messages from some peer for LISTEN_SECONDS, but none from LOST.
# etcd's gauge of active peers cannot show that: after a snapshot it counts every peer twice, and so a disconnected one once.
lost_is_cut_off() {
    local i id
    id=$(membership_own_members | awk -v lost="$LOST" '$1 == lost { print $2 }')
    for i in $1; do
        lost_print_received "$i" >"$SCRATCH_DIR/received-$i" || return 1
    done
    sleep "$LISTEN_SECONDS"
    for i in $1; do
        lost_print_received "$i" | grep -Fvx -f "$SCRATCH_DIR/received-$i" >"$SCRATCH_DIR/peers" || return 1
        if grep -Fq "From=\"$id\"" "$SCRATCH_DIR/peers"; then return 1; fi
    done
}

# lost_print_received ORDINAL: prints the bytes that this member has received, one line for each peer. Keepalives have the sender 0.
lost_print_received() {
    etcd_http_get "$(pod_metrics_url "$1")/metrics" | grep '^etcd_network_peer_received_bytes_total{From="[1-9a-f]'
}
