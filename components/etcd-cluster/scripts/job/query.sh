#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# etcdctl calls for Jobs, with a timeout chosen by the caller.
#
# Sets: CTL_ERROR

# query_etcd SECONDS ENDPOINT ARGS...: like etcd_ctl, for slow operations such as hashing the whole database.
query_etcd() {
    local limit="$1" endpoint="$2" code=0
    shift 2
    ETCDCTL_USER=root ETCDCTL_PASSWORD=$(cat "$PASSWORD_FILE") \
        timeout -k 5 $((limit + 5)) etcdctl --endpoints="$endpoint" --dial-timeout=5s --command-timeout="${limit}s" "$@" \
        2>"$SCRATCH_DIR/ctl-error.$$" &
    wait $! || code=$?
    case $code in
        0) return 0 ;;
        124 | 137 | 143) CTL_ERROR="no answer from etcd within $limit s" ;;
        *) CTL_ERROR=$(etcd_ctl_error) ;;
    esac
    return 1
}
