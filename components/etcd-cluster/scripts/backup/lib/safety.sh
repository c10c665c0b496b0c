#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# The safety copy is the database that a rollback replaces. The target member keeps it on its volume (member/data.sh), and it becomes a
# safety backup while the restored cluster already serves. backup-restore/commands/safety.ts runs the steps of that backup in SAFETY_DIR.
#
# The old members are gone by then, so their hash is taken before the writes stop. It is claimed together with the request, and any
# later pod can finish the backup. Without a store, the command saves the copy to a local file.
#
# Sets: WHY

SAFETY_RESULTS=${SAFETY_RESULTS:-}        # the backup results ConfigMap; set only if this pod can write to the store
SAFETY_DIR=$WORK_DIR/archiver/safety
SAFETY_NONCE=$(request_nonce "$RECOVERY")

# safety_begin: creates SAFETY_DIR and the file `origin` for the steps, which have no access to the API server.
safety_begin() {
    mkdir -p "$SAFETY_DIR"
    origin_print "$SAFETY_RESULTS" >"$WORK_DIR/origin"
}

# safety_request_checks: has the store tested, and the target's data compared with the other members'.
safety_request_checks() {
    safety_begin
    printf 'target %s\n' "$(pod_client_url "$MEMBER")" >"$SAFETY_DIR/facts"
    facts_set doing 'preparing the safety backup'
    facts_set safety-step check
}

# safety_record: prints the value of the key safety-copy, or nothing if the cluster has no key to keep.
safety_record() {
    case $(facts_get safety) in
        file) printf '%s file' "$SAFETY_NONCE" ;;
        store)
            printf '%s store taken=%s last-revision=%s confirmation=%s %s' "$SAFETY_NONCE" "$(date -u +%Y-%m-%dT%H:%M:%SZ)" \
                "$(facts_get last-revision)" "$(facts_get confirmation)" "$(file_read "$SAFETY_DIR/comparison")"
            ;;
    esac
}

# safety_is_for_store, safety_is_saved: whether the cluster state just read shows that for this request's safety copy.
safety_is_for_store() {
    [ "$(cluster_state_get safety-copy | cut -d ' ' -f 1,2)" = "$SAFETY_NONCE store" ]
}
safety_is_saved() {
    [ "$(cluster_state_get safety-saved | cut -d ' ' -f 1)" = "$SAFETY_NONCE" ]
}

# safety_request_backup: brings the copy into this pod, and has it backed up. Fails with WHY.
safety_request_backup() {
    WHY='this Job has no access to the store, because backup or confirmRollback was unset'
    if [ -z "$SAFETY_RESULTS" ]; then return 1; fi
    log_status "waiting: reading the previous data from the volume of $TARGET"
    rm -rf "$WORK_DIR/proof"
    facts_set size "$QUOTA_BYTES"
    safety_begin
    # Any member may write the record, and its values become a path and a manifest.
    cluster_state_get safety-copy | tr ' ' '\n' | grep -Ex '[a-z-]+=[0-9a-z][0-9A-Za-z.:@-]*' | tr '=' ' ' >"$SAFETY_DIR/facts"
    if ! safety_on_target send >"$SAFETY_DIR/snapshot.db"; then
        WHY="cannot read it from $TARGET: $KUBE_ERROR"
        return 1
    fi
    facts_set safety-step backup
}

# safety_is_lost: whether the member reports on its volume, and has no such copy.
safety_is_lost() {
    target_exec /dev/null sh /scripts/member/for-cli/report.sh >"$SCRATCH_DIR/there" && grep -q '^freeBytes ' "$SCRATCH_DIR/there" &&
        ! grep -Fqx "safetyCopies $SAFETY_NONCE" "$SCRATCH_DIR/there"
}

# safety_set_saved WHERE: records where the copy is now; fails with KUBE_ERROR.
safety_set_saved() {
    cluster_state_set safety-saved "$SAFETY_NONCE $1"
}

# safety_on_target send|delete: runs member/for-cli/safety-copy.sh; fails with KUBE_ERROR.
safety_on_target() {
    target_exec /dev/null sh /scripts/member/for-cli/safety-copy.sh "$1" "$SAFETY_NONCE"
}
