#!/bin/sh
# Whether the cluster's own names exist.
#
# Sets: no globals

# dns_domain_is_wrong ORDINAL: whether the name server knows neither that pod, which runs, nor what every Kubernetes cluster has. A name server
# that does not answer knows nothing of the kind.
dns_domain_is_wrong() {
    dns_name_is_unknown "$(pod_host "$1")" && dns_name_is_unknown "kubernetes.default.svc.$CLUSTER_DOMAIN"
}

# dns_name_is_unknown NAME: whether the name server says that there is none; or that it cannot tell, being none for that domain, while it knows the
# domain that this pod is in.
dns_name_is_unknown() {
    case $(timeout 5 nslookup "$1." 2>&1) in
        *NXDOMAIN*) return 0 ;;
        *SERVFAIL* | *REFUSED*) dns_other_domain_resolves ;;
        *) return 1 ;;
    esac
}

# dns_other_domain_resolves: whether this pod is in another domain, as its resolver is told, and the name server knows that one.
dns_other_domain_resolves() {
    local domain
    domain=$(dns_search_domain)
    if [ -z "$domain" ] || [ "$domain" = "$CLUSTER_DOMAIN" ]; then return 1; fi
    timeout 5 nslookup "kubernetes.default.svc.$domain." 2>&1 | grep -q '^Name:'
}

# dns_search_domain: prints in which domain this pod itself is, as its resolver is told, if that is known.
dns_search_domain() {
    awk '$1 == "search" { for (i = 2; i <= NF; i++) if (sub(/^svc\./, "", $i)) { print $i; exit } }' "${RESOLV_CONF:-/etc/resolv.conf}" 2>/dev/null || true
}
