#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# Starts etcd and builds its flags.
#
# Sets: ETCD INHERITED LOCAL_ONLY RECONCILER

# launch_etcd: runs etcd as planned, with the reconcile loop beside it, and returns etcd's exit status.
launch_etcd() {
    local state members token relay watcher force='' result=0
    rm -f "$STATE_DIR/fatal" "$SCRATCH_DIR/log"
    { read -r state && read -r members && read -r token; } <"$STATE_DIR/plan"
    if [ "$state" = restart ]; then state=existing; fi
    if [ -e "$DATA_ROOT/recovering" ]; then
        force=yes
        file_write_durable "$DATA_ROOT/forced" yes || return 1
    fi
    epoch_increment || return 1
    # Auth may be off by the next start that requires it. A watch that opened before auth was on again would stay open.
    if ! protect_is_required; then protect_mark "$DATA_DIR" || return 1; fi
    launch_reset_state
    if [ ! -e "$DATA_ROOT/identity" ] || [ ! -e "$DATA_ROOT/ordinal" ]; then disk_record_owner; fi
    if [ ! -e "$DATA_ROOT/namespace" ]; then file_write "$DATA_ROOT/namespace" "$POD_NAMESPACE"; fi
    launch_set_initial_check "$state"
    log_phase starting
    # Not a pipeline: that would hide etcd's process ID and exit status.
    mkfifo "$SCRATCH_DIR/log"
    crash_relay_log <"$SCRATCH_DIR/log" &
    relay=$!
    # shellcheck disable=SC2046 # one word per flag; no path contains a space
    set -- $(launch_tls_flags)
    INHERITED=$(launch_private_step)
    LOCAL_ONLY=$(if [ -z "$INHERITED" ] && protect_is_pending; then echo yes; fi)
    if [ -n "$INHERITED" ]; then set -- "$@" "$(root_token_flag)"; fi
    {
        # etcd refuses a flag beside the variable of the same name.
        ${INHERITED:+env -u ETCD_AUTH_TOKEN} etcd --name="$POD_NAME" --data-dir="$DATA_DIR" \
            --listen-peer-urls="$SCHEME://$LISTEN_ADDRESS:$PEER_PORT" \
            --listen-client-urls="$(launch_client_urls)" \
            --listen-metrics-urls="http://$LISTEN_ADDRESS:$METRICS_PORT" \
            --initial-advertise-peer-urls="$(pod_peer_url "$ORDINAL")" \
            --advertise-client-urls="$(pod_client_url "$ORDINAL")" \
            --initial-cluster-token="$token" \
            --initial-cluster-state="$state" --initial-cluster="$members" \
            --pre-vote=true ${force:+--force-new-cluster} "$@" &
    } 2>"$SCRATCH_DIR/log"
    ETCD=$!
    stall_loop &
    watcher=$!
    reconcile_loop &
    RECONCILER=$!
    process_run_child "$ETCD" || result=$?
    process_stop_reconcile
    process_stop "$watcher"
    process_wait "$relay" || true
    return "$result"
}

# launch_private_step: prints the step that needs etcd on the private port, or nothing.
launch_private_step() {
    if [ -e "$DATA_ROOT/recovering" ] && ! recovery_is_applied; then echo recovery; else inherit_pending; fi
}

# launch_asked_for_restart: whether the etcd that has just exited was stopped because its step on the loopback address is done.
launch_asked_for_restart() {
    if [ -n "$INHERITED" ]; then
        [ "$(launch_private_step)" != "$INHERITED" ]
    else
        [ -n "$LOCAL_ONLY" ] && ! protect_is_pending
    fi
}

# launch_set_initial_check STATE: completes the variable in COMPARE_AT_START, which makes etcd compare its data with its peers
# before it serves. The check waits 7 s for each silent peer, so members that start together would wait for each other. It is
# therefore enabled only while a quorum serves without this member, and not after LOCAL_ONLY, when that quorum is about to restart.
# Every quorum includes an ordinal below 5.
launch_set_initial_check() {
    local compared=false
    if [ -z "${COMPARE_AT_START:-}" ]; then return 0; fi
    # shellcheck disable=SC2046 # one word per ordinal
    if [ "$1" != new ] && [ -z "$LOCAL_ONLY" ] && [ -n "$(etcd_serving --quick $(pod_other_ordinals 5))" ]; then compared=true; fi
    export "$COMPARE_AT_START$compared"
}

# launch_reset_state: removes the state of the previous etcd process and of any fencing, and marks the member entry as used.
launch_reset_state() {
    rm -f "$STATE_DIR/auth-verified" "$STATE_DIR/url-updated" "$STATE_DIR/exited" "$STATE_DIR/cluster-state-seen" "$STATE_DIR/epoch-published" "$STATE_DIR/cluster-state-agreed"
    rm -f "$STATE_DIR/samples" "$STATE_DIR/last-sample"
    rm -f "$DATA_ROOT/unlaunched" "$DATA_ROOT/held" "$DATA_ROOT/newer-life"
    file_flush "$DATA_ROOT"
}

# launch_client_urls: prints the URLs to listen on. With PLAIN_CLIENTS, etcd tells HTTP from HTTPS on the same port.
launch_client_urls() {
    local address="$LISTEN_ADDRESS:$CLIENT_PORT"
    if [ -n "$INHERITED" ]; then
        echo "$PRIVATE_URL"
    elif [ -n "$LOCAL_ONLY" ]; then
        echo "$LOCAL_CLIENT_URL"
    elif [ -z "$TLS_DIR" ]; then
        echo "http://$address"
    else
        echo "https://$address,${PLAIN_CLIENTS:+http://$address,}$LOCAL_CLIENT_URL"
    fi
}

# launch_tls_flags: prints etcd's TLS flags, if any. A peer's certificate must name the members' Service, so a client certificate
# from the same CA is rejected. etcd rereads the files at every handshake.
launch_tls_flags() {
    if [ -z "$TLS_DIR" ]; then return 0; fi
    printf -- '%s ' --cert-file="$TLS_DIR/tls.crt" --key-file="$TLS_DIR/tls.key" \
        --peer-cert-file="$TLS_DIR/tls.crt" --peer-key-file="$TLS_DIR/tls.key" --peer-trusted-ca-file="$TLS_CA" \
        --peer-client-cert-auth --peer-cert-allowed-hostname="$SERVICE_NAME.$POD_NAMESPACE.svc"
    # The CA flag alone would make etcd require client certificates.
    if [ "${TLS_CLIENT_AUTH:-no}" = yes ]; then printf -- '%s ' --client-cert-auth --trusted-ca-file="$TLS_CA"; fi
}
