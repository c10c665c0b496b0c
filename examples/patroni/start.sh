#!/bin/sh
# Runs Patroni with the etcd client Secret that is mounted at $ETCD_SECRET.
# With arguments, it runs that command instead, for example: start.sh patronictl list
set -eu

secret=${ETCD_SECRET:-/etcd}
config=$(dirname "$0")/patroni.yml

# Patroni takes HOST:PORT pairs, not URLs.
PATRONI_ETCD3_HOSTS=$(sed 's|https://||g' "$secret/endpoints")
PATRONI_ETCD3_USERNAME=$(cat "$secret/username")
PATRONI_ETCD3_PASSWORD=$(cat "$secret/password")
export PATRONI_ETCD3_HOSTS PATRONI_ETCD3_USERNAME PATRONI_ETCD3_PASSWORD
export PATRONI_ETCD3_PROTOCOL=https
export PATRONI_ETCD3_CACERT="$secret/ca.crt"
export PATRONI_ETCD3_CERT="$secret/tls.crt"
export PATRONI_ETCD3_KEY="$secret/tls.key"
export PATRONICTL_CONFIG_FILE="$config"

if [ $# -eq 0 ]; then
    set -- patroni "$config"
fi
exec "$@"
