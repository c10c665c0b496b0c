#!/bin/sh
# Refuses data that belongs to another cluster (identified by the hash of the stack's token) or to another ordinal.
#
# Sets: no globals

# identity_is_foreign: whether the volume holds data of another cluster. Data without an identity predates this program, and is
# adopted.
identity_is_foreign() {
    local found
    found=$(file_read "$DATA_ROOT/identity")
    disk_has_wal && [ -n "$found" ] && [ "$found" != "$(disk_expected_identity)" ]
}

# identity_is_cloned: whether the volume is a copy of another pod's volume. Two pods would run under one member ID, and each would
# be credited with writes that only the other acknowledged.
identity_is_cloned() {
    local found
    found=$(file_read "$DATA_ROOT/ordinal")
    disk_has_wal && [ -n "$found" ] && [ "$found" != "$ORDINAL" ]
}

# identity_refuse_foreign_data: waits, indefinitely if necessary, while the volume holds foreign or cloned data.
identity_refuse_foreign_data() {
    while identity_is_foreign; do
        log_phase waiting
        log_reason refused-other-cluster "REFUSED: the volume of $POD_NAME holds data of another cluster (identity $(file_read "$DATA_ROOT/identity" | cut -c 1-12), expected $(disk_expected_identity | cut -c 1-12)). Nothing was changed. To use that data, run pulumi destroy (the volumes are kept), set initialClusterToken and rootPassword to the values of the stack that created it, and run pulumi up. To start empty, delete the PVCs. See docs/operations.md, 'Destroy and recreate'."
        report_write "foreign $(file_read "$DATA_ROOT/identity" | cut -c 1-12)" || true
        sleep 5
    done
    while identity_is_cloned; do
        if cluster_state_read_with_statefulset && generation_disk_is_replaceable; then
            data_mark_superseded "the volume of $POD_NAME holds the data of $SET_NAME-$(file_read "$DATA_ROOT/ordinal"), and the others have a quorum: quarantining it"
            return
        fi
        log_phase waiting
        log_reason refused-clone "REFUSED: the volume of $POD_NAME holds a copy of the data of $SET_NAME-$(file_read "$DATA_ROOT/ordinal"), and one member cannot run twice. Nothing was changed. The copy is quarantined once the other members have a quorum. Without one it may be the last copy: move it to the volume of that ordinal. See docs/disaster-recovery.md, 'Cloned volume'."
        sleep 5
    done
}
