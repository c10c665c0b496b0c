#!/bin/sh
# Scheduling within the reconcile loop.
#
# Sets: no globals

# round_is_my_turn: whether this member is to do what one member does for all: the leader at once, the others when it has had time for it. All at
# the same time would only keep the processors busy, and each other from writing.
round_is_my_turn() {
    [ "$IS_LEADER" = 1 ] || [ "$ROUNDS" -gt 10 ]
}

# round_poll_soon: at the next round.
round_poll_soon() {
    rm -f "$STATE_DIR/last-poll"
}
