#!/bin/sh
# Compares sets of permissions, as files with lines of PERMISSION KEY END. Keys are in base64, and END is - for a single key.
# findNarrowed in ../../resources/clients/narrowing.ts has the same rule for the preview.

# grants_cover NEW OLD: whether NEW allows everything that OLD allows. As in etcd, adjacent ranges add up.
grants_cover() {
    if [ "$(sort "$1")" = "$(sort "$2")" ]; then return 0; fi
    { grants_ranges new <"$1" && grants_ranges old <"$2"; } | awk '
        function covers(right, from, to,    i) {
            for (i = 1; i <= count && from < to; i++) {
                if (index(rights[i], right) && starts[i] <= from && from < ends[i]) { from = ends[i]; i = 0 }
            }
            return from >= to
        }
        $1 == "new" { count++; rights[count] = $2; starts[count] = $3; ends[count] = $4; next }
        ($2 ~ /read/ && !covers("read", $3, $4)) || ($2 ~ /write/ && !covers("write", $3, $4)) { lost = 1 }
        END { exit lost }'
}

# grants_ranges LABEL: converts permissions on stdin to lines of LABEL PERMISSION FROM TO, which sort as text like the keys do.
grants_ranges() {
    local permission key end from to
    while read -r permission key end; do
        from=$(grants_sortable "$key")
        case $end in
            -) to=${from}00 ;;
            'AA==') to=y ;;
            *) to=$(grants_sortable "$end") ;;
        esac
        echo "$1 $permission $from $to"
    done
}

# grants_sortable KEY: prints the key in hex, after an x that keeps awk from comparing it as a number.
grants_sortable() {
    printf 'x%s' "$(printf '%s' "$1" | base64 -d | xxd -p | tr -d '\n')"
}
