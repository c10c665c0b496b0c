#!/bin/sh
# Remembers which declarations of client users etcd has, because every call of etcdctl costs a login of 0.1 s. The key `users-applied`
# of the cluster state has a checksum of etcd's auth revision, and then one of each declaration. Every change to a user or a role
# raises that revision. So after someone else's change, or after a kill, the record no longer counts.

# applied_list_changed LIST: prints `NAME PASSWORD` for each user that etcd is not known to have as declared.
applied_list_changed() {
    local record
    applied_write_checksums "$1"
    record=$(cluster_state_get users-applied)
    if [ -z "$record" ] || [ "${record%% *}" != "$(applied_stamp)" ]; then record=''; fi
    awk -v record="$record " '
        pass == "sums" { if (index(record, " " $1 " ")) applied[$2] = 1; next }
        $1 == "user" && !($2 in applied) { print $2, $3 }' pass=sums "$SCRATCH_DIR/checksums" pass=list "$1"
}

# applied_write_checksums LIST: writes `CHECKSUM NAME` for each user to the scratch file `checksums`. A user's password never changes.
applied_write_checksums() {
    local directory="$SCRATCH_DIR/declarations"
    rm -rf "$directory"
    mkdir "$directory"
    awk -v directory="$directory" '{ file = directory "/" $2; print ($1 == "user" ? $2 : $0) >>file; close(file) }' "$1"
    (cd "$directory" && md5sum -- *) | cut -c 1-12,34- >"$SCRATCH_DIR/checksums"
}

# applied_stamp: prints a checksum of the cluster's identity and its auth revision, or nothing.
applied_stamp() {
    local revision
    revision=$(applied_auth_revision)
    if [ -z "$revision" ]; then return 0; fi
    echo "$(cluster_state_get formed) $(cluster_state_get recovered) AuthRevision: $revision" | md5sum | cut -c 1-12
}

# applied_auth_revision: prints etcd's auth revision, or nothing. etcd 3.4 reports none.
applied_auth_revision() {
    etcd_ctl "$VOTER" auth status | sed -n 's/^AuthRevision: //p'
}

# applied_record: records that etcd has every declaration. Without the record, the next rollout only takes longer.
applied_record() {
    local stamp
    stamp=$(applied_stamp)
    if [ -z "$stamp" ]; then return 0; fi
    cluster_state_set_if_changed users-applied "$stamp $(cut -d ' ' -f 1 "$SCRATCH_DIR/checksums" | xargs)"
}
