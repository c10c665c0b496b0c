#!/bin/sh
# Startup probe: lets the less frequent readiness probe begin as soon as it can pass. Each run waits a few seconds, because every
# failure is a pod event and the kubelet allows few. It never ends a container: after STARTUP_SECONDS it always succeeds.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"
. "$SCRIPTS_DIR/lib/text.sh"
. "$SCRIPTS_DIR/lib/file.sh"
. "$SCRIPTS_DIR/lib/clock.sh"

# main: exits 0 once auth is verified or STARTUP_SECONDS have passed.
main() {
    local began
    began=$(clock_now)
    until [ -e "$STATE_DIR/auth-verified" ] || clock_elapsed "$(clock_first_seen "$STATE_DIR/begun")" "$STARTUP_SECONDS"; do
        if clock_elapsed "$began" "$STARTUP_PROBE_SECONDS"; then
            file_read "$STATE_DIR/status"
            exit 1
        fi
        sleep 0.3
    done
}

main "$@"
