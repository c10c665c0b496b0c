#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# Paths, ports and the identity of this pod. All configuration comes from the environment: the pod template sets the variables in
# the first block, and the others have defaults.
#
# Sets: SCRATCH_DIR STATE_DIR
set -eu

: "${POD_NAME:?}" "${POD_NAMESPACE:?}" "${SET_NAME:?}" "${SERVICE_NAME:?}" "${CLUSTER_DOMAIN:?}"
: "${CLUSTER_STATE_NAME:?}" "${REQUEST_NAME:?}" "${INITIAL_CLUSTER_TOKEN:?}"

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/timeouts.sh"

# A proxy that the platform injects is only for the backup store. busybox wget ignores NO_PROXY.
export PLATFORM_NO_PROXY="${PLATFORM_NO_PROXY-${NO_PROXY:-${no_proxy:-}}}" NO_PROXY='*'
unset http_proxy
PATH=${PATH#/scripts/bin:}                # /scripts/bin/etcdctl is the users' wrapper, and the scripts need the real etcdctl
DATA_ROOT=${DATA_ROOT:-/var/run/etcd}     # the persistent volume
SECRETS_DIR=${SECRETS_DIR:-/secrets}
WORK_DIR=${WORK_DIR:-/work}               # in a backup or restore pod: on the node's disk, and deleted with the pod
TERMINATION_LOG=${TERMINATION_LOG:-/dev/termination-log}  # shown by `kubectl describe` and Pulumi, and read by the rollout
UPTIME=${UPTIME:-/proc/uptime}
LISTEN_ADDRESS=${LISTEN_ADDRESS:-0.0.0.0}
LOCAL_ADDRESS=${LOCAL_ADDRESS:-127.0.0.1}
TLS_DIR=${TLS_DIR:-}                      # holds ca.crt, tls.crt and tls.key; empty without TLS
TLS_OTHER_DIR=${TLS_OTHER_DIR:-}          # during a TLS migration, holds a second ca.crt to trust
AUTH=${AUTH:-on}
PASSWORD_KEY=${PASSWORD_KEY:-password}    # the key in the root password Secret
MAX_REPLICAS=${MAX_REPLICAS:-9}           # the largest supported cluster
CLIENT_PORT=2379
PEER_PORT=2380
METRICS_PORT=2381
ROLLBACK_ALARM='memberID:1 alarm:NOSPACE' # stops client writes during a rollback; no member has this ID

# env_use_state_dir PATH: sets STATE_DIR to PATH, and SCRATCH_DIR below it. Every probe calls this, so it forks only once per pod.
env_use_state_dir() {
    STATE_DIR=$1 SCRATCH_DIR=$1/scratch
    if [ ! -d "$SCRATCH_DIR" ]; then mkdir -p "$SCRATCH_DIR"; fi
}

env_use_state_dir "${STATE_DIR:-/state}"  # a volume in memory, which lives as long as the pod
COMMAND_NAME=$REQUEST_NAME-command        # the ConfigMap with the request of the etcd-cluster command
DATA_DIR=$DATA_ROOT/default.etcd
DATABASE=$DATA_DIR/member/snap/db
QUARANTINE=$DATA_ROOT/set-aside           # the newest quarantined data; earlier copies have a number appended
SAFETY_COPY=$DATA_ROOT/before-rollback    # with a request's nonce appended, the data that this rollback has replaced
PASSWORD_FILE=$SECRETS_DIR/root-password/$PASSWORD_KEY
ORDINAL=${POD_NAME##*-}
TLS_CA=$TLS_DIR/ca.crt
if [ -n "$TLS_OTHER_DIR" ] && [ -e "$TLS_OTHER_DIR/ca.crt" ]; then
    # etcd and etcdctl take a single file.
    TLS_CA=$STATE_DIR/trusted.crt
    if [ ! -e "$TLS_CA" ]; then
        BUNDLE=$(mktemp "$TLS_CA.XXXXXX")
        awk 1 "$TLS_DIR/ca.crt" "$TLS_OTHER_DIR/ca.crt" >"$BUNDLE"
        mv -f "$BUNDLE" "$TLS_CA"
    fi
fi
if [ -n "$TLS_DIR" ]; then
    # busybox can neither verify nor present a certificate, so etcd also has a plaintext listener for this pod only.
    SCHEME=${URL_SCHEME:-https} LOCAL_CLIENT_PORT=2378
    export ETCDCTL_CACERT="$TLS_CA" ETCDCTL_CERT="$TLS_DIR/tls.crt" ETCDCTL_KEY="$TLS_DIR/tls.key"
else
    SCHEME=http LOCAL_CLIENT_PORT=$CLIENT_PORT
fi
LOCAL_CLIENT_URL=http://$LOCAL_ADDRESS:$LOCAL_CLIENT_PORT
LOCAL_METRICS_URL=http://$LOCAL_ADDRESS:$METRICS_PORT
