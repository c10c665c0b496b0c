#!/bin/sh
# Runs a command of the archiver's program (see archiver/contract.ts), with the paths and addresses that the scripts use.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"

# main COMMAND ARGS...: starts Node.js with a small young generation, which saves 30 MB. The status needs no Node.js.
main() {
    local child
    if [ "$1" = status ]; then exec wget -q -Y off -O - "http://127.0.0.1:$METRICS_PORT/status"; fi
    export SCRIPTS_DIR PASSWORD_FILE SCHEME AUTH CLIENT_PORT METRICS_PORT MAX_REPLICAS
    set -- node --max-semi-space-size=2 "${PROGRAM_DIR:-/archiver}/main.js" "$@"
    if [ $$ != 1 ]; then exec "$@"; fi
    # As PID 1, Node.js would not reap the processes that the backup steps leave behind.
    "$@" &
    child=$!
    trap 'kill "$child"; wait "$child"; exit' TERM INT
    wait "$child"
}

main "$@"
