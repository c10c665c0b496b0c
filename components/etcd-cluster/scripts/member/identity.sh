#!/bin/sh
# Whose data is on the volume: of which cluster, by the stack's token, as its hash, and of which ordinal.
#
# Sets: no globals

# identity_is_foreign: whether the disk holds data of another cluster. Data without an identity (made before this program)
# is taken over; an empty disk belongs to whoever comes.
identity_is_foreign() {
    local found
    found=$(file_read "$DATA_ROOT/identity")
    disk_has_wal && [ -n "$found" ] && [ "$found" != "$(disk_expected_identity)" ]
}

# identity_is_cloned: whether the disk was filled from that of another pod of this cluster. Two would run under one member ID, each taking what
# the other acknowledged for its own.
identity_is_cloned() {
    local found
    found=$(file_read "$DATA_ROOT/ordinal")
    disk_has_wal && [ -n "$found" ] && [ "$found" != "$ORDINAL" ]
}

# identity_refuse_foreign_data: waits, for good if need be, beside data that is not ours; never touches it. Without such data it does nothing.
identity_refuse_foreign_data() {
    while identity_is_foreign; do
        log_phase waiting
        log_status "REFUSED: the volume of $POD_NAME holds data of another cluster (identity $(file_read "$DATA_ROOT/identity" | cut -c 1-12), this one is $(disk_expected_identity | cut -c 1-12)). Nothing was changed. To bring that data back run pulumi destroy (volumes stay), set initialClusterToken and rootPassword to the values of the stack that made it, and run pulumi up; to start empty delete the PersistentVolumeClaims. See docs/operations.md, 'Destroy and recreate'."
        report_write "foreign $(file_read "$DATA_ROOT/identity" | cut -c 1-12)" || true
        sleep 5
    done
    while identity_is_cloned; do
        if cluster_state_read_with_statefulset && generation_disk_is_replaceable; then
            data_mark_superseded "the volume of $POD_NAME holds the data of $SET_NAME-$(file_read "$DATA_ROOT/ordinal"), and the others have a quorum: it is set aside"
            return
        fi
        log_phase waiting
        log_status "REFUSED: the volume of $POD_NAME holds a copy of the data of $SET_NAME-$(file_read "$DATA_ROOT/ordinal"), and one member cannot run twice. Nothing was changed. It is set aside as soon as the other members have a quorum; without one it may be the last copy, and belongs into the volume of that ordinal. See docs/disaster-recovery.md, 'Cloned volume'."
        sleep 5
    done
}
