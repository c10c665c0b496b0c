#!/bin/sh
# Prints what this member knows about itself: the record of contract/pod-report.ts, with one KEY VALUE on each line. It needs neither
# a login nor a quorum, and changes nothing. Every command waits for it, so it starts few processes.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"
. "$SCRIPTS_DIR/lib/text.sh"
. "$SCRIPTS_DIR/lib/file.sh"
. "$SCRIPTS_DIR/lib/clock.sh"
. "$SCRIPTS_DIR/member/sample.sh"

CONTRACT_VERSION=2                        # that of contract/version.ts

# main: prints the record. A part that cannot be read is left out, and hides no other part.
main() {
    local now
    set +e
    now=$(date -u +%s)
    printf 'version %s\ntime %s\n' "$CONTRACT_VERSION" "$now"
    # On a hung disk, any access to the volume would block.
    if print_lines status "$STATE_DIR/stalled"; then return 0; fi
    print_etcd
    print_status "$now"
    print_certificates
    cd "$DATA_ROOT" || return 0
    print_data
    print_space
}

# print_lines KEY FILE: prints each line of the file under KEY. Fails if the file does not exist.
print_lines() {
    local line
    while IFS= read -r line || [ -n "$line" ]; do printf '%s %s\n' "$1" "$line"; done 2>/dev/null <"$2"
}

# print_etcd: prints the metrics of the local etcd, its earlier samples and a current one, and whether it confirms a quorum.
print_etcd() {
    local metrics
    # The samples are read first, so that none is newer than the metrics.
    sed 's/^/samples /' "$STATE_DIR/samples" 2>/dev/null
    metrics=$(timeout "$REPORT_METRICS_SECONDS" wget -q -O - "$LOCAL_METRICS_URL/metrics" 2>/dev/null | grep '^etcd_')
    if [ -z "$metrics" ]; then return 0; fi
    printf '%s\n' "$metrics" | sed -En 's/^etcd_(server_(id|version|is_le|has_leader|proposals_)|mvcc_db_total|debugging_mvcc_current)/metrics &/p'
    echo "samples $(printf '%s\n' "$metrics" | sample_print)"
    case $metrics in *'has_leader 1'*)
        timeout "$REPORT_QUORUM_SECONDS" wget -q -O - "$LOCAL_METRICS_URL/readyz?exclude=data_corruption" >/dev/null 2>&1 && echo 'hasQuorum yes' ;;
    esac
}

# print_status NOW: prints what the scripts are doing, and for how long.
print_status() {
    local changed
    print_lines status "$STATE_DIR/status"
    if changed=$(stat -c %Y "$STATE_DIR/status" 2>/dev/null); then echo "statusSeconds $(($1 - changed))"; fi
    if [ -e "$STATE_DIR/auth-verified" ]; then echo 'wasUp yes'; fi
}

# print_certificates: prints the member's certificate and then the CAs, but never a key that shares a file with them.
print_certificates() {
    if [ -z "$TLS_DIR" ]; then return 0; fi
    sed -n '/BEGIN CERTIFICATE/,/END CERTIFICATE/s/^/certificates /p' "$TLS_DIR/tls.crt" "$TLS_DIR/ca.crt"
}

# print_data: prints which data the volume has.
print_data() {
    local directory
    set -- "$DATA_DIR"/member/wal/*.wal
    if [ -e "$1" ]; then echo 'hasData yes'; fi
    if [ -e "$DATA_ROOT/joining" ]; then echo 'isJoining yes'; fi
    print_lines clusterId "$DATA_ROOT/cluster-id"
    print_lines generation "$DATA_ROOT/life"
    for directory in "$SAFETY_COPY"-*; do
        if [ -e "$directory/member/snap/db" ]; then echo "safetyCopies ${directory#"$SAFETY_COPY"-}"; fi
    done
}

# print_space: prints the free space on the volume, which is the working directory.
print_space() {
    df -Pk . | awk 'NR == 2 { printf "freeBytes %.0f\n", $4 * 1024 }'
}

main "$@"
