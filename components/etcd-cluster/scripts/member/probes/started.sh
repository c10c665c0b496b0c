#!/bin/sh
# Startup: waits for a few seconds itself, so that the readiness probe, which asks less often, begins at the right moment. Each failure is an event
# of the pod, and the kubelet allows few. Never ends a container: after a minute it says yes whatever there is, and the other two probes go on.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
for library in lib/env lib/file; do
    # shellcheck source=/dev/null
    . "$SCRIPTS_DIR/$library.sh"
done

# main: exits 0 when this is over.
main() {
    local began
    began=$(now)
    until [ -e "$STATE_DIR/auth-proof" ] || is_over "$(seen_since "$STATE_DIR/begun")" 60; do
        if is_over "$began" 5; then
            read_file "$STATE_DIR/status"
            exit 1
        fi
        sleep 0.3
    done
}

main "$@"
