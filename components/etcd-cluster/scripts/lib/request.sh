#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# The recovery request: "ORDINAL NONCE" to recover from that member's data, or "ORDINAL NONCE FILE" to restore a snapshot from its volume.
#
# Sets: no globals

VETO_SECONDS=${VETO_SECONDS:-60}
# What gives the request another nonce. To take it out and set it again takes an `up` between that succeeds, and so a quorum.
REPEAT_REQUEST="pulumi up --replace '**:RandomString::*-recovery'"
# What to do when a snapshot does not fit on the volume.
NO_SPACE_HINT="Raise storageSize, or restore onto an empty volume: see docs/disaster-recovery.md, 'The backup does not fit'"

# request_pending: prints the request in the marker just read, if it is neither carried out nor refused.
request_pending() {
    local request
    if ! cluster_state_is_initialized; then return 0; fi
    request=$(cluster_state_get recover-from)
    if [ "$request" != "$(cluster_state_get recovered)" ] && [ "$request" != "$(cluster_state_get recovery-refused)" ]; then
        printf '%s' "$request"
    fi
}

# request_ordinal: prints the ordinal that the pending request names, or nothing.
request_ordinal() {
    request_pending | cut -d ' ' -f 1
}

# request_snapshot_name REQUEST: the name of the file, or nothing when the member's own data is to be gone on from.
request_snapshot_name() {
    printf '%s' "$1" | cut -d ' ' -f 3
}

# request_wants_snapshot: whether the marker just read has a request for one, whoever is to restore it.
request_wants_snapshot() {
    [ -n "$(request_snapshot_name "$(request_pending)")" ]
}

# request_blocked_message REQUEST OBSTACLE: the sentence for people that a recovery is held, the same in the pod and in the Job that waits for it.
request_blocked_message() {
    printf "RECOVERY from ordinal %s is held: %s. Nothing was changed. It goes on by itself once that is mended; see docs/disaster-recovery.md, 'Quorum lost'." "${1%% *}" "${2%.}"
}
