#!/bin/sh
# Reads the causes file, which has one line per affected pod: ORDINAL KIND CLASS TEXT. ORDINAL is - for the whole cluster, and
# CLASS is final or wait (see classify.sh).

# causes_file_get ordinal|kind|text LINE: prints that field of a line.
causes_file_get() {
    case $1 in
        ordinal) printf '%s' "${2%% *}" ;;
        kind) printf '%s' "$2" | cut -d ' ' -f 2 ;;
        text) printf '%s' "$2" | cut -d ' ' -f 4- ;;
    esac
}

# causes_file_line ORDINAL: prints the pod's line, or nothing.
causes_file_line() {
    awk -v ordinal="$1" '$1 == ordinal' "$STATE_DIR/causes" 2>/dev/null || true
}

# causes_file_first_final: prints the first final line, or nothing.
causes_file_first_final() {
    awk '$3 == "final" { print; exit }' "$STATE_DIR/causes" 2>/dev/null || true
}
