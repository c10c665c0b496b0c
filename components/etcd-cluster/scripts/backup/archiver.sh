#!/bin/sh
# Runs a command of backup-restore/main.ts, with the paths and addresses that the scripts use.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"

# main [--attached] COMMAND ARGS...: starts Node.js with a small young generation, which saves 30 MB. The status needs no Node.js.
main() {
    local child is_attached=no
    if [ "$1" = status ]; then exec wget -q -Y off -O - "http://127.0.0.1:$METRICS_PORT/status"; fi
    if [ "$1" = --attached ]; then is_attached=yes; shift; fi
    export PASSWORD_FILE SCHEME CLIENT_PORT PEER_PORT METRICS_PORT MAX_REPLICAS
    set -- node --max-semi-space-size=2 "${PROGRAM_DIR:-$SCRIPTS_DIR/archiver}/main.js" "$@"
    if [ "$is_attached" = yes ]; then run_attached "$@"; fi
    if [ $$ != 1 ]; then exec "$@"; fi
    # As PID 1, Node.js would not reap the processes that the backup steps leave behind.
    "$@" &
    child=$!
    trap 'kill "$child"; wait "$child"; exit' TERM INT
    wait "$child"
}

# run_attached COMMAND...: exits with the command's status, but kills it when standard input closes. The container runtime would keep
# it running after kubectl has exited.
run_attached() {
    local child code=0 _
    exec 3<&0
    "$@" </dev/null 3<&- &
    child=$!
    { read -r _ <&3 || kill "$child"; } >/dev/null 2>&1 &
    wait "$child" 2>/dev/null || code=$?
    kill $! 2>/dev/null || true
    exit "$code"
}

main "$@"
