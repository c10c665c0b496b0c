#!/bin/sh
# Checks that the Secret with the new certificate is complete, before the StatefulSet refers to it. Otherwise a member that is
# evicted could not return.
set -eu

: "${SECRET_NAME:?}" "${SECRET_DIR:?}"
TERMINATION_LOG=${TERMINATION_LOG:-/dev/termination-log}  # shown by `kubectl describe` and by Pulumi

# main: fails unless the Secret has a CA, a certificate and a key.
main() {
    local key missing=''
    for key in ca.crt tls.crt tls.key; do
        if ! grep -qs -e '-----BEGIN ' "$SECRET_DIR/$key"; then missing="$missing $key"; fi
    done
    if [ -z "$missing" ]; then return 0; fi
    echo "Secret $SECRET_NAME does not exist, or has no PEM data in:$missing. No member was changed. Fix the Secret and run pulumi up again. See docs/tls-and-secrets.md, 'Change TLS on a running cluster'." | tee "$TERMINATION_LOG" >&2
    exit 1
}

main "$@"
