#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# A temporary etcd on this pod's loopback address, restored from SNAPSHOT.
#
# Sets: RESTORED_PID SCRATCH_ERROR

START_SECONDS=${START_SECONDS:-300}       # timeout for it to answer
RESTORED_URL=http://$LOCAL_ADDRESS:$CLIENT_PORT

# scratch_start [FLAGS...]: starts a single-member cluster; fails with SCRATCH_ERROR. The revision is not bumped, because it is
# compared.
scratch_start() {
    local peer="http://$LOCAL_ADDRESS:$PEER_PORT"
    rm -rf "$WORK_DIR/proof"
    log "restoring the downloaded snapshot"
    if ! snapshot_etcdutl snapshot restore "$SNAPSHOT" --data-dir="$WORK_DIR/proof" --name=proof --initial-cluster="proof=$peer" \
        --initial-advertise-peer-urls="$peer" --initial-cluster-token="$POD_NAME" >"$SCRATCH_DIR/snapshot-error" 2>&1; then
        SCRATCH_ERROR="cannot restore the downloaded snapshot: $(snapshot_error_line "$SCRATCH_DIR/snapshot-error")"
        return 1
    fi
    etcd --data-dir="$WORK_DIR/proof" --name=proof --listen-client-urls="$RESTORED_URL" --advertise-client-urls="$RESTORED_URL" \
        --listen-peer-urls="$peer" "$@" >"$WORK_DIR/etcd.log" 2>&1 &
    RESTORED_PID=$!
}

# scratch_await_login: waits until it accepts the root password. Fails with SCRATCH_ERROR, which is empty if it rejects the
# password.
scratch_await_login() {
    local since
    since=$(clock_now)
    SCRATCH_ERROR=''
    until query_etcd 10 "$RESTORED_URL" get --limit=1 --keys-only / >/dev/null; do
        if query_is_wrong_password; then return 1; fi
        if ! kill -0 "$RESTORED_PID" 2>/dev/null; then
            SCRATCH_ERROR="the restored etcd failed to start: $(tail -n 1 "$WORK_DIR/etcd.log" | cut -c 1-300)"
            return 1
        fi
        if clock_elapsed "$since" "$START_SECONDS"; then
            SCRATCH_ERROR="the restored etcd did not answer within $START_SECONDS s: $CTL_ERROR"
            return 1
        fi
        sleep 1
    done
}
