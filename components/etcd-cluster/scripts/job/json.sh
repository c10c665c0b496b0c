#!/bin/sh
# Writes and reads the little JSON that Jobs need.

# json_escape TEXT: prints TEXT escaped for a JSON string, on one line, and cut to a length that suits a message.
json_escape() {
    printf '%s' "$1" | tr -s '[:cntrl:]' ' ' | cut -c 1-2000 | sed 's/[\\"]/\\&/g'
}

# json_number FILE KEY: prints a number from a JSON response, or nothing. Not for IDs, which are too large for some tools.
json_number() {
    sed -n 's/.*"'"$2"'":\(-\{0,1\}[0-9]*\)[^0-9].*/\1/p' "$1"
}
