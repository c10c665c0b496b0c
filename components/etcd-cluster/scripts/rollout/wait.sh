#!/bin/sh
# What the rollout waits for before it restarts a member: volume expansion and a requested recovery.
#
# Sets: no globals

# wait_for_volumes: has volumes grown that are smaller than they are to be, before anybody restarts for a quota that needs the room. Fails, with a
# status, until they are; ends the Job when Kubernetes goes on refusing. By this script's own clock: its rights may be a moment old.
wait_for_volumes() {
    # shellcheck disable=SC2046 # one word an ordinal
    if pvc_expand $(pod_ordinals "$STS_REPLICAS"); then
        rm -f "$STATE_DIR/expansion-refused-since"
        return 0
    fi
    log_status "waiting: $GROWTH"
    if [ "$(classify_admission "$GROWTH")" != final ]; then
        rm -f "$STATE_DIR/expansion-refused-since"
    elif clock_elapsed "$(clock_first_seen "$STATE_DIR/expansion-refused-since")" "$UNREADY_SECONDS"; then
        abort_with "gave up: $GROWTH. No volume and no running member was touched. Set storageSize back to what it was, or have the StorageClass expand volumes (allowVolumeExpansion: true), and run pulumi up again"
    fi
    return 1
}

# wait_for_recovery: nothing is restarted before it is done, but a sick pod that is to carry it out.
wait_for_recovery() {
    local ordinal hold
    ordinal=$(request_ordinal)
    hold=$(cluster_state_get recovery-hold)
    case $hold in
        "$(request_pending): "*) abort_if_recovery_blocked "$(request_blocked_message "$(request_pending)" "${hold#*: }")" ;;
        *)
            rm -f "$STATE_DIR/blocked-since"
            log_status "waiting for the recovery from ordinal $ordinal$(wait_recovery_pod_cause "$ordinal")"
            ;;
    esac
    # Its scripts may be of before the object that holds the request, and never see it.
    if pods_is_outdated "$ordinal"; then restart_unready_pod "$ordinal" || true; fi
}

# wait_recovery_pod_cause ORDINAL: what is known of the pod that is to carry it out, in brackets.
wait_recovery_pod_cause() {
    if [ "$(pods_field "$1" 4)" != True ]; then cause_in_parentheses "$1"; fi
}
