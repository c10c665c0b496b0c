#!/bin/sh
# Detects certificate problems, which etcd reports only in its log. Members that reject each other look like a lost quorum, and a
# member with an expired certificate stays Ready as long as its connections last.

# expiry_has_passed: whether the mounted certificate has expired. Its first two timestamps are notBefore and notAfter; from 2050
# on, the year has four digits.
expiry_has_passed() {
    local end
    if [ -z "$TLS_DIR" ]; then return 1; fi
    end=$(sed '/-END/,$d; /-BEGIN/d' "$TLS_DIR/tls.crt" | base64 -d 2>/dev/null | grep -ao '[0-9]\{12,14\}Z' | sed -n 2p) || true
    if [ "${#end}" = 13 ]; then end=20$end; fi
    text_is_number "${end%Z}" && [ "$(date -u +%Y%m%d%H%M%S)" -gt "${end%Z}" ]
}

# expiry_tls_error COUNT: prints why this pod rejects the certificate of an ordinal below COUNT, including its own, or nothing. It
# asks in parallel and without a login, because there may be no quorum.
expiry_tls_error() {
    local i
    if [ -z "$TLS_DIR" ]; then return 0; fi
    for i in $(pod_ordinals "$1"); do expiry_tls_error_of "$i" & done >"$SCRATCH_DIR/refusals.$$"
    wait
    sort "$SCRATCH_DIR/refusals.$$" | head -n 1
}

# expiry_tls_error_of ORDINAL: prints why this pod rejects that member's certificate, or nothing. It uses the peer port, because a
# member that never had a leader does not answer clients. Parts of the error that vary, such as the time, are cut off.
expiry_tls_error_of() {
    timeout "$TLS_CHECK_SECONDS" etcdctl --endpoints="$(pod_peer_url "$1")" --dial-timeout=$((TLS_CHECK_SECONDS / 2))s --command-timeout=$((TLS_CHECK_SECONDS / 2))s member list 2>&1 |
        grep -om 1 'x509: [^"\\:]*' || true
}
