#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# A temporary etcd on this pod's loopback address, which runs on the prepared data directory.
#
# Sets: RESTORED_PID SCRATCH_ERROR

START_SECONDS=${START_SECONDS:-300}       # timeout for the temporary etcd to answer
RESTORED_URL=http://$LOCAL_ADDRESS:$CLIENT_PORT

# scratch_launch FLAGS...: starts etcd on the restored directory.
scratch_launch() {
    etcd --data-dir="$WORK_DIR/proof" --listen-client-urls="$RESTORED_URL" --listen-peer-urls="http://$LOCAL_ADDRESS:$PEER_PORT" \
        "$@" >"$WORK_DIR/etcd.log" 2>&1 &
    RESTORED_PID=$!
}

# scratch_await COMMAND...: repeats a request until it succeeds. Fails with SCRATCH_ERROR, which is empty if etcd rejects the password.
scratch_await() {
    local since
    since=$(clock_now)
    SCRATCH_ERROR=''
    until "$@" >/dev/null; do
        if query_is_wrong_password; then return 1; fi
        if ! kill -0 "$RESTORED_PID" 2>/dev/null; then
            SCRATCH_ERROR="the restored etcd failed to start: $(tail -n 1 "$WORK_DIR/etcd.log" | cut -c 1-300)"
            return 1
        fi
        if clock_elapsed "$since" "$START_SECONDS"; then
            SCRATCH_ERROR="the restored etcd did not answer within $START_SECONDS s: $CTL_ERROR"
            return 1
        fi
        sleep 0.3
    done
}
