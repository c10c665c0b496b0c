#!/bin/sh
# Splits a member's status, as an event or a termination message quotes it, into its reason code and its sentence.
#
# Sets: no globals

# Pods up to version 0.2.0 report no code. Each line is CODE[:FIELD] PATTERN, and the first match counts. Their sentences no longer
# change, so neither does this table. cli/cluster/reason.ts reads it too, and fills FIELD from the pattern's group.
EARLIER_STATUSES='
crash-memory ^CRASHED: (etcd was killed|the container ran out)
crash-disk ^CRASHED: the volume is full
crash-flag ^CRASHED: etcd rejects a flag
crash-version ^CRASHED: this etcd version
crash-inconsistent ^CRASHED: etcd found data inconsistency
crash-corrupt ^CRASHED: the WAL or database
crash-unknown ^CRASHED
refused-clone ^REFUSED: .* holds a copy
refused-other-cluster ^REFUSED
held-other-namespace ^HELD: .* (copied from|comes from another) namespace
held-rolled-back ^HELD: .* was rolled back
held-generation ^HELD
wait-recovery-blocked ^RECOVERY from .* is (blocked|waiting):
wait-recovery-without-data ^WAITING: a recovery from
wait-recovery ^RECOVERY|^WAITING to join until the recovery
wait-volume-full ^WAITING: the volume at
wait-volume-unusable ^WAITING: (the volume of [^ ]+ cannot be read|cannot write to the volume)
wait-version ^WAITING: this is etcd
wait-bootstrap-stuck ^WAITING: .* was replaced after the bootstrap began
wait-bootstrap ^WAITING to (bootstrap|restore)
wait-voters ^WAITING to join: too many voters
wait-quorum ^WAITING to join: no voter
wait-other ^WAITING
unready-certificate members refuse certificates
unready-scaled-down:members has no leader: the cluster has ([0-9]+) members
unready-no-leader ^NOT READY: member [^ ]+ has no leader
unready-v2-password v2 API.s root user does not accept
unready-password root user does not accept
unready-unknown-user:user ^NOT READY: auth is off and there is a user .(.*). that this
unready-generation was recovered from another member
restoring ^(checking|restoring) the snapshot
queued ^waiting for a turn|^etcd exited on its own
leaving ^leaving
starting ^(waiting for|NOT READY: waiting until|joining|bootstrapping|member [^ ]+ is )
'

# reason_code STATUS: prints the code, or nothing.
reason_code() {
    printf '%s%s' "$1" "$EARLIER_STATUSES" | awk '
        NR == 1 { status = $0; if (sub(/^.* reason-code: /, "")) { print $1; exit } }
        NR > 1 { code = $1; sub(/:.*/, "", code); sub(/^[^ ]+ /, ""); if (status ~ $0) { print code; exit } }'
}

# reason_sentence STATUS: prints the status without its reason code.
reason_sentence() {
    printf '%s' "${1% reason-code: *}"
}
