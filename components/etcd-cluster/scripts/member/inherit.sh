#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# Gives this stack's root password to data that comes from elsewhere: a kept volume or a snapshot file.
#
# While the volume has the file `inherited`, etcd takes part in Raft but listens for clients only on a loopback port, where it
# accepts the token of lib/root.sh. Once it has a leader, the password is changed through Raft, and etcd restarts as usual.
#
# Nothing logs in on that port. A member with simple tokens would derive a token that anyone can guess from such a login.
#
# Sets: no globals

PRIVATE_PORT=2377
PRIVATE_URL=http://$LOCAL_ADDRESS:$PRIVATE_PORT
INHERITED=''      # the content of the file when etcd was started

# inherit_mark volume|snapshot: records that the data has an unknown root password.
inherit_mark() {
    file_write_durable "$DATA_ROOT/inherited" "$1"
}

# inherit_finish: one attempt to correct the data and restart etcd. Several members may do this at once.
inherit_finish() {
    if [ ! -e "$DATA_ROOT/inherited" ]; then return 0; fi
    if ! root_reset "$PRIVATE_PORT" || ! inherit_disarm_alarms; then
        log_reason unready-password-unusable "NOT READY: the data of this $INHERITED has not accepted the stack's root password yet, which must have at most 72 bytes: $CTL_ERROR"
        return 0
    fi
    log_reason starting "the data of this $INHERITED belongs to this stack now; restarting etcd for its clients"
    rm -f "$DATA_ROOT/inherited"
    kill "$ETCD"
}

# inherit_disarm_alarms: disarms a snapshot's alarms, whose members no longer exist. Those of a kept volume are still true.
inherit_disarm_alarms() {
    [ "$INHERITED" != snapshot ] || root_disarm_alarms "$PRIVATE_PORT"
}
