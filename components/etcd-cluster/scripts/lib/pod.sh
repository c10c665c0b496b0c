#!/bin/sh
# DNS names, URLs and ordinals of the members.
#
# Sets: no globals

# pod_host ORDINAL: the DNS name of that ordinal's pod, stable over restarts.
pod_host() {
    printf '%s-%s.%s.%s.svc.%s' "$SET_NAME" "$1" "$SERVICE_NAME" "$POD_NAMESPACE" "$CLUSTER_DOMAIN"
}

# pod_peer_url ORDINAL, pod_client_url ORDINAL, pod_metrics_url ORDINAL: byte-identical everywhere, so etcd need not resolve
# names to compare them. Health and metrics are no secret and never speak TLS.
pod_peer_url() {
    printf '%s://%s:%s' "$SCHEME" "$(pod_host "$1")" "$PEER_PORT"
}
pod_client_url() {
    printf '%s://%s:%s' "$SCHEME" "$(pod_host "$1")" "$CLIENT_PORT"
}
pod_metrics_url() {
    printf 'http://%s:%s' "$(pod_host "$1")" "$METRICS_PORT"
}

# pod_client_urls ORDINALS...: prints the client URL of each, one a line.
pod_client_urls() {
    local i
    for i in "$@"; do printf '%s\n' "$(pod_client_url "$i")"; done
}

# pod_ordinals COUNT: 0 .. COUNT-1, one a line; nothing for 0.
pod_ordinals() {
    seq 0 $(($1 - 1))
}

# pod_other_ordinals COUNT: prints the ordinals below COUNT but our own.
pod_other_ordinals() {
    local i
    for i in $(pod_ordinals "$1"); do
        if [ "$i" != "$ORDINAL" ]; then echo "$i"; fi
    done
}
