#!/bin/sh
# Runs a command with another resolv.conf, in a mount namespace that ends with the command.
# Arguments: RESOLV_CONF COMMAND [ARGUMENT...].
set -eu
if [ "${1-}" != --inside ]; then
    exec unshare --mount --propagation slave /bin/sh "$0" --inside "$@"
fi
mount --bind "$2" "$(readlink -f /etc/resolv.conf)"
shift 2
# The cluster's network has no route to a proxy, so kubectl and Pulumi must reach the API server directly.
unset HTTPS_PROXY https_proxy HTTP_PROXY http_proxy
exec "$@"
