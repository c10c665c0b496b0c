#!/bin/sh
# The transfer of leadership before a member stops or leaves, which spares clients an election.

# leadership_transfer: if this member is the leader, moves leadership to a serving voter before clients are disconnected.
leadership_transfer() {
    local began line id i serving
    began=$(clock_now)
    if ! etcd_read_metrics || [ "$IS_LEADER" != 1 ]; then return 0; fi
    etcd_read_members "$LOCAL_CLIENT_URL" || return 0
    # Lowest ordinal first: it is the last one to be scaled away.
    membership_own_members | sort -n >"$SCRATCH_DIR/members.$$"
    # shellcheck disable=SC2046 # one word per ordinal
    serving=$(etcd_serving --ignore-corruption $(membership_ordinals "$LIST"))
    while read -r i id && ! clock_elapsed "$began" "$TRANSFER_SECONDS"; do
        line=$(membership_by_id "$id")
        if [ "$id" = "$SERVER_ID" ] || ! membership_is_started "$line" || membership_is_learner "$line"; then continue; fi
        if ! text_has_line "$i" "$serving"; then continue; fi
        if etcd_ctl "$LOCAL_CLIENT_URL" move-leader "$id" >/dev/null; then
            log "transferred leadership to $SET_NAME-$i"
            return 0
        fi
        log "cannot transfer leadership to $SET_NAME-$i: $CTL_ERROR"
    done <"$SCRATCH_DIR/members.$$"
}
