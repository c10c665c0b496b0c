#!/bin/sh
# Backup step 3 (see lib/step.sh): restores the downloaded snapshot into a private etcd on loopback, logs in with the root
# password, and compares the data with the live members. Only then does it create the manifest.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"
. "$SCRIPTS_DIR/lib/text.sh"
. "$SCRIPTS_DIR/lib/file.sh"
. "$SCRIPTS_DIR/lib/clock.sh"
. "$SCRIPTS_DIR/lib/log.sh"
. "$SCRIPTS_DIR/lib/pod.sh"
. "$SCRIPTS_DIR/lib/kube.sh"
. "$SCRIPTS_DIR/lib/etcd.sh"
. "$SCRIPTS_DIR/lib/membership.sh"
. "$SCRIPTS_DIR/lib/snapshot.sh"
. "$SCRIPTS_DIR/job/json.sh"
. "$SCRIPTS_DIR/job/event.sh"
. "$SCRIPTS_DIR/job/query.sh"
. "$SCRIPTS_DIR/backup/lib/facts.sh"
. "$SCRIPTS_DIR/backup/lib/results.sh"
. "$SCRIPTS_DIR/backup/lib/step.sh"
. "$SCRIPTS_DIR/backup/lib/compare.sh"
. "$SCRIPTS_DIR/backup/lib/scratch.sh"

NO_BACKUP="The file does not count as a backup. $FAILURE_HINT"

# main: restores the snapshot, logs in, compares hashes and writes the manifest.
main() {
    step_begin
    scratch_start || step_fail restore "$SCRATCH_ERROR. $NO_BACKUP"
    await_login
    if [ -n "$(facts_get compared)" ]; then verify_safety_copy; else verify_hashes; fi
    write_manifest
    facts_set proven "$(facts_get sha256)"
    log "verified: revision $REVISION, hash $HASH; $AGREED of $ANSWERED members that answered have the same hash"
}

# await_login: waits until the restored etcd accepts the root password. Data whose auth is off accepts any, and counts as a backup,
# because a restore turns auth on before it serves.
await_login() {
    if scratch_await query_etcd 10 "$RESTORED_URL" get --limit=1 --keys-only /; then return 0; fi
    if [ -n "$SCRATCH_ERROR" ]; then step_fail restore "$SCRATCH_ERROR. $NO_BACKUP"; fi
    step_fail login "the restored etcd rejects the root password in Secret $SET_NAME-root-password, or the one that rootPasswordSecret names: $CTL_ERROR. If the password was rotated during this backup, the next backup will succeed. $NO_BACKUP"
}

# verify_hashes: compares the restored etcd with the live members. It retries, because the members may compact meanwhile.
verify_hashes() {
    local try
    compare_read_revision || step_fail restore "cannot read the hash of the restored etcd: $CTL_ERROR. $NO_BACKUP"
    for try in $(seq "$TRIES"); do
        if find_voters && compare_hashes; then return 0; fi
        log "verification attempt $try of $TRIES failed: $WHY"
        if [ "$try" != "$TRIES" ]; then sleep 3; fi
    done
    step_fail "$CAUSE" "$WHY. $NO_BACKUP"
}

# verify_safety_copy: compares the restored etcd with what its members reported before a rollback stopped them; see lib/safety.sh.
verify_safety_copy() {
    ANSWERED=$(facts_get answered) AGREED=0
    if compare_read_hash "$RESTORED_URL" "$(facts_get compared)"; then
        # After a compaction in those last seconds, no hash is comparable.
        if [ "$COMPACTED" = "$(facts_get compacted)" ]; then
            if [ "$HASH" != "$(facts_get hash)" ]; then step_fail hash "the copy differs from the members at revision $(facts_get compared)"; fi
            AGREED=$(facts_get agreed)
        fi
    elif ! text_contains 'has been compacted' "$CTL_ERROR"; then
        step_fail restore "cannot read the hash of the restored etcd: $CTL_ERROR"
    fi
    if ! compare_read_revision || ! compare_read_member_hash "$RESTORED_URL" "$COMPACTED"; then
        step_fail restore "cannot read the hash of the restored etcd: $CTL_ERROR"
    fi
    if ! [ "$REVISION" -ge "$(facts_get last-revision)" ]; then
        step_fail hash "the copy ends at revision $REVISION, but writes stopped at $(facts_get last-revision)"
    fi
}

# find_voters: sets LIST to the members of the snapshot's cluster; fails with CAUSE and WHY.
find_voters() {
    local i
    CAUSE=no-quorum WHY='no member is serving' CTL_ERROR=''
    # shellcheck disable=SC2046 # one word per ordinal
    for i in $(etcd_serving $(pod_ordinals "$MAX_REPLICAS")); do
        if ! etcd_read_members "$(pod_client_url "$i")"; then
            WHY="cannot read the member list from $SET_NAME-$i: $CTL_ERROR"
        elif [ "$CLUSTER" = "$(facts_get cluster)" ]; then
            return 0
        else
            CAUSE=hash WHY="the members belong to cluster $CLUSTER, but the snapshot belongs to $(facts_get cluster)"
        fi
    done
    return 1
}

# write_manifest: writes the manifest that publish.sh uploads. The values are numbers, IDs, names and times, so they need no escaping.
write_manifest() {
    printf '{"file":"%s","sha256":"%s","size":%s,"revision":%s,"hash":%s,"compactRevision":%s,"keys":%s,"clusterId":"%s","etcdVersion":"%s","taken":"%s","proven":"%s","members":%s,"agreed":%s,"reason":"%s","namespace":"%s","stack":"%s","storedSize":%s,"keyFingerprint":"%s"}\n' \
        "$(step_backup_file)" "$(facts_get sha256)" "$(facts_get size)" "$REVISION" "$HASH" "$COMPACTED" "$(facts_get keys)" "$(facts_get cluster)" "$(facts_get version)" \
        "$(facts_get taken)" "$(date -u +%Y-%m-%dT%H:%M:%SZ)" "$ANSWERED" "$AGREED" "${REASON:-schedule}" \
        "$POD_NAMESPACE" "${STACK:-}" "$(facts_get stored)" "$(facts_get fingerprint)" >"$WORK_DIR/manifest.json"
}

main "$@"
