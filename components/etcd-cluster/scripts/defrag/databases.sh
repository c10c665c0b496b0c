#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# Database sizes and health checks that decide whether a member may be defragmented, and which one.
#
# The databases file has one line per serving member: ORDINAL ROLE TOTAL USED QUOTA APPLIED_ENTRIES SNAPSHOTS_IN_FLIGHT.
#
# Sets: ALARMS CANDIDATE REVISION ROLE TOTAL USED VOTER WHY

MAX_LAG=${MAX_LAG:-1000}                  # Raft entries that a member may lag behind
SPACE_BYTES=${SPACE_BYTES:-0}             # space on each member's volume for a database and its copy; 0 if unknown
: "${LARGE_BYTES:?}" "${FRAGMENTED_SHARE:?}" "${NEAR_QUOTA_SHARE:?}" "${LEAST_GAIN_SHARE:?}" "${FULL_SHARE:?}"   # see contract/shared-constants.ts

# databases_read: writes the databases file and sets LIST, VOTER and ALARMS. Fails with WHY if no member may pause.
databases_read() {
    local i
    if ! cluster_state_read; then
        WHY="cannot read the lock: $KUBE_ERROR"
        return 1
    fi
    lock_observe
    WHY='no member is serving'
    VOTER=''
    : >"$STATE_DIR/databases"
    # shellcheck disable=SC2046 # one word per ordinal
    for i in $(etcd_serving $(pod_ordinals "$MAX_REPLICAS")); do
        if ! etcd_read_metrics "$(pod_metrics_url "$i")"; then continue; fi
        databases_parse_metrics "$i" >>"$STATE_DIR/databases"
        VOTER=$(pod_client_url "$i")
    done
    if [ -z "$VOTER" ]; then return 1; fi
    if ! etcd_read_members "$VOTER" || ! etcd_ctl "$VOTER" alarm list >"$SCRATCH_DIR/answer.$$"; then
        WHY="cannot read members and alarms from $VOTER: $CTL_ERROR"
        return 1
    fi
    ALARMS=$(cat "$SCRATCH_DIR/answer.$$")
    if ! kube_read_statefulset; then
        WHY="cannot read the StatefulSet: $KUBE_ERROR"
        return 1
    fi
    WHY=$(databases_problem)
    [ -z "$WHY" ]
}

# databases_parse_metrics ORDINAL: prints the member's line for the databases file from the metrics just read.
databases_parse_metrics() {
    awk -v ordinal="$1" '
        $1 == "etcd_server_is_leader" { role = $2 == 1 ? "leader" : "follower" }
        $1 == "etcd_mvcc_db_total_size_in_bytes" { total = $2 }
        $1 == "etcd_mvcc_db_total_size_in_use_in_bytes" { used = $2 }
        $1 == "etcd_server_quota_backend_bytes" { quota = $2 }
        $1 == "etcd_server_proposals_applied_total" { applied = $2 }
        /^grpc_server_started_total[{].*grpc_method="Snapshot"/ { sending += $2 }
        /^grpc_server_handled_total[{].*grpc_method="Snapshot"/ { sending -= $2 }
        END { printf "%s %s %.0f %.0f %.0f %.0f %.0f\n", ordinal, role, total, used, quota, applied, sending }' "$SCRATCH_DIR/metrics.$$"
}

# databases_has_alarm NAME: whether any member has raised this alarm.
databases_has_alarm() {
    text_contains "alarm:$1" "$ALARMS"
}

# databases_problem: prints the health problem or concurrent operation that forbids pausing a member, or nothing.
databases_problem() {
    local voters
    voters=$(membership_voter_urls | wc -l)
    if printf '%s\n' "$ALARMS" | grep -Fq "$ROLLBACK_ALARM"; then
        echo 'a rollback has stopped client writes'
    elif databases_has_alarm CORRUPT; then
        echo "alarm CORRUPT: members have inconsistent data; see docs/troubleshooting.md, 'Alarm CORRUPT'"
    elif [ "$voters" -ne "$STS_REPLICAS" ] || [ "$(printf '%s\n' "$LIST" | wc -l)" -ne "$STS_REPLICAS" ]; then
        echo "members are joining or leaving: $voters voters, $STS_REPLICAS desired"
    elif [ "$(wc -l <"$STATE_DIR/databases")" -ne "$voters" ]; then
        echo "a member is not serving"
    elif ! kube get job "$SET_NAME-rollout" --ignore-not-found -o 'jsonpath={.status.active}' >"$SCRATCH_DIR/answer.$$"; then
        echo "cannot check for a running rollout: $KUBE_ERROR"
    elif [ "$(cat "$SCRATCH_DIR/answer.$$")" = 1 ]; then
        echo 'members are being restarted'
    elif ! databases_pods_stay; then
        echo 'a pod is being deleted, or the pods cannot be read'
    else
        awk -v set="$SET_NAME" -v most="$MAX_LAG" '
            $2 == "leader" { leaders++ }
            $7 > 0 { sending = $1 }
            NR == 1 || $6 < least { least = $6; last = $1 }
            $6 > newest { newest = $6 }
            END {
                if (leaders != 1) print "the cluster does not have exactly one leader"
                else if (sending != "") printf "%s-%s is sending a snapshot, for example to a backup\n", set, sending
                else if (newest - least >= most) printf "%s-%s is %.0f entries behind\n", set, last, newest - least
            }' "$STATE_DIR/databases"
    fi
}

# databases_pods_stay: whether no member's pod is terminating. A terminating member still serves, but is about to stop.
databases_pods_stay() {
    local i names=''
    for i in $(pod_ordinals "$STS_REPLICAS"); do names="$names pod/$SET_NAME-$i"; done
    # shellcheck disable=SC2086 # one word per pod
    kube get $names --ignore-not-found --no-headers -o custom-columns=GOING:.metadata.deletionTimestamp >"$SCRATCH_DIR/going" && ! grep -q Z "$SCRATCH_DIR/going"
}

# databases_next_candidate: sets CANDIDATE (an ordinal), ROLE, TOTAL and USED for the next database to defragment, followers
# first. A database qualifies if it is large and fragmented, near its quota with space to gain, or listed in FULL. Defragmentation
# writes a second copy, so a member without free space for that copy is skipped.
databases_next_candidate() {
    awk -v space="$SPACE_BYTES" -v full="${FULL:-}" -v large="$LARGE_BYTES" -v fragmented="$FRAGMENTED_SHARE" \
        -v near="$NEAR_QUOTA_SHARE" -v gain="$LEAST_GAIN_SHARE" '
        {
            free = $3 - $4
            worth = ($3 >= large && free >= fragmented * $3) || ($5 > 0 && $3 >= near * $5 && free >= gain * $5)
            if ((worth || index(full, " " $1 " ")) && (space == 0 || $3 + $4 <= space)) print $1, $2, $3, $4
        }' "$STATE_DIR/databases" | sort -k 2,2 -k 1,1rn >"$SCRATCH_DIR/candidates"
    if [ ! -s "$SCRATCH_DIR/candidates" ]; then return 1; fi
    read -r CANDIDATE ROLE TOTAL USED <"$SCRATCH_DIR/candidates"
}

# databases_nearly_full: prints the lines of databases at FULL_SHARE of their quota or more.
databases_nearly_full() {
    awk -v full="$FULL_SHARE" '$5 > 0 && $3 >= full * $5' "$STATE_DIR/databases"
}

# databases_near_quota: prints the nearly full members with their usage, or nothing.
databases_near_quota() {
    databases_nearly_full | awk -v set="$SET_NAME" '{ printf "%s%s-%s: %.0f MB of %.0f MB", sep, set, $1, $4 / 1000000, $5 / 1000000; sep = ", " }'
}

# databases_without_free_space: prints the nearly full members that would be candidates if their volumes had space for the copy.
databases_without_free_space() {
    databases_nearly_full | awk -v set="$SET_NAME" -v gain="$LEAST_GAIN_SHARE" '$3 - $4 >= gain * $5 { printf "%s%s-%s", sep, set, $1; sep = ", " }'
}

# databases_read_revision: sets REVISION to the current etcd revision.
databases_read_revision() {
    query_etcd 10 "$VOTER" endpoint status -w json >"$SCRATCH_DIR/answer.$$" || return 1
    REVISION=$(json_number "$SCRATCH_DIR/answer.$$" revision)
}
