#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# Prepares data that comes from elsewhere for this stack's clients. The file `inherited` on the volume names the next step:
#
#   volume       give root this stack's password
#   snapshot     give root this stack's password, and disarm the alarms, whose members no longer exist
#   log          apply the Raft log, and keep the password
#   unverified   log in with the new password; auth.sh then removes the file
#
# For every step but `unverified`, etcd takes part in Raft but listens for clients only on a loopback port, where it accepts the token
# of lib/root.sh. The step needs a leader, and then etcd restarts as usual.
#
# A member with simple tokens derives a token that anyone can guess from each login at a member with JWTs. So nothing logs in on
# the loopback port, and the logins of a destroyed stack are applied before the restart.

PRIVATE_PORT=2377
PRIVATE_URL=http://$LOCAL_ADDRESS:$PRIVATE_PORT
INHERITED=''      # the step for which etcd was started on the loopback port; or `recovery`, see recovery/recovery.sh

# inherit_mark STEP: records STEP in the file `inherited`.
inherit_mark() {
    file_write_durable "$DATA_ROOT/inherited" "$1"
}

# inherit_pending: prints the recorded step if it needs the loopback port, or nothing.
inherit_pending() {
    file_read "$DATA_ROOT/inherited" | sed '/^unverified$/d'
}

# inherit_finish: tries the step in INHERITED once, and restarts etcd if it worked. Several members may do this at once.
inherit_finish() {
    if [ -z "$(inherit_pending)" ]; then return 0; fi
    if [ "$INHERITED" = log ]; then
        # A linearizable read waits until the log is applied.
        etcd_has_quorum && protect_mark_if_open "$PRIVATE_URL" || return 0
        rm -f "$DATA_ROOT/inherited"
    elif root_reset "$PRIVATE_PORT" && inherit_disarm_alarms; then
        protect_mark_if_open "$PRIVATE_URL" && inherit_mark unverified || return 0
    else
        log_reason unready-password-unusable "NOT READY: the data of this $INHERITED does not have the stack's root password yet: $CTL_ERROR. The data is safe."
        return 0
    fi
    log_reason starting 'the data belongs to this stack now; restarting etcd for its clients'
    kill "$ETCD"
}

# inherit_disarm_alarms: disarms the alarms in a restored snapshot. A kept volume's alarms still apply, so they stay.
inherit_disarm_alarms() {
    [ "$INHERITED" != snapshot ] || root_disarm_alarms "$PRIVATE_PORT"
}

# inherit_restart_for_reset: restarts etcd to give root the password in the Secret.
inherit_restart_for_reset() {
    log 'restarting etcd to give root the password in the Secret'
    inherit_mark volume && kill "$ETCD"
}

# inherit_retry: repeats a password reset after which root cannot log in. The Secret may have changed since, or another member may have
# seen an older Secret. Fails unless an unverified reset is due for another attempt.
inherit_retry() {
    [ -e "$DATA_ROOT/inherited" ] && clock_every "$PASSWORD_RESET_SECONDS" reset-password && inherit_restart_for_reset
}

# inherit_mark_verified: ends a password reset. From then on, a wrong Secret must not replace the password.
inherit_mark_verified() {
    if [ "$(file_read "$DATA_ROOT/inherited")" != unverified ]; then return 0; fi
    rm -f "$DATA_ROOT/inherited" && file_flush "$DATA_ROOT"
}
