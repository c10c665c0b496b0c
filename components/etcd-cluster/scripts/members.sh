#!/bin/sh
# Prints the cluster's members as a table. Read-only. Usage: kubectl exec POD -c etcd -- /toolbox/sh /scripts/members.sh
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"
. "$SCRIPTS_DIR/lib/text.sh"
. "$SCRIPTS_DIR/lib/file.sh"
. "$SCRIPTS_DIR/lib/clock.sh"
. "$SCRIPTS_DIR/lib/log.sh"
. "$SCRIPTS_DIR/lib/pod.sh"
. "$SCRIPTS_DIR/lib/kube.sh"
. "$SCRIPTS_DIR/lib/etcd.sh"
. "$SCRIPTS_DIR/lib/membership.sh"
. "$SCRIPTS_DIR/member/expiry.sh"

# read_members: sets LIST from the local member, or from any voter that answers.
read_members() {
    etcd_read_members "$LOCAL_CLIENT_URL" || { kube_read_statefulset && etcd_ask_others "$STS_REPLICAS"; }
}

# find_alarms: sets ALARMS to one "ID ALARM" line per alarm, with the ID converted to hex. Under alarm NOSPACE a pod stays Ready
# and /readyz passes, so the health check would not show it.
find_alarms() {
    local id alarm
    ALARMS=$(etcd_ctl "$LOCAL_CLIENT_URL" alarm list | sed -n 's/^memberID:\([0-9]*\)  *alarm:\([A-Z]*\).*/\1 \2/p' |
        while read -r id alarm; do printf '%s %s\n' "$(text_hex "$id")" "$alarm"; done) || ALARMS=''
}

# alarm_of ID: prints that member's alarm, or nothing.
alarm_of() {
    printf '%s\n' "$ALARMS" | awk -v id="$1" '$1 == id "" { print $2; exit }'
}

# explain_alarms: prints what each active alarm means and where to find the remedy.
explain_alarms() {
    case $ALARMS in *' NOSPACE'*)
        echo "alarm NOSPACE: a database is full, and all members refuse writes. Reads and deletes still work. See docs/troubleshooting.md, 'The database is full'." ;;
    esac
    case $ALARMS in *' CORRUPT'*)
        echo "alarm CORRUPT: members have inconsistent data. See docs/troubleshooting.md, 'Alarm CORRUPT'." ;;
    esac
}

# row LINE: prints one member, from the list and its metrics. An alarm replaces any other health value.
row() {
    local id name url health=unreachable role=- version=- size=- alarm
    id=$(membership_get id "$1")
    name=$(membership_get name "$1")
    url=$(metrics_url_in "$1")
    if [ -n "$url" ] && etcd_http_get "$url/metrics" >"$SCRATCH_DIR/metrics.$$"; then
        parse_metrics >"$SCRATCH_DIR/figures.$$"
        read -r role version size <"$SCRATCH_DIR/figures.$$"
        # A learner does not serve yet, which is normal.
        if [ "$role" = learner ]; then health=learner; else health=unhealthy; fi
        if etcd_http_get "$url/readyz" >/dev/null; then health=healthy; fi
    fi
    alarm=$(alarm_of "$id")
    health=${alarm:-$health}
    print_row "${name:-(not started)}" "$id" "$role" "$version" "$size" "$health"
}

# metrics_url_in LINE: prints the plaintext metrics URL for the member's first client URL, or nothing. A member of a joined
# cluster has its metrics on its client port. It may also advertise a Service, so the host comes from its peer URL.
metrics_url_in() {
    if [ -n "$(membership_ordinals "$1")" ]; then
        membership_get client-urls "$1" | sed "s/,.*//; s/^https:/http:/; s/:$CLIENT_PORT\$/:$METRICS_PORT/"
    else
        membership_get client-urls "$1" | tr ',' '\n' | grep -m 1 -F "$(membership_get peer-urls "$1" | cut -d : -f 2):" ||
            membership_get client-urls "$1" | cut -d , -f 1
    fi
}

# parse_metrics: prints the role, version and database size from the metrics just fetched.
parse_metrics() {
    awk '
        $1 == "etcd_server_is_leader" { leader = $2 }
        $1 == "etcd_server_is_learner" { learner = $2 }
        $1 == "etcd_mvcc_db_total_size_in_bytes" { size = $2 }
        /^etcd_server_version[{]/ { split($0, part, "\""); version = part[2] }
        END {
            role = leader == 1 ? "leader" : learner == 1 ? "learner" : "follower"
            printf "%s %s %.1fMB\n", role, version == "" ? "-" : version, size / 1000000
        }' "$SCRATCH_DIR/metrics.$$"
}

# print_row NAME ID ROLE VERSION SIZE HEALTH: prints one line of the table.
print_row() {
    printf '%-36s %-17s %-9s %-9s %-8s %s\n' "$@"
}

# main: prints the table and any alarms.
main() {
    local line
    if ! read_members; then
        echo "no member answers: ${CTL_ERROR:-$KUBE_ERROR}" >&2
        exit 1
    fi
    find_alarms
    print_row NAME ID ROLE VERSION DB-SIZE HEALTH
    membership_sorted >"$SCRATCH_DIR/table.$$"
    while read -r line; do row "$line"; done <"$SCRATCH_DIR/table.$$"
    explain_alarms
    if expiry_has_passed; then
        echo "alarm CERTIFICATE: the certificate has expired, so new connections and member restarts fail. See docs/tls-and-secrets.md, 'Expired certificates'."
    fi
    rm -f "$SCRATCH_DIR"/*."$$"
}

main "$@"
