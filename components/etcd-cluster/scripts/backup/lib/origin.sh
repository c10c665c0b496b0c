#!/bin/sh
# Identifies this cluster as the writer of its directory in a bucket; see backup-restore/store/writer.ts.

API_CA=${API_CA:-/var/run/secrets/kubernetes.io/serviceaccount/ca.crt}

# origin_print RESULTS_CONFIGMAP: prints one line for each of the two, as far as they can be read.
origin_print() {
    if [ -s "$API_CA" ]; then printf 'namespace %s, API server CA %s\n' "$POD_NAMESPACE" "$(sha256sum <"$API_CA" | cut -c 1-16)"; fi
    if [ -n "$1" ]; then kube get configmap "$1" -o 'jsonpath=ConfigMap {.metadata.uid}{"\n"}' || true; fi
}
