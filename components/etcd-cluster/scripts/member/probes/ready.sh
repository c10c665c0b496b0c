#!/bin/sh
# Readiness: etcd serves linearizable reads, is a voter, its peers reach it by name, and auth has been proven since it started.
# Cheap, needs no
# password. When it fails, `kubectl describe pod` shows the line that it prints.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"
. "$SCRIPTS_DIR/lib/text.sh"
. "$SCRIPTS_DIR/lib/file.sh"
. "$SCRIPTS_DIR/lib/clock.sh"
. "$SCRIPTS_DIR/lib/pod.sh"
. "$SCRIPTS_DIR/member/expiry.sh"

# answers SECONDS PATH: whether the etcd of this pod says yes there, within that time.
answers() {
    timeout "$1" wget -q -O /dev/null "$LOCAL_METRICS_URL/$2" 2>/dev/null
}

# has_corrupt_alarm, has_full_alarm: whether etcd, which has just answered, has raised that alarm. No login is needed, and busybox shows no
# answer that says no, so both ask for all else as well.
has_corrupt_alarm() {
    answers 1 livez && ! answers 1 readyz/data_corruption
}
has_full_alarm() {
    local health='health?serializable=true'
    ! answers 1 "$health" && answers 1 "$health&"'exclude=NOSPACE' && ! answers 1 "$health"
}

# warnings: what is wrong while the pod serves all the same, or nothing.
warnings() {
    if expiry_has_passed; then
        echo "the certificate has ended: new connections fail, and so does a member that restarts. The pod stays Ready for those that there are. Nothing is lost: see docs/tls-and-secrets.md, 'Expired certificates'."
    fi
    if has_full_alarm; then
        echo "alarm NOSPACE: a database is full, and all members refuse writes. The pod stays Ready for reads and deletes. See docs/troubleshooting.md, 'The database is full'."
    fi
}

# main: exits 0 when ready.
main() {
    local began said
    if [ -e "$STATE_DIR/leaving" ] || [ ! -e "$STATE_DIR/auth-verified" ]; then
        file_read "$STATE_DIR/status"
        exit 1
    fi
    began=$(clock_now)
    if ! answers 7 readyz; then
        # Whoever is slow is not asked more: the kubelet waits for eight seconds.
        if ! clock_elapsed "$began" 4 && has_corrupt_alarm; then
            echo "alarm CORRUPT: members do not hold the same data, and writes are refused. See docs/troubleshooting.md, 'Alarm CORRUPT'."
        else
            echo "etcd's /readyz fails: no leader, or too slow to answer. $(file_read "$STATE_DIR/status")"
        fi
        exit 1
    fi
    # One failed probe is an event of the pod, and it takes two in a row to make it unready.
    if clock_elapsed "$began" 4 || ! clock_every 60 alarm; then return 0; fi
    said=$(warnings)
    if [ -n "$said" ]; then
        printf '%s\n' "$said"
        exit 1
    fi
}

main "$@"
