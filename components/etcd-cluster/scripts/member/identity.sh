#!/bin/sh
# Whose data is on the volume: of which cluster, by the stack's token, as its hash, and of which ordinal. Sourced, never run.

# identity: what this cluster's data must carry.
identity() {
    printf '%s' "$INITIAL_CLUSTER_TOKEN" | sha256sum | cut -c 1-64
}

# foreign_data: whether the disk holds data of another cluster. Data without an identity (made before this program)
# is taken over; an empty disk belongs to whoever comes.
foreign_data() {
    local found
    found=$(read_file "$DATA_ROOT/identity")
    has_wal && [ -n "$found" ] && [ "$found" != "$(identity)" ]
}

# note_owner: the data on the volume is this cluster's and this pod's.
note_owner() {
    write_file "$DATA_ROOT/identity" "$(identity)" && write_file "$DATA_ROOT/ordinal" "$ORDINAL"
}

# misplaced_data: whether the disk was filled from that of another pod of this cluster. Two would run under one member ID, each taking what
# the other acknowledged for its own.
misplaced_data() {
    local found
    found=$(read_file "$DATA_ROOT/ordinal")
    has_wal && [ -n "$found" ] && [ "$found" != "$ORDINAL" ]
}

# refuse_foreign_data: waits, for good if need be, beside data that is not ours; never touches it. Without such data it does nothing.
refuse_foreign_data() {
    while foreign_data; do
        phase waiting
        status "REFUSED: the volume of $POD_NAME holds data of another cluster (identity $(read_file "$DATA_ROOT/identity" | cut -c 1-12), this one is $(identity | cut -c 1-12)). Nothing was changed. To bring that data back run pulumi destroy (volumes stay), set initialClusterToken and rootPassword to the values of the stack that made it, and run pulumi up; to start empty delete the PersistentVolumeClaims. See docs/operations.md, 'Destroy, and come back'."
        report "foreign $(read_file "$DATA_ROOT/identity" | cut -c 1-12)" || true
        sleep 5
    done
    while misplaced_data; do
        if read_objects && is_replaceable; then
            note_overtaken "the volume of $POD_NAME holds the data of $SET_NAME-$(read_file "$DATA_ROOT/ordinal"), and the others have a quorum: it is set aside"
            return
        fi
        phase waiting
        status "REFUSED: the volume of $POD_NAME holds a copy of the data of $SET_NAME-$(read_file "$DATA_ROOT/ordinal"), and one member cannot run twice. Nothing was changed. It is set aside as soon as the other members have a quorum; without one it may be the last copy, and belongs into the volume of that ordinal. See docs/operations.md, 'A copy of another volume'."
        sleep 5
    done
}
