#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# How etcd is started, and with what.
#
# Sets: ETCD RECONCILER

# launch_etcd: runs etcd as planned, with the duties beside it, until it ends; its status is the result.
launch_etcd() {
    local state members token relay alone='' result=0
    rm -f "$STATE_DIR/fatal" "$STATE_DIR/log"
    { read -r state && read -r members && read -r token; } <"$STATE_DIR/plan"
    if [ "$state" = restart ]; then state=existing; fi
    if [ -e "$DATA_ROOT/recovering" ]; then
        alone=yes
        file_write_durable "$DATA_ROOT/forced" yes || return 1
    fi
    epoch_increment || return 1
    launch_reset_state
    if [ ! -e "$DATA_ROOT/identity" ] || [ ! -e "$DATA_ROOT/ordinal" ]; then disk_record_owner; fi
    launch_set_initial_check "$state"
    log_phase starting
    # Not a pipeline: that would hide etcd's process ID and exit status.
    mkfifo "$STATE_DIR/log"
    crash_relay_log <"$STATE_DIR/log" &
    relay=$!
    # shellcheck disable=SC2046 # one flag a word, and no path has a space
    set -- $(launch_tls_flags)
    {
        etcd --name="$POD_NAME" --data-dir="$DATA_DIR" \
            --listen-peer-urls="$SCHEME://$LISTEN_ADDRESS:$PEER_PORT" \
            --listen-client-urls="$SCHEME://$LISTEN_ADDRESS:$CLIENT_PORT${TLS_DIR:+,$LOCAL_CLIENT_URL}" \
            --listen-metrics-urls="http://$LISTEN_ADDRESS:$METRICS_PORT" \
            --initial-advertise-peer-urls="$(pod_peer_url "$ORDINAL")" \
            --advertise-client-urls="$(pod_client_url "$ORDINAL")" \
            --initial-cluster-token="$token" \
            --initial-cluster-state="$state" --initial-cluster="$members" \
            --pre-vote=true ${alone:+--force-new-cluster} "$@" \
            --auth-token="jwt,sign-method=HS256,priv-key=$SECRETS_DIR/jwt-key/jwt-key,ttl=10m" &
    } 2>"$STATE_DIR/log"
    ETCD=$!
    reconcile_loop &
    RECONCILER=$!
    process_run_child "$ETCD" || result=$?
    process_stop_reconcile
    process_wait "$relay" || true
    return "$result"
}

# launch_set_initial_check STATE: whether etcd is to compare its data with that of the others before it serves: at the end of the variable that
# the pod template has for it. For each member that does not answer it would wait seven seconds, so that all that start at once
# would wait for each other: it does so only while a quorum serves without this member. Of any quorum one has an ordinal below 5.
launch_set_initial_check() {
    local compared=false
    if [ -z "${COMPARE_AT_START:-}" ]; then return 0; fi
    # shellcheck disable=SC2046 # one word an ordinal
    if [ "$1" != new ] && [ -n "$(etcd_serving --quick $(pod_other_ordinals 5))" ]; then compared=true; fi
    export "$COMPARE_AT_START$compared"
}

# launch_reset_state: what was only about the etcd before this one, and why there was none. The entry that this disk added is used from now on.
launch_reset_state() {
    rm -f "$STATE_DIR/auth-verified" "$STATE_DIR/url-updated" "$STATE_DIR/exited" "$STATE_DIR/cluster-state-seen" "$STATE_DIR/epoch-published" "$STATE_DIR/cluster-state-agreed"
    rm -f "$DATA_ROOT/unlaunched" "$DATA_ROOT/held" "$DATA_ROOT/newer-life"
    file_flush "$DATA_ROOT"
}

# launch_tls_flags: prints etcd's flags for TLS, if there is any. A peer must have a certificate of the CA that is made out to the
# members' Service: one that the same CA made for a client opens nothing here. The files are read anew at every handshake.
launch_tls_flags() {
    if [ -z "$TLS_DIR" ]; then return 0; fi
    printf -- '%s ' --cert-file="$TLS_DIR/tls.crt" --key-file="$TLS_DIR/tls.key" \
        --peer-cert-file="$TLS_DIR/tls.crt" --peer-key-file="$TLS_DIR/tls.key" --peer-trusted-ca-file="$TLS_DIR/ca.crt" \
        --peer-client-cert-auth --peer-cert-allowed-hostname="$SERVICE_NAME.$POD_NAMESPACE.svc"
    # The CA alone would be enough for etcd to ask clients for a certificate.
    if [ "${TLS_CLIENT_AUTH:-no}" = yes ]; then printf -- '%s ' --client-cert-auth --trusted-ca-file="$TLS_DIR/ca.crt"; fi
}
