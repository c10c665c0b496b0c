#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# What every script shares: where things are, who this pod is, how it logs and how it says what it is waiting for. Configuration comes from the environment only; the pod template sets the names in the first block,
# the second block has defaults that only tests override.
#
# Sets: no globals
set -eu

: "${POD_NAME:?}" "${POD_NAMESPACE:?}" "${SET_NAME:?}" "${SERVICE_NAME:?}" "${CLUSTER_DOMAIN:?}"
: "${MARKER_NAME:?}" "${REQUEST_NAME:?}" "${INITIAL_CLUSTER_TOKEN:?}"

# busybox's wget would ask the proxy for this pod's own etcd, and knows no NO_PROXY.
unset http_proxy
DATA_ROOT=${DATA_ROOT:-/var/run/etcd}     # the persistent volume
STATE_DIR=${STATE_DIR:-/state}            # in memory, lives as long as the pod
SECRETS_DIR=${SECRETS_DIR:-/secrets}
UPTIME=${UPTIME:-/proc/uptime}
LISTEN_ADDRESS=${LISTEN_ADDRESS:-0.0.0.0}
LOCAL_ADDRESS=${LOCAL_ADDRESS:-127.0.0.1}
TLS_DIR=${TLS_DIR:-}                      # ca.crt, tls.crt and tls.key, if members and clients speak TLS
MOST_REPLICAS=${MOST_REPLICAS:-9}         # kept in step with settings/members.ts
CLIENT_PORT=2379
PEER_PORT=2380
METRICS_PORT=2381

DATA_DIR=$DATA_ROOT/default.etcd
PASSWORD_FILE=$SECRETS_DIR/root-password/password
ORDINAL=${POD_NAME##*-}
if [ -n "$TLS_DIR" ]; then
    # busybox can neither verify a certificate nor show one, so etcd listens without TLS as well, for this pod alone.
    SCHEME=https LOCAL_CLIENT_PORT=2378
    export ETCDCTL_CACERT="$TLS_DIR/ca.crt" ETCDCTL_CERT="$TLS_DIR/tls.crt" ETCDCTL_KEY="$TLS_DIR/tls.key"
else
    SCHEME=http LOCAL_CLIENT_PORT=$CLIENT_PORT
fi
LOCAL_CLIENT_URL=http://$LOCAL_ADDRESS:$LOCAL_CLIENT_PORT
LOCAL_METRICS_URL=http://$LOCAL_ADDRESS:$METRICS_PORT
