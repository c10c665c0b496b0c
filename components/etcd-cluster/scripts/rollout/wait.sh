#!/bin/sh
# The rollout's waits before it restarts a member: for volume expansion, and for a requested recovery.

STALLED_SECONDS=${STALLED_SECONDS:-90}    # time for a storage driver to begin an expansion

# wait_for_volumes: expands undersized volumes before any member restarts with a quota that needs the space. Fails with a status
# until they are expanded. Aborts only if Kubernetes keeps refusing, because the Job's permissions may be only seconds old.
wait_for_volumes() {
    # shellcheck disable=SC2046 # one word per ordinal
    if pvc_expand $(pod_ordinals "$STS_REPLICAS"); then
        rm -f "$STATE_DIR/expansion-refused-since" "$STATE_DIR/expansion-stalled-since"
        return 0
    fi
    log_status "waiting: $EXPANSION_STATUS"
    if [ "$(classify_admission "$EXPANSION_STATUS")" != final ]; then
        rm -f "$STATE_DIR/expansion-refused-since"
        wait_abort_if_stalled
    elif clock_elapsed "$(clock_first_seen "$STATE_DIR/expansion-refused-since")" "$UNREADY_SECONDS"; then
        abort_with "gave up: $EXPANSION_STATUS. No volume or running member was changed. Revert storageSize or set allowVolumeExpansion: true on the StorageClass, then run pulumi up again. $(wait_migration_hint)"
    fi
    return 1
}

# wait_abort_if_stalled: aborts if no storage driver works on the expansion. A working driver sets a condition on the PVC.
wait_abort_if_stalled() {
    local claim
    claim=$(printf '%s' "$EXPANSION_STATUS" | sed -n 's/^the volume of \([^ ]*\) is being expanded.*/\1/p')
    if [ -z "$claim" ] || [ "$(kube get persistentvolumeclaim "$claim" -o 'jsonpath=conditions{.status.conditions[*].type}')" != conditions ]; then
        rm -f "$STATE_DIR/expansion-stalled-since"
    elif clock_elapsed "$(clock_first_seen "$STATE_DIR/expansion-stalled-since" "$claim")" "$STALLED_SECONDS"; then
        abort_with "gave up: no driver has begun to expand PersistentVolumeClaim $claim within $STALLED_SECONDS s. Its StorageClass allows that, but some provisioners, such as local-path, never do it. No running member was changed. If the driver is only slow, run pulumi up again. $(wait_migration_hint)"
    fi
}

# wait_migration_hint: prints how to get larger volumes without an expansion.
wait_migration_hint() {
    printf '%s' "To move the members to new volumes instead: pulumi config set --plaintext confirmStorageMigration ${STORAGE_TARGET:-SIZE@CLASS} && pulumi up. See docs/operations.md, 'Resize volumes'."
}

# wait_for_recovery: reports a pending recovery. Until it is done, only its target pod may be restarted, and only if unready.
wait_for_recovery() {
    local ordinal obstacle
    ordinal=$(request_ordinal)
    obstacle=$(cluster_state_get recovery-hold)
    # An outdated pod may run scripts that never see the request, or have an obstacle that the new settings remove.
    if pods_is_outdated "$ordinal"; then obstacle=''; fi
    case $obstacle in
        "$(request_pending): "*) abort_if_recovery_blocked "$(request_blocked_message "$(request_pending)" "${obstacle#*: }")" ;;
        *)
            rm -f "$STATE_DIR/blocked-since"
            log_status "waiting for the recovery from ordinal $ordinal$(wait_recovery_pod_cause "$ordinal")"
            ;;
    esac
    if pods_is_outdated "$ordinal"; then restart_unready_pod "$ordinal" || true; fi
}

# wait_recovery_pod_cause ORDINAL: prints, in parentheses, why the recovery's target pod is not Ready.
wait_recovery_pod_cause() {
    if ! pods_is_ready "$1"; then cause_in_parentheses "$1"; fi
}
