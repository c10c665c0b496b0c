#!/bin/sh
# Text helpers. They read no state and call no service.
#
# Sets: no globals

# text_is_number TEXT: whether it is a plain decimal number.
text_is_number() {
    case $1 in
        '' | *[!0-9]*) return 1 ;;
    esac
}

# text_word N LINE: one word of a line.
text_word() {
    printf '%s\n' "$2" | awk -v n="$1" '{ print $n }'
}

# text_quoted N LINE: the quoted text that is its last part, from that word on, without quotes and in one line.
text_quoted() {
    printf '%s\n' "$2" | awk -v n="$1" '{
        for (i = 1; i < n; i++) sub(/^[^ ]+ */, "")
        if ($0 ~ /^".*"$/) { $0 = substr($0, 2, length($0) - 2); gsub(/\\[nt]/, " "); gsub(/\\"/, "\""); gsub(/\\\\/, "\\") }
        if ($0 != "%!q(<nil>)") print
    }' | cut -c 1-700
}

# text_json_escape TEXT: as it may stand in a string of JSON: one line, no longer than an event's message may be.
text_json_escape() {
    printf '%s' "$1" | tr -s '[:cntrl:]' ' ' | cut -c 1-900 | sed 's/[\\"]/\\&/g'
}

# text_json_number FILE KEY: a number of an answer in JSON; nothing when there is none. IDs are not read by this: they are too long for some.
text_json_number() {
    sed -n 's/.*"'"$2"'":\(-\{0,1\}[0-9]*\)[^0-9].*/\1/p' "$1"
}

# text_hex DECIMAL: an ID as etcd prints it.
text_hex() {
    if text_is_number "$1"; then printf '%x' "$1"; fi
}

# text_filter_parallel FUNCTION: prints the lines of standard input with which that function succeeds; it is run with all of them at once.
text_filter_parallel() {
    local line
    while read -r line; do
        if "$1" "$line"; then printf '%s\n' "$line"; fi &
    done
    wait
}

# text_is_older_minor MINOR MINOR: whether the first comes before the second; no where one is not known.
text_is_older_minor() {
    [ -n "$1" ] && [ -n "$2" ] && [ "$1" != "$2" ] && [ "$(printf '%s\n%s\n' "$1" "$2" | sort -t . -k 1,1n -k 2,2n | head -n 1)" = "$1" ]
}

# text_has_line NAME ENTRIES: whether that name is one of those, a name a line.
text_has_line() {
    case "
$2
" in
        *"
$1
"*) return 0 ;;
    esac
    return 1
}

# text_root_login_json KEY: user root, called so by that key, with the password of the Secret.
text_root_login_json() {
    printf '{"%s":"root","password":"%s"}' "$1" "$(sed -e 's/\\/\\\\/g' -e 's/"/\\"/g' "$PASSWORD_FILE")"
}
