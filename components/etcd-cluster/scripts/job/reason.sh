#!/bin/sh
# Splits a member's status, as an event or a termination message quotes it, into its reason code and its sentence.

# reason_code STATUS: prints the code in STATUS, or else the code that uncoded-statuses.txt gives its sentence, or nothing.
reason_code() {
    printf '%s\n' "$1" | awk '
        NR == 1 { status = $0; if (sub(/^.* reason-code: /, "")) { print $1; exit } }
        NR > 1 && /^[a-z]/ { code = $1; sub(/:.*/, "", code); sub(/^[^ ]+ /, ""); if (status ~ $0) { print code; exit } }' - "$SCRIPTS_DIR/job/uncoded-statuses.txt"
}

# reason_sentence STATUS: prints the status without its reason code.
reason_sentence() {
    printf '%s' "${1% reason-code: *}"
}
