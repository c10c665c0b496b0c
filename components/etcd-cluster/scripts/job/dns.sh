#!/bin/sh
# Detects a clusterDomain that is not the Kubernetes cluster's DNS domain.

# dns_domain_is_wrong ORDINAL: whether DNS knows neither this running pod nor kubernetes.default in CLUSTER_DOMAIN. A DNS timeout
# is not evidence.
dns_domain_is_wrong() {
    dns_name_is_unknown "$(pod_host "$1")" && dns_name_is_unknown "kubernetes.default.svc.$CLUSTER_DOMAIN"
}

# dns_name_is_unknown NAME: whether DNS answers NXDOMAIN, or fails for NAME while it resolves this pod's own domain.
dns_name_is_unknown() {
    case $(timeout 5 nslookup "$1." 2>&1) in
        *NXDOMAIN*) return 0 ;;
        *SERVFAIL* | *REFUSED*) dns_other_domain_resolves ;;
        *) return 1 ;;
    esac
}

# dns_other_domain_resolves: whether this pod's search domain differs from CLUSTER_DOMAIN and resolves.
dns_other_domain_resolves() {
    local domain
    domain=$(dns_search_domain)
    if [ -z "$domain" ] || [ "$domain" = "$CLUSTER_DOMAIN" ]; then return 1; fi
    timeout 5 nslookup "kubernetes.default.svc.$domain." 2>&1 | grep -q '^Name:'
}

# dns_search_domain: prints the cluster domain from this pod's resolv.conf, if it has one.
dns_search_domain() {
    awk '$1 == "search" { for (i = 2; i <= NF; i++) if (sub(/^svc\./, "", $i)) { print $i; exit } }' "${RESOLV_CONF:-/etc/resolv.conf}" 2>/dev/null || true
}
