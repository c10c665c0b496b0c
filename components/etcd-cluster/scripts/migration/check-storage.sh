#!/bin/sh
# The first step of a storage migration, which Pulumi waits for. It checks the new storage and the size of the databases. Then it
# deletes the StatefulSet and leaves its pods and PVCs, because the PVC template is immutable. Pulumi creates the new StatefulSet,
# which adopts the pods, and the rollout replaces the volumes (rollout/volumes.sh).
#
# Pulumi replaces the StatefulSet exactly if the annotation on its PVC template differs from STORAGE_MIGRATION. So this script
# must not succeed while such a StatefulSet exists: Pulumi would delete it together with its pods.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"
. "$SCRIPTS_DIR/lib/text.sh"
. "$SCRIPTS_DIR/lib/file.sh"
. "$SCRIPTS_DIR/lib/clock.sh"
. "$SCRIPTS_DIR/lib/log.sh"
. "$SCRIPTS_DIR/lib/pod.sh"
. "$SCRIPTS_DIR/lib/kube.sh"
. "$SCRIPTS_DIR/lib/cluster-state.sh"
. "$SCRIPTS_DIR/lib/etcd.sh"
. "$SCRIPTS_DIR/job/json.sh"
. "$SCRIPTS_DIR/job/event.sh"
. "$SCRIPTS_DIR/job/observe.sh"
. "$SCRIPTS_DIR/job/classify.sh"
. "$SCRIPTS_DIR/job/capacity.sh"

: "${STORAGE_MIGRATION:?}" "${TEST_VOLUME:?}" "${DESIRED_REPLICAS:?}"
CHECK_SECONDS=${CHECK_SECONDS:-300}       # seconds for the test volume, and for the API server
FINAL_SECONDS=${FINAL_SECONDS:-30}        # seconds for a StorageClass that the same `pulumi up` creates

# main: checks the new storage and the databases, and then deletes the StatefulSet without its pods.
main() {
    local why
    trap 'exit 143' TERM INT
    await_test_volume
    retry read_statefulset || refuse_migration "cannot read the StatefulSet: $KUBE_ERROR"
    if [ "$DESIRED_REPLICAS" -lt "$REPLICAS" ]; then
        refuse_migration "the StatefulSet has $REPLICAS replicas, and $DESIRED_REPLICAS are configured. Scale down before or after the migration"
    fi
    why=$(capacity_problem "$DESIRED_REPLICAS")
    if [ -n "$why" ]; then refuse_migration "$why. Delete keys and defragment, or raise storageSize or quotaBackendBytes"; fi
    if [ "$MIGRATED" != "$STORAGE_MIGRATION" ]; then check_safety_copy; fi
    # The dry run comes first, because a migration that is recorded must be able to continue.
    kube delete statefulset "$SET_NAME" --cascade=orphan --ignore-not-found --wait=false --dry-run=server >/dev/null ||
        refuse_migration "cannot delete the StatefulSet: $KUBE_ERROR"
    retry cluster_state_set storage-migration "$STORAGE_MIGRATION" || refuse_migration "cannot write ConfigMap $CLUSTER_STATE_NAME: $KUBE_ERROR"
    retry orphan_pods || refuse_migration "cannot delete the StatefulSet: $KUBE_ERROR"
    log 'the new storage works, and the StatefulSet can be recreated'
}

# await_test_volume: waits until the Job TEST_VOLUME has written to the PVC of the same name.
await_test_volume() {
    local began why
    began=$(clock_now)
    until [ "$(kube get job "$TEST_VOLUME" -o 'jsonpath={.status.succeeded}')" = 1 ]; do
        observe_events
        why=$(observe_last_event PersistentVolumeClaim "$TEST_VOLUME" '' '' '')
        if [ "$(classify_storage_class "$why")" = final ] && clock_elapsed "$began" "$FINAL_SECONDS"; then
            refuse_migration "the test volume cannot be provisioned: $why"
        fi
        why=${why:-see kubectl -n $POD_NAMESPACE describe pod -l job-name=$TEST_VOLUME}
        if clock_elapsed "$began" "$CHECK_SECONDS"; then refuse_migration "the test volume was not provisioned and written to within $CHECK_SECONDS s: $why"; fi
        log_status "waiting: the test volume is not provisioned and written to yet: $why"
        event_report_status
        sleep 2
    done
}

# read_statefulset: sets REPLICAS, and MIGRATED to the annotation on the PVC template. A missing StatefulSet needs no deletion.
read_statefulset() {
    REPLICAS=0 MIGRATED=$STORAGE_MIGRATION
    kube get statefulset "$SET_NAME" --ignore-not-found \
        -o 'jsonpath={.spec.replicas} {.spec.volumeClaimTemplates[0].metadata.annotations.etcd-cluster/storage-migration}' >"$SCRATCH_DIR/answer" || return 1
    if [ -s "$SCRATCH_DIR/answer" ]; then read -r REPLICAS MIGRATED <"$SCRATCH_DIR/answer" || true; fi
}

# check_safety_copy: refuses while a volume has the only copy of the data that the last rollback has replaced; see backup-restore/restore/safety.ts.
check_safety_copy() {
    local copy saved
    retry read_safety_keys || refuse_migration "cannot read ConfigMap $CLUSTER_STATE_NAME: $KUBE_ERROR"
    IFS='|' read -r copy saved <"$SCRATCH_DIR/answer" || true
    if [ -n "$copy" ] && [ "${copy%% *}" != "${saved%% *}" ]; then
        refuse_migration "the data from before a rollback is still only on a member's volume. Save it with etcd-cluster snapshot save before-rollback.db --safety-copy -n $POD_NAMESPACE --name $SET_NAME"
    fi
}

# read_safety_keys: one attempt for check_safety_copy; fails with KUBE_ERROR.
read_safety_keys() {
    kube get configmap "$CLUSTER_STATE_NAME" -o 'jsonpath={.data.safety-copy}|{.data.safety-saved}' >"$SCRATCH_DIR/answer"
}

# orphan_pods: deletes an outdated StatefulSet without its pods and PVCs. Succeeds once it is gone.
orphan_pods() {
    read_statefulset || return 1
    if [ "$MIGRATED" = "$STORAGE_MIGRATION" ]; then return 0; fi
    if kube delete statefulset "$SET_NAME" --cascade=orphan --wait=false >/dev/null; then KUBE_ERROR='it is still being deleted'; fi
    return 1
}

# retry COMMAND...: repeats the command until it succeeds, for at most CHECK_SECONDS seconds.
retry() {
    local began
    began=$(clock_now)
    until "$@"; do
        if clock_elapsed "$began" "$CHECK_SECONDS"; then return 1; fi
        sleep 1
    done
}

# refuse_migration TEXT: fails the Job with this termination message.
refuse_migration() {
    local text="the storage migration did not start: $1. No volume was replaced. Fix the cause and run pulumi up again, or revert the settings. See docs/operations.md, 'Change the storage class'."
    log "$text"
    event_emit Warning Failed "$text"
    printf '%s\n' "$text" >"$TERMINATION_LOG" || true
    exit 1
}

main "$@"
