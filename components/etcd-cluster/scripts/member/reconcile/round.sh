#!/bin/sh
# Scheduling within the reconcile loop.

# round_is_my_turn: whether this member should do a cluster-wide task: the leader at once, followers after it has had time to. If
# all members acted together they would waste CPU and conflict with each other's writes.
round_is_my_turn() {
    [ "$IS_LEADER" = 1 ] || [ "$ROUNDS" -gt 10 ]
}

# round_poll_soon: makes the next round poll the API server.
round_poll_soon() {
    rm -f "$STATE_DIR/last-poll"
}
