#!/bin/sh
# When to give up before the patience is over: what is in the way stays so until a person changes something. By this script's own clock,
# for it may be mended already.
#
# Sets: no globals

TERMINAL_SECONDS=${TERMINAL_SECONDS:-90}

# terminal_cause [ORDINAL]: prints the first final cause that there is, of any pod or of that one, ORDINAL KIND VERDICT TEXT, once one of its kind has been
# there all the time for so long; nothing otherwise.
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
