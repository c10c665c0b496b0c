#!/bin/sh
# The one place that etcd has for a learner.
#
# Sets: no globals

# learner_slot_is_free ID: whether LIST has no learner but that one, for etcd takes one at a time. One whose pod does not answer at all for a
# minute gives its place up: it has no vote, so that this is always safe, and joins anew when it comes back. One that answers keeps it.
learner_slot_is_free() {
    local line id i since
    line=$(printf '%s\n' "$LIST" | awk -F ', ' -v id="$1" '$6 == "true" && $1 != id "" { print; exit }')
    i=$(printf '%s\n' "$line" | membership_to_ordinals | cut -d ' ' -f 1)
    if [ -z "$line" ] || [ -z "$i" ] || etcd_http_get "$(pod_metrics_url "$i")/metrics" >/dev/null; then
        rm -f "$STATE_DIR/silent-learner"
        if [ -z "$line" ]; then return 0; fi
        log_status "waiting for a turn to join: member $(membership_field 1 "$line") is joining"
        return 1
    fi
    id=$(membership_field 1 "$line")
    since=$(clock_first_seen "$STATE_DIR/silent-learner" "$id")
    log_status "waiting for a turn to join: learner $id of $SET_NAME-$i has the place, and does not answer; it is taken out after a minute of that"
    if clock_elapsed "$since" 60; then
        membership_remove "$VOTER" "$id" || log "not removed: $CTL_ERROR"
        rm -f "$STATE_DIR/silent-learner"
    fi
    return 1
}
