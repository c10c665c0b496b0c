#!/bin/sh
# Startup: waits for a few seconds itself, so that the readiness probe, which asks less often, begins at the right moment. Each failure is an event
# of the pod, and the kubelet allows few. Never ends a container: after a minute it says yes whatever there is, and the other two probes go on.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"
. "$SCRIPTS_DIR/lib/text.sh"
. "$SCRIPTS_DIR/lib/file.sh"
. "$SCRIPTS_DIR/lib/clock.sh"

# main: exits 0 when this is over.
main() {
    local began
    began=$(clock_now)
    until [ -e "$STATE_DIR/auth-verified" ] || clock_elapsed "$(clock_first_seen "$STATE_DIR/begun")" 60; do
        if clock_elapsed "$began" 5; then
            file_read "$STATE_DIR/status"
            exit 1
        fi
        sleep 0.3
    done
}

main "$@"
