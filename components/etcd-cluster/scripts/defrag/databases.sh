#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# What defragment.sh goes by: how large the databases are, how much of them is in use, and whether all is so well that one member can
# pause.
#
# Sets: ALARMS CANDIDATE REVISION ROLE TOTAL USED VOTER WHY

MAX_LAG=${MAX_LAG:-1000}          # entries of the log between the newest member and the last one
VOLUME_BYTES=${VOLUME_BYTES:-0}           # size of each member's volume; 0: not known
LEAST_GAIN=0.1                            # part of the quota that a database near it must get back to be worth a pause

# databases_read: one look at everything; sets LIST, VOTER and ALARMS. Fails, with WHY, when no member can pause now.
databases_read() {
    local i
    WHY='no member serves'
    VOTER=''
    : >"$STATE_DIR/databases"
    # shellcheck disable=SC2046 # one word an ordinal
    for i in $(etcd_serving $(pod_ordinals "$MOST_REPLICAS")); do
        if ! etcd_read_metrics "$(pod_metrics_url "$i")"; then continue; fi
        databases_parse_metrics "$i" >>"$STATE_DIR/databases"
        VOTER=$(pod_client_url "$i")
    done
    if [ -z "$VOTER" ]; then return 1; fi
    if ! etcd_read_members "$VOTER" || ! etcd_ctl "$VOTER" alarm list >"$STATE_DIR/answer.$$"; then
        WHY="$VOTER does not tell about its cluster: $CTL_ERROR"
        return 1
    fi
    ALARMS=$(cat "$STATE_DIR/answer.$$")
    if ! kube_read_statefulset; then
        WHY="nobody tells how many members are wanted: $KUBE_ERROR"
        return 1
    fi
    WHY=$(databases_problem)
    [ -z "$WHY" ]
}

# databases_parse_metrics ORDINAL: prints its line, from the metrics just read.
databases_parse_metrics() {
    awk -v ordinal="$1" '
        $1 == "etcd_server_is_leader" { role = $2 == 1 ? "leader" : "follower" }
        $1 == "etcd_mvcc_db_total_size_in_bytes" { total = $2 }
        $1 == "etcd_mvcc_db_total_size_in_use_in_bytes" { used = $2 }
        $1 == "etcd_server_quota_backend_bytes" { quota = $2 }
        $1 == "etcd_server_proposals_applied_total" { applied = $2 }
        /^grpc_server_started_total[{].*grpc_method="Snapshot"/ { sending += $2 }
        /^grpc_server_handled_total[{].*grpc_method="Snapshot"/ { sending -= $2 }
        END { printf "%s %s %.0f %.0f %.0f %.0f %.0f\n", ordinal, role, total, used, quota, applied, sending }' "$STATE_DIR/metrics.$$"
}

# databases_has_alarm NAME: whether any member has raised it.
databases_has_alarm() {
    case $ALARMS in
        *"alarm:$1"*) return 0 ;;
    esac
    return 1
}

# databases_problem: prints what is not well, or what else is at work; nothing when one member can pause.
databases_problem() {
    local voters
    voters=$(query_voter_urls | wc -l)
    if databases_has_alarm CORRUPT; then
        echo "alarm CORRUPT: members do not hold the same data; see docs/troubleshooting.md, 'Alarm CORRUPT'"
    elif [ "$voters" -ne "$STS_REPLICAS" ] || [ "$(printf '%s\n' "$LIST" | wc -l)" -ne "$STS_REPLICAS" ]; then
        echo "members are joining or leaving: $voters vote, and $STS_REPLICAS are wanted"
    elif [ "$(wc -l <"$STATE_DIR/databases")" -ne "$voters" ]; then
        echo "a member does not serve"
    elif ! kube get job "$SET_NAME-rollout" --ignore-not-found -o 'jsonpath={.status.active}' >"$STATE_DIR/answer.$$"; then
        echo "nobody tells whether members are being restarted: $KUBE_ERROR"
    elif [ "$(cat "$STATE_DIR/answer.$$")" = 1 ]; then
        echo 'members are being restarted'
    else
        awk -v set="$SET_NAME" -v most="$MAX_LAG" '
            $2 == "leader" { leaders++ }
            $7 > 0 { sending = $1 }
            NR == 1 || $6 < least { least = $6; last = $1 }
            $6 > newest { newest = $6 }
            END {
                if (leaders != 1) print "there is not one leader"
                else if (sending != "") printf "%s-%s sends its database to somebody, such as a backup\n", set, sending
                else if (newest - least >= most) printf "%s-%s is %.0f entries behind\n", set, last, newest - least
            }' "$STATE_DIR/databases"
    fi
}

# databases_next_candidate: sets CANDIDATE (its ordinal), ROLE, TOTAL and USED of the next database that is worth it: large and mostly empty, near its
# quota with room to gain, or among those of FULL. Followers go first. It is written anew beside the old one, so one without room for that is left out.
databases_next_candidate() {
    awk -v volume="$VOLUME_BYTES" -v full="${FULL:-}" -v gain="$LEAST_GAIN" '
        {
            free = $3 - $4
            worth = ($3 >= 104857600 && free >= 0.45 * $3) || ($5 > 0 && $3 >= 0.8 * $5 && free >= gain * $5)
            # What lies beside the database; kept in step with validation/database-quota.ts.
            beside = 536870912
            if (beside > volume / 2) beside = volume / 2
            if ((worth || index(full, " " $1 " ")) && (volume == 0 || $3 + $4 + beside <= volume)) print $1, $2, $3, $4
        }' "$STATE_DIR/databases" | sort -k 2,2 -k 1,1rn >"$STATE_DIR/candidates"
    if [ ! -s "$STATE_DIR/candidates" ]; then return 1; fi
    read -r CANDIDATE ROLE TOTAL USED <"$STATE_DIR/candidates"
}

# databases_nearly_full: prints the lines of those that have more than nine tenths of their quota.
databases_nearly_full() {
    awk '$5 > 0 && $3 >= 0.9 * $5' "$STATE_DIR/databases"
}

# databases_near_quota: prints who is nearly full, with how much; nothing when nobody is.
databases_near_quota() {
    databases_nearly_full | awk -v set="$SET_NAME" '{ printf "%s%s-%s: %.0f MB of %.0f MB", sep, set, $1, $4 / 1000000, $5 / 1000000; sep = ", " }'
}

# databases_without_free_space: prints who is nearly full, and would be a candidate if there were room on the volume to write the database anew; nothing when nobody
# is.
databases_without_free_space() {
    databases_nearly_full | awk -v set="$SET_NAME" -v gain="$LEAST_GAIN" '$3 - $4 >= gain * $5 { printf "%s%s-%s", sep, set, $1; sep = ", " }'
}

# databases_read_revision: sets REVISION, the newest one.
databases_read_revision() {
    query_etcd 10 "$VOTER" endpoint status -w json >"$STATE_DIR/answer.$$" || return 1
    REVISION=$(text_json_number "$STATE_DIR/answer.$$" revision)
}
