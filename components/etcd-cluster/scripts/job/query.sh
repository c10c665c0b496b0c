#!/bin/sh
# shellcheck disable=SC2034 # what is set here is read by the scripts that source this file
# How Jobs ask etcd, which may take long. Sourced, never run.

# ask SECONDS ENDPOINT ARGS...: etcdctl as root; fails with CTL_ERROR. Like `ctl`, for what takes longer: a hash is made of the whole database.
ask() {
    local limit="$1" endpoint="$2" code=0
    shift 2
    ETCDCTL_USER=root ETCDCTL_PASSWORD=$(cat "$PASSWORD_FILE") \
        timeout -k 5 $((limit + 5)) etcdctl --endpoints="$endpoint" --dial-timeout=5s --command-timeout="${limit}s" "$@" \
        2>"$STATE_DIR/ctl-error.$$" &
    wait $! || code=$?
    case $code in
        0) return 0 ;;
        124 | 137 | 143) CTL_ERROR="no answer from etcd within $limit s" ;;
        *) CTL_ERROR=$(ctl_error) ;;
    esac
    return 1
}

# is_wrong_password: whether that was the reason of the last `ask`.
is_wrong_password() {
    case $CTL_ERROR in
        *'authentication failed'*) return 0 ;;
    esac
    return 1
}

# number_in FILE KEY: a number of an answer in JSON; nothing when there is none. IDs are not read by this: they are too long for some.
number_in() {
    sed -n 's/.*"'"$2"'":\(-\{0,1\}[0-9]*\)[^0-9].*/\1/p' "$1"
}

# voters: the client URL of each started voter of LIST, one a line.
voters() {
    printf '%s\n' "$LIST" | awk -F ', ' '$2 == "started" && $6 != "true" { split($5, urls, ","); print urls[1] }'
}
