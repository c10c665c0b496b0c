#!/bin/sh
# Replaces the members' volumes during a storage migration, which STORAGE_MIGRATION names. A PVC is outdated if its class, selector
# or size differs from that of the PVC TEST_VOLUME, to which Kubernetes has applied the same defaults as to a new one, or if its
# volume was never expanded to that size. A member that loses its volume joins again by itself. The old PersistentVolumes are
# retained until all members have moved.

STORAGE_MIGRATION=${STORAGE_MIGRATION:-}

# volumes_read: writes the outdated PVCs to the file `outdated-pvcs`, highest ordinal first: ORDINAL VOLUME DELETED UID, where VOLUME is -
# for an unbound PVC. A PVC that is being deleted counts too, because its pod must still be stopped.
volumes_read() {
    local i template small names=''
    : >"$STATE_DIR/outdated-pvcs"
    if [ -z "$STORAGE_MIGRATION" ]; then return 0; fi
    for i in $(pod_ordinals "$MAX_REPLICAS" | sort -rn); do names="$names datadir-$SET_NAME-$i"; done
    template='{{range .items}}{{.metadata.name}} {{or .spec.volumeName "-"}} {{.metadata.uid}} {{.spec.storageClassName}} {{.spec.selector}}'
    template=$template' {{.spec.resources.requests.storage}} {{.metadata.deletionTimestamp}}{{"\n"}}'
    template=$template'{{if .status.capacity}}{{.metadata.name}} capacity {{.status.capacity.storage}}{{"\n"}}{{end}}{{end}}'
    # shellcheck disable=SC2086 # one word per PVC
    kube get persistentvolumeclaims "$TEST_VOLUME" $names --ignore-not-found -o "go-template=$template" >"$SCRATCH_DIR/pvcs" || return 1
    if ! grep -q "^$TEST_VOLUME " "$SCRATCH_DIR/pvcs"; then abort_with "PersistentVolumeClaim $TEST_VOLUME is missing. Run pulumi up --refresh --target '**etcd:*:*Cluster**'"; fi
    small=$(grep '^[^ ]* capacity ' "$SCRATCH_DIR/pvcs" | pvc_smaller_than capacity "$NEW_VOLUME_BYTES" | tr '\n' ' ')
    awk -v small=" $small" '$2 == "capacity" { next }
        { is_small = index(small, " " $1 " "); ordinal = $1; sub(/^.*-/, "", ordinal); volume = $2; deleted = ($NF ~ /Z$/ ? "yes" : "no"); uid = $3; $1 = $2 = $3 = "" }
        NR == 1 { desired = $0 }
        $0 != desired || is_small { print ordinal, volume, deleted, uid }' "$SCRATCH_DIR/pvcs" >"$STATE_DIR/outdated-pvcs"
}

# volumes_outdated: prints the desired ordinals whose PVC is outdated. A deleted PVC is lost at its pod's next stop, so while any PVC is
# being deleted, only those ordinals are printed.
volumes_outdated() {
    awk -v count="$STS_REPLICAS" '$1 < count { ordinals[$3] = ordinals[$3] $1 "\n" }
        END { printf "%s", (ordinals["yes"] != "" ? ordinals["yes"] : ordinals["no"]) }' "$STATE_DIR/outdated-pvcs"
}

# volumes_remaining: prints the ordinals of all outdated PVCs. It prints nothing before volumes_read has run.
volumes_remaining() {
    if [ -e "$STATE_DIR/outdated-pvcs" ]; then cut -d ' ' -f 1 "$STATE_DIR/outdated-pvcs"; fi
}

# volumes_release ORDINAL: deletes that member's PVC if it is outdated. Kubernetes keeps it until the pod has stopped. Call it only
# while all other members are healthy.
volumes_release() {
    local volume why
    volume=$(awk -v ordinal="$1" '$1 == ordinal { print $2 }' "$STATE_DIR/outdated-pvcs")
    if [ -z "$volume" ]; then return 0; fi
    volumes_refuse_repeat "$1" "$volume"
    why=$(capacity_problem "$STS_REPLICAS")
    if [ -n "$why" ]; then
        abort_with "gave up: $why. No further volume was replaced. Delete keys and defragment, or raise storageSize or quotaBackendBytes, and run pulumi up again."
    fi
    if [ "$volume" != - ]; then volumes_retain "$volume" || return 1; fi
    log "replacing the volume $volume of $SET_NAME-$1"
    volumes_delete "$1"
}

# volumes_delete ORDINAL: deletes the outdated PVC that volumes_read saw.
volumes_delete() {
    disruption_delete "persistentvolumeclaims/datadir-$SET_NAME-$1" "$(awk -v ordinal="$1" '$1 == ordinal { print $4 }' "$STATE_DIR/outdated-pvcs")"
}

# volumes_refuse_repeat ORDINAL VOLUME: aborts if this member's new volume is outdated too, as every further volume would be.
volumes_refuse_repeat() {
    local ordinal="$1"
    file_first_line "$STATE_DIR/released-$ordinal"
    if [ "${LINE:-$2}" != "$2" ]; then
        abort_with "gave up: the new PVC datadir-$SET_NAME-$1 differs from $TEST_VOLUME in its class, selector or size. Has the default StorageClass changed, or does a webhook change PVCs? No further volume was replaced. Set storageClass and storageSize to what Kubernetes applies, and run pulumi up again."
    fi
    file_write "$STATE_DIR/released-$ordinal" "$2"
}

# volumes_retain VOLUME: keeps that PersistentVolume from being deleted with its PVC. The volume is recorded in retained-volumes first,
# so that volumes_finish restores its policy even after an interruption.
volumes_retain() {
    local retained
    kube get persistentvolume "$1" --ignore-not-found -o 'jsonpath={.spec.persistentVolumeReclaimPolicy}' >"$SCRATCH_DIR/reclaim-policy" || return 1
    if [ "$(cat "$SCRATCH_DIR/reclaim-policy")" != Delete ]; then return 0; fi
    retained=$(cluster_state_get retained-volumes)
    case " $retained " in
        *" $1 "*) ;;
        *) cluster_state_set retained-volumes "${retained:+$retained }$1" || return 1 ;;
    esac
    volumes_set_policy "$1" Retain
}

# volumes_set_policy VOLUME POLICY: sets the reclaim policy of a PersistentVolume, if it exists.
volumes_set_policy() {
    if kube patch persistentvolume "$1" --type=merge -p "{\"spec\":{\"persistentVolumeReclaimPolicy\":\"$2\"}}" >/dev/null; then return 0; fi
    text_contains '(NotFound)' "$KUBE_ERROR"
}

# volumes_replace_unready: replaces the outdated volume of a member that stays unready while all others serve. The volume may be
# the cause, for example when a migration is reverted. Fails if there is no such member.
volumes_replace_unready() {
    local ordinal others
    # shellcheck disable=SC2046 # one word per ordinal
    ordinal=$(restart_pick_unready $(volumes_outdated))
    if [ -z "$ordinal" ]; then return 1; fi
    others=$(pods_ready "$ordinal")
    # shellcheck disable=SC2086 # one word per ordinal
    if [ "$STS_REPLICAS" -lt 3 ] || [ "$(etcd_serving $others | wc -l)" -lt $((STS_REPLICAS - 1)) ]; then return 1; fi
    if restart_stop "$ordinal" volumes_replace "$ordinal"; then
        log_status "replacing the volume of $SET_NAME-$ordinal, which is not Ready"
    else
        log_status "waiting to replace the volume of $SET_NAME-$ordinal: $KUBE_ERROR"
    fi
}

# volumes_replace ORDINAL: deletes that member's outdated PVC and its pod.
volumes_replace() {
    volumes_release "$1" && kube delete pod "$SET_NAME-$1" --wait=false >/dev/null
}

# volumes_reclaim VOLUME: restores the reclaim policy Delete. Members can write the list of retained volumes, so the volume itself
# must show that it belongs to this cluster.
volumes_reclaim() {
    kube get persistentvolume "$1" --ignore-not-found -o 'jsonpath={.spec.claimRef.namespace}/{.spec.claimRef.name}' >"$SCRATCH_DIR/answer" || return 1
    case $(cat "$SCRATCH_DIR/answer") in
        "$POD_NAMESPACE/datadir-$SET_NAME-"[0-9]) volumes_set_policy "$1" Delete ;;
    esac
}

# volumes_finish: ends the migration once all members are healthy on new volumes. It deletes the outdated PVCs that a scale-down
# left, which a scale-up would use again, and lets Kubernetes reclaim the old volumes.
volumes_finish() {
    local ordinal rest volume
    if [ -z "$STORAGE_MIGRATION" ]; then return 0; fi
    while read -r ordinal rest; do
        volumes_delete "$ordinal" || return 1
    done <"$STATE_DIR/outdated-pvcs"
    for volume in $(cluster_state_get retained-volumes); do volumes_reclaim "$volume" || return 1; done
    cluster_state_set retained-volumes '' && cluster_state_set storage-migration ''
}
