#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# Sends requests to the JSON gateway of the temporary etcd, as root but without a login. They share one connection, because a
# process for each would take longer than etcd does.
#
# Sets: CTL_ERROR

GATEWAY_BATCH_SECONDS=1200                # a batch may compact or defragment a whole database

# gateway_send FILE [AUTH_REVISION]: sends lines of METHOD JSON in order, also those after one that fails. Fails with CTL_ERROR.
gateway_send() {
    local answers="$SCRATCH_DIR/gateway-answers"
    : >"$answers"
    # shellcheck disable=SC2094 # the requests only check whether the last answer has arrived
    gateway_write_requests "$1" "${2:-}" | timeout "$GATEWAY_BATCH_SECONDS" nc "$LOCAL_ADDRESS" "$CLIENT_PORT" >>"$answers" 2>/dev/null &
    wait $! || true
    if [ "$(grep -c 'HTTP/1.1 200 ' "$answers")" -gt "$(wc -l <"$1")" ]; then return 0; fi
    CTL_ERROR=$(json_text "$answers" message | head -n 1)
    CTL_ERROR=${CTL_ERROR:-no answer from etcd}
    return 1
}

# gateway_write_requests FILE AUTH_REVISION: prints the HTTP requests, and a last one that closes the connection. It then waits for
# that answer, because etcd cancels a request once its client stops sending.
gateway_write_requests() {
    local since
    since=$(clock_now)
    root_token "$2" | awk '
        NR == 1 { token = $0; next }
        {
            body = substr($0, length($1) + 2)
            printf "POST /v3/%s HTTP/1.1\r\nHost: etcd\r\nAuthorization: %s\r\nContent-Length: %d\r\n\r\n%s", $1, token, length(body), body
        }
        END { printf "GET /version HTTP/1.1\r\nHost: etcd\r\nConnection: close\r\n\r\n" }' - "$1"
    until grep -q '^Connection: close' "$SCRATCH_DIR/gateway-answers" || clock_elapsed "$since" "$GATEWAY_BATCH_SECONDS"; do
        kill -0 "$RESTORED_PID" 2>/dev/null || return 0
        sleep 0.02
    done
}

# gateway_call METHOD JSON [AUTH_REVISION]: sends one request. Fails with CTL_ERROR.
gateway_call() {
    printf '%s %s\n' "$1" "$2" >"$SCRATCH_DIR/gateway-request"
    gateway_send "$SCRATCH_DIR/gateway-request" "${3:-}"
}

# gateway_number KEY: prints a number from the answer to gateway_call. The gateway leaves out a zero.
gateway_number() {
    local value
    value=$(json_text "$SCRATCH_DIR/gateway-answers" "$1")
    echo "${value:-0}"
}

# gateway_count_keys: asks for the number of keys, which gateway_number then prints as `count`. A read needs a token with exactly the
# current auth revision. Fails with CTL_ERROR.
gateway_count_keys() {
    local revision
    revision=$(etcd_http_get "$RESTORED_URL/metrics" "$ROOT_REQUEST_SECONDS" | awk '$1 == "etcd_debugging_auth_revision" { print $2 }')
    gateway_call kv/range '{"key":"AA==","range_end":"AA==","count_only":true}' "$revision"
}
