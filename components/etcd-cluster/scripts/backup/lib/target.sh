#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# The member that restores the backup.
#
# Sets: KUBE_ERROR

: "${RECOVERY:?}"                         # the recovery request: ORDINAL NONCE FILE
MEMBER=$(request_ordinal_of "$RECOVERY")
TARGET=$SET_NAME-$MEMBER
FILE=$DATA_ROOT/$(request_snapshot_name "$RECOVERY")

# target_exec INPUT APPLET ARGS...: runs a toolbox applet in the member's container, with the file INPUT as standard input;
# fails with KUBE_ERROR. The timeout is two minutes, plus one minute per 240 MB of backup.
target_exec() {
    local input="$1" applet="$2" limit code=0
    shift 2
    limit=$((120 + $(stat -c %s "$SNAPSHOT" 2>/dev/null || echo 0) / 4194304))
    timeout -k 5 "$limit" kubectl --namespace="$POD_NAMESPACE" exec -i "$TARGET" -c etcd -- "/toolbox/$applet" "$@" \
        <"$input" 2>"$SCRATCH_DIR/kube-error.$$" &
    wait $! || code=$?
    if [ "$code" = 0 ]; then return 0; fi
    KUBE_ERROR=$(grep -v '^command terminated' "$SCRATCH_DIR/kube-error.$$" | tail -n 1 | cut -c 1-300) || true
    KUBE_ERROR=${KUBE_ERROR:-"kubectl exec exited with status $code"}
    return 1
}
