#!/bin/sh
# The learner slot: etcd allows one learner at a time.

# learner_slot_is_free ID: whether LIST has no learner other than ID. It removes a learner whose pod stays silent.
# That is always safe, because a learner has no vote, and the pod joins again when it returns.
learner_slot_is_free() {
    local line id i since
    line=$(membership_other_learner "$1")
    id=$(membership_get id "$line")
    i=$(membership_ordinals "$line")
    if [ -z "$line" ] || [ -z "$i" ] || etcd_http_get "$(pod_metrics_url "$i")/metrics" >/dev/null; then
        rm -f "$STATE_DIR/silent-learner"
        if [ -z "$line" ]; then return 0; fi
        log_reason queued "waiting for a turn to join: member $id is joining"
        return 1
    fi
    since=$(clock_first_seen "$STATE_DIR/silent-learner" "$id")
    log_reason queued "waiting for a turn to join: learner $id of $SET_NAME-$i holds the learner slot and does not answer; it is removed after a minute of silence"
    if clock_elapsed "$since" "$SILENT_LEARNER_SECONDS"; then
        membership_remove "$VOTER" "$id" || log "not removed: $CTL_ERROR"
        rm -f "$STATE_DIR/silent-learner"
    fi
    return 1
}
