#!/bin/sh
# Whether certificates are the cause, which etcd tells its log alone: members that refuse each other look like a lost quorum, and one whose
# certificate has ended is Ready as long as its connections last.
#
# Sets: no globals

# expiry_has_passed: whether the certificate of this pod, as the kubelet has it here now, is over. The first two times in it are its begin and its
# end; from 2050 on the year has four digits.
expiry_has_passed() {
    local end
    if [ -z "$TLS_DIR" ]; then return 1; fi
    end=$(sed '/-END/,$d; /-BEGIN/d' "$TLS_DIR/tls.crt" | base64 -d 2>/dev/null | grep -ao '[0-9]\{12,14\}Z' | sed -n 2p) || true
    if [ "${#end}" = 13 ]; then end=20$end; fi
    text_is_number "${end%Z}" && [ "$(date -u +%Y%m%d%H%M%S)" -gt "${end%Z}" ]
}

# expiry_tls_error COUNT: prints why this pod refuses the certificate of one of so many members, itself included, or nothing. All are asked at the same
# time, without a login, for there may be no quorum.
expiry_tls_error() {
    local i
    if [ -z "$TLS_DIR" ]; then return 0; fi
    for i in $(pod_ordinals "$1"); do expiry_tls_error_of "$i" & done >"$STATE_DIR/refusals.$$"
    wait
    sort "$STATE_DIR/refusals.$$" | head -n 1
}

# expiry_tls_error_of ORDINAL: the same of one member, at its peer port: to clients nobody speaks who has never had a leader. What changes from look to look,
# such as the time, is left out.
expiry_tls_error_of() {
    timeout 4 etcdctl --endpoints="$(pod_peer_url "$1")" --dial-timeout=2s --command-timeout=2s member list 2>&1 |
        grep -om 1 'x509: [^"\\:]*' || true
}
