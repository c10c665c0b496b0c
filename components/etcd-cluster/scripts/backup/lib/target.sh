#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# The member that restores the backup, and the copy of the data directory to its volume; see member/receive.sh.
#
# Sets: KUBE_ERROR ROOM_KB TARGET_MINOR VOLUME_KB

: "${RECOVERY:?}"                         # the recovery request: ORDINAL NONCE FILE
MEMBER=$(request_ordinal_of "$RECOVERY")
TARGET=$SET_NAME-$MEMBER
FILE=$DATA_ROOT/$(request_snapshot_name "$RECOVERY")

# target_exec INPUT APPLET ARGS...: runs a toolbox applet in the member's container, with the file INPUT as standard input;
# fails with KUBE_ERROR. The timeout is two minutes, plus one minute per 240 MB of snapshot, data directory and current data.
target_exec() {
    local input="$1" applet="$2" size current limit code=0
    shift 2
    size=$(facts_get size) current=$(facts_get current-bytes)
    limit=$((120 + ($(target_needed_kb) + (${size:-0} + ${current:-0}) / 1024) / 4096))
    timeout -k 5 "$limit" kubectl --namespace="$POD_NAMESPACE" exec -i "$TARGET" -c etcd -- "/toolbox/$applet" "$@" \
        <"$input" 2>"$SCRATCH_DIR/kube-error.$$" &
    wait $! || code=$?
    if [ "$code" = 0 ]; then return 0; fi
    KUBE_ERROR=$(grep -v '^command terminated' "$SCRATCH_DIR/kube-error.$$" | tail -n 1 | cut -c 1-300) || true
    KUBE_ERROR=${KUBE_ERROR:-"kubectl exec exited with status $code"}
    return 1
}

# target_needed_kb: prints the size of the prepared data directory, or 0.
target_needed_kb() {
    stat -c %s "$WORK_DIR"/proof/member/*/* 2>/dev/null | awk '{ sum += $1 } END { print int(sum / 1024) }'
}

# target_receive INPUT ARGS...: runs member/receive.sh; fails with KUBE_ERROR.
target_receive() {
    local input="$1"
    shift
    target_exec "$input" sh /scripts/member/receive.sh "$@"
}

# target_describe: sets ROOM_KB, the space for a data directory, TARGET_MINOR, the version of etcd, and VOLUME_KB; fails with KUBE_ERROR.
target_describe() {
    target_receive /dev/null describe >"$SCRATCH_DIR/there" || return 1
    KUBE_ERROR='its answer was cut short'
    read -r ROOM_KB TARGET_MINOR VOLUME_KB <"$SCRATCH_DIR/there"
}

# target_fitting_size KB: prints a storageSize that is that much larger than the volume. A file system keeps up to a tenth for itself.
target_fitting_size() {
    echo "$(((${VOLUME_KB:-0} + $1) * 11 / 10 / 1048576 + 1))Gi"
}

# target_send: copies the data directory, and compares checksums, because a stream through the API server can end early without an
# error. The member sees the directory only after the checksums match. Fails with KUBE_ERROR.
target_send() {
    local summing sent=yes
    snapshot_checksums "$WORK_DIR/proof" >"$SCRATCH_DIR/here" &
    summing=$!
    rm -f "$SCRATCH_DIR/stream"
    mkfifo "$SCRATCH_DIR/stream"
    tar -c -C "$WORK_DIR/proof" . >"$SCRATCH_DIR/stream" &
    target_receive "$SCRATCH_DIR/stream" unpack "$(target_needed_kb)" "$POD_UID" >"$SCRATCH_DIR/there" || sent=no
    if ! wait "$summing" || [ "$sent" = no ]; then return 1; fi
    KUBE_ERROR='the copy has the wrong checksum'
    cmp -s "$SCRATCH_DIR/here" "$SCRATCH_DIR/there" && target_receive /dev/null accept "${FILE##*/}" "$POD_UID"
}

# target_discard: deletes the complete or partial directory from the member's volume.
target_discard() {
    target_receive /dev/null discard || log "$FILE stays on the volume of $TARGET: $KUBE_ERROR"
}
