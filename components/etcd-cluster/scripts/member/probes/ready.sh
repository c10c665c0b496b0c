#!/bin/sh
# Readiness probe: etcd is a voter that serves linearizable reads, its peers reach it by name, and auth was verified since it
# started. It is cheap and needs no password. `kubectl describe pod` shows the output of a failed probe.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"
. "$SCRIPTS_DIR/lib/text.sh"
. "$SCRIPTS_DIR/lib/file.sh"
. "$SCRIPTS_DIR/lib/clock.sh"
. "$SCRIPTS_DIR/lib/pod.sh"
. "$SCRIPTS_DIR/member/expiry.sh"

# answers PATH [SECONDS]: whether that local health endpoint succeeds within SECONDS (default QUICK_HTTP_SECONDS).
answers() {
    timeout "${2:-$QUICK_HTTP_SECONDS}" wget -q -O /dev/null "$LOCAL_METRICS_URL/$1" 2>/dev/null
}

# has_corrupt_alarm, has_full_alarm: whether etcd has raised alarm CORRUPT, or alarm NOSPACE. They need no login. busybox wget hides the
# body of an error response, so each also sends a request that the alarm does not affect.
has_corrupt_alarm() {
    answers livez && ! answers readyz/data_corruption
}
has_full_alarm() {
    local health='health?serializable=true'
    ! answers "$health" && answers "$health&"'exclude=NOSPACE' && ! answers "$health"
}

# warnings: prints problems that do not stop the pod from serving, or nothing.
warnings() {
    if expiry_has_passed; then
        echo "the certificate has expired, so new connections and member restarts fail. The pod stays Ready for open connections. The data is safe. See docs/tls-and-secrets.md, 'Expired certificates'."
    fi
    if has_full_alarm; then
        echo "alarm NOSPACE: a database is full, and all members refuse writes. The pod stays Ready for reads and deletes. To free space, run etcd-cluster reclaim. See docs/troubleshooting.md, 'The database is full'."
    fi
}

# current_status: prints the pod's status, unless its code is `starting`, which a member keeps after it has come up.
current_status() {
    grep -qsx 'reason-code: starting' "$STATE_DIR/status" || file_read "$STATE_DIR/status"
}

# main: exits 0 when ready.
main() {
    local began text
    if [ -e "$STATE_DIR/stalled" ]; then
        file_read "$STATE_DIR/stalled"
        exit 1
    fi
    if [ -e "$STATE_DIR/leaving" ] || [ ! -e "$STATE_DIR/auth-verified" ]; then
        file_read "$STATE_DIR/status"
        exit 1
    fi
    began=$(clock_now)
    if ! answers readyz "$READYZ_SECONDS"; then
        if ! clock_elapsed "$began" "$SLOW_READYZ_SECONDS" && has_corrupt_alarm; then
            echo "alarm CORRUPT: members have inconsistent data, and writes are refused. etcd-cluster doctor finds the wrong one. See docs/troubleshooting.md, 'Alarm CORRUPT'."
        else
            echo "etcd's /readyz fails: no leader, or too slow to answer. $(current_status)"
        fi
        exit 1
    fi
    # One failed probe creates a pod event; only two in a row make the pod unready.
    if clock_elapsed "$began" "$SLOW_READYZ_SECONDS" || ! clock_every 60 alarm; then return 0; fi
    text=$(warnings)
    if [ -n "$text" ]; then
        printf '%s\n' "$text"
        exit 1
    fi
}

main "$@"
