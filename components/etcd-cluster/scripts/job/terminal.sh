#!/bin/sh
# Decides when a Job gives up before its timeout: on a cause that lasts until someone intervenes. The cause must persist by this
# pod's own clock, because an old report may describe a problem that is already fixed.
#
# Sets: no globals

TERMINAL_SECONDS=${TERMINAL_SECONDS:-90}

# terminal_cause [ORDINAL]: prints the first final line of the causes file once its KIND has persisted for TERMINAL_SECONDS. With
# ORDINAL, causes of other pods are ignored.
terminal_cause() {
    local cause
    cause=$(awk -v only="${1:-}" '$3 == "final" && (only == "" || $1 == "-" || $1 == only "") { print; exit }' "$STATE_DIR/causes" 2>/dev/null) || true
    if [ -z "$cause" ]; then
        rm -f "$STATE_DIR/terminal-since"
        return
    fi
    if clock_elapsed "$(clock_first_seen "$STATE_DIR/terminal-since" "$(printf '%s' "$cause" | cut -d ' ' -f 2)")" "$TERMINAL_SECONDS"; then
        printf '%s' "$cause"
    fi
}
