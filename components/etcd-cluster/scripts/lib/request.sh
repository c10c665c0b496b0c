#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# The recovery request: "ORDINAL NONCE" to recover from that member's data, or "ORDINAL NONCE FILE" to restore a snapshot from its volume.

# This command gives the request a new nonce. Unsetting and setting the request would need a `pulumi up` in between, and so a quorum.
REPEAT_REQUEST="pulumi up --replace '**:RandomString::*-recovery'"
# The remediation for a snapshot that does not fit on the volume.
NO_SPACE_HINT="Raise storageSize, or restore onto an empty volume: see docs/disaster-recovery.md, 'The data does not fit'"

# request_pending: prints the recovery request, unless it was already completed or refused.
request_pending() {
    local request
    if ! cluster_state_is_initialized; then return 0; fi
    request=$(cluster_state_get recover-from)
    if [ "$request" != "$(cluster_state_get recovered)" ] && [ "$request" != "$(cluster_state_get recovery-refused)" ]; then
        printf '%s' "$request"
    fi
}

# request_has_expired REQUEST: whether REQUEST comes from the etcd-cluster command and has not begun in time. Only the pod that would
# carry it out may call this: a member whose clock is ahead must still veto the request.
request_has_expired() {
    local expires
    expires=$(cluster_state_get expires)
    [ "$(cluster_state_get recover-from)" = "$1" ] && [ "$(cluster_state_get recovery-begun)" != "$1" ] && text_is_number "$expires" && [ "$(date -u +%s)" -gt "$expires" ]
}

# request_ordinal_of REQUEST, request_nonce REQUEST: print that part of a request.
request_ordinal_of() {
    printf '%s' "${1%% *}"
}
request_nonce() {
    printf '%s' "$1" | cut -d ' ' -f 2
}

# request_ordinal: prints the ordinal that the pending request names, or nothing.
request_ordinal() {
    request_ordinal_of "$(request_pending)"
}

# request_names_this_pod REQUEST: whether REQUEST names this pod's ordinal.
request_names_this_pod() {
    [ "${1%% *}" = "$ORDINAL" ]
}

# request_snapshot_name REQUEST: prints the snapshot's file name, or nothing for a recovery from the member's own data.
request_snapshot_name() {
    printf '%s' "$1" | cut -d ' ' -f 3
}

# request_wants_snapshot: whether the pending request restores a snapshot, on any ordinal.
request_wants_snapshot() {
    [ -n "$(request_snapshot_name "$(request_pending)")" ]
}

# request_unsaved_ordinal: prints the ordinal whose volume has the only copy of the data that the last rollback has replaced, or nothing.
request_unsaved_ordinal() {
    local nonce
    nonce=$(cluster_state_get safety-copy | cut -d ' ' -f 1)
    if [ -n "$nonce" ] && [ "$nonce" != "$(cluster_state_get safety-saved | cut -d ' ' -f 1)" ]; then request_ordinal_of "$(cluster_state_get rollback)"; fi
}

# request_had_high_revisions: whether the cluster state shows that clients may have seen revision 10^14. Version 0.2.0 counted
# microseconds in every restore, and did not record that.
request_had_high_revisions() {
    if [ "$(cluster_state_get revisions)" = high ]; then return 0; fi
    [ -z "$(cluster_state_get revisions)" ] && [ -n "$(request_snapshot_name "$(cluster_state_get recovered)")" ]
}

# request_restore_advice: prints how to restore a cluster that has no data. Setting recoverSnapshot to its value again would do nothing.
request_restore_advice() {
    if [ -n "$(request_snapshot_name "$(cluster_state_get configured)")" ]; then
        printf '%s' "To restore the newest point: etcd-cluster restore. recoverSnapshot still holds an earlier request, which does not run again unless you repeat it: $REPEAT_REQUEST"
    else
        printf 'To restore the newest point: etcd-cluster restore, or pulumi config set recoverSnapshot backup:latest && pulumi up'
    fi
}

# request_blocked_message REQUEST OBSTACLE: prints the status of a blocked recovery, for both the pod and the Job that waits.
request_blocked_message() {
    printf "RECOVERY from ordinal %s is blocked: %s. Nothing was changed. It continues automatically once that is fixed. See docs/disaster-recovery.md, 'Quorum lost'." "${1%% *}" "${2%.}"
}
