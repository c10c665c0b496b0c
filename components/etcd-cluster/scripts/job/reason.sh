#!/bin/sh
# Splits a member's status, as an event or a termination message quotes it, into its reason code and its sentence.

# reason_code STATUS: prints the code in STATUS, or nothing.
reason_code() {
    printf '%s\n' "$1" | sed -n 's/^.* reason-code: \([^ ]*\).*/\1/p'
}

# reason_sentence STATUS: prints the status without its reason code.
reason_sentence() {
    printf '%s' "${1% reason-code: *}"
}
