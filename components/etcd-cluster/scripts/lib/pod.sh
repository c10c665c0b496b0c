#!/bin/sh
# DNS names, URLs and ordinals of the members.

# pod_host ORDINAL: prints the DNS name of that pod, or with STABLE_ADDRESSES that of its own Service.
pod_host() {
    local subdomain="$SERVICE_NAME."
    if [ -n "${STABLE_ADDRESSES:-}" ]; then subdomain=''; fi
    printf '%s-%s.%s%s.svc.%s' "$SET_NAME" "$1" "$subdomain" "$POD_NAMESPACE" "$CLUSTER_DOMAIN"
}

# pod_peer_url ORDINAL, pod_client_url ORDINAL, pod_metrics_url ORDINAL: print URLs that are byte-identical everywhere, so etcd
# can compare them without DNS. Health and metrics are not secret and never use TLS.
pod_peer_url() {
    printf '%s://%s:%s' "$SCHEME" "$(pod_host "$1")" "$PEER_PORT"
}
pod_client_url() {
    printf '%s://%s:%s' "$SCHEME" "$(pod_host "$1")" "$CLIENT_PORT"
}
pod_metrics_url() {
    printf 'http://%s:%s' "$(pod_host "$1")" "$METRICS_PORT"
}

# pod_client_urls ORDINALS...: prints one client URL per line.
pod_client_urls() {
    local i
    for i in "$@"; do printf '%s\n' "$(pod_client_url "$i")"; done
}

# pod_ordinals COUNT: prints 0 to COUNT-1, one per line.
pod_ordinals() {
    seq 0 $(($1 - 1))
}

# pod_other_ordinals COUNT: prints the ordinals below COUNT, except this pod's.
pod_other_ordinals() {
    local i
    for i in $(pod_ordinals "$1"); do
        if [ "$i" != "$ORDINAL" ]; then echo "$i"; fi
    done
}
