#!/bin/sh
# Helpers for strings, numbers and version numbers.

NEWLINE='
'

# text_is_number TEXT: whether TEXT is a plain decimal number.
text_is_number() {
    case $1 in
        '' | *[!0-9]*) return 1 ;;
    esac
}

# text_hex DECIMAL: prints an ID in hex, as etcd does.
text_hex() {
    if text_is_number "$1"; then printf '%x' "$1"; fi
}

# text_filter_parallel FUNCTION: prints the input lines for which FUNCTION succeeds. All lines are tested in parallel.
text_filter_parallel() {
    local line
    while read -r line; do
        if "$1" "$line"; then printf '%s\n' "$line"; fi &
    done
    wait
}

# text_is_older_minor MINOR MINOR: whether the first minor version is older than the second. Fails if either is empty.
text_is_older_minor() {
    [ -n "$1" ] && [ -n "$2" ] && [ "$1" != "$2" ] && [ "$(printf '%s\n%s\n' "$1" "$2" | sort -t . -k 1,1n -k 2,2n | head -n 1)" = "$1" ]
}

# text_contains PART TEXT: whether TEXT contains PART.
text_contains() {
    case $2 in
        *"$1"*) return 0 ;;
    esac
    return 1
}

# text_has_line LINE TEXT: whether TEXT contains exactly that line.
text_has_line() {
    text_contains "$NEWLINE$1$NEWLINE" "$NEWLINE$2$NEWLINE"
}
