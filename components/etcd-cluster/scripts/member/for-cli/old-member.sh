#!/bin/sh
# Prints the lines `metrics` and `hasQuorum` of report.sh for a member of the cluster that this one has joined.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"
. "$SCRIPTS_DIR/lib/text.sh"
. "$SCRIPTS_DIR/lib/pod.sh"
. "$SCRIPTS_DIR/lib/etcd.sh"

# main URL: prints nothing if no etcd answers there.
main() {
    local metrics
    metrics=$(etcd_http_get "$1/metrics" "$FOREIGN_DIAL_SECONDS") || return 0
    printf '%s\n' "$metrics" | sed -En 's/^etcd_(server|mvcc_db)_/metrics &/p'
    if etcd_http_get "$1/health?exclude=NOSPACE" "$FOREIGN_DIAL_SECONDS" >/dev/null; then echo 'hasQuorum yes'; fi
}

main "$@"
