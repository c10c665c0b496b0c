#!/bin/sh
# Decides when a Job gives up before its timeout: on a cause that lasts until someone intervenes. The cause must persist by this
# pod's own clock, because an old report may describe a problem that is already fixed.

TERMINAL_SECONDS=${TERMINAL_SECONDS:-90}

# terminal_cause: prints the first final line of the causes file once its KIND has persisted for TERMINAL_SECONDS.
terminal_cause() {
    local cause
    cause=$(causes_file_first_final)
    if [ -z "$cause" ]; then
        rm -f "$STATE_DIR/terminal-since"
        return
    fi
    if clock_elapsed "$(clock_first_seen "$STATE_DIR/terminal-since" "$(causes_file_get kind "$cause")")" "$TERMINAL_SECONDS"; then
        printf '%s' "$cause"
    fi
}
