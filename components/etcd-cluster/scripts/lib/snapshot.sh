#!/bin/sh
# Checks a snapshot file, and creates a data directory from it. The file is only read.

# snapshot_etcdutl ARGS...: runs etcdutl, or etcdctl, which had the snapshot commands up to etcd 3.4.
snapshot_etcdutl() {
    if command -v etcdutl >/dev/null; then etcdutl "$@"; else etcdctl "$@"; fi
}

# snapshot_error_line FILE: prints the error in a program's output, without its log.
snapshot_error_line() {
    local text
    text=$(grep -m 1 -E '^(Error|panic|fatal error)' "$1" | cut -c 1-200) || true
    printf '%s' "${text:-no error was reported}"
}

# snapshot_read_status FILE: checks the structure of a snapshot or a database, and writes the file snapshot-status.
snapshot_read_status() {
    snapshot_etcdutl snapshot status "$1" >"$STATE_DIR/snapshot-status" 2>"$SCRATCH_DIR/snapshot-error"
}

# snapshot_check FILE: prints what is wrong with a snapshot, or nothing. A snapshot ends with the SHA-256 of its content, which
# exposes a truncated or damaged file, or a plain copy of a database.
snapshot_check() {
    local size
    size=$(stat -c %s "$1")
    if [ $((size % 512)) -ne 32 ]; then
        printf '%s has no hash at its end: it is truncated or not a snapshot' "$1"
    elif [ "$(head -c $((size - 32)) "$1" | sha256sum | cut -c 1-64)" != "$(tail -c 32 "$1" | hexdump -v -e '/1 "%02x"')" ]; then
        printf '%s is damaged: its content does not match its hash' "$1"
    elif ! snapshot_read_status "$1"; then
        printf '%s cannot be read: %s' "$1" "$(snapshot_error_line "$SCRATCH_DIR/snapshot-error")"
    else
        awk -F ', ' -v file="$1" 'NF > 2 { print file " (revision " $2 ", " $3 " keys)" }' "$STATE_DIR/snapshot-status" >"$STATE_DIR/snapshot-content"
    fi
}

# snapshot_restore_member FILE DIRECTORY NAME PEER_URL REQUEST BUMP [FLAGS...]: creates the data of a cluster of one. The request is
# part of the cluster token, so the member and cluster IDs are new, and members of the previous generation cannot connect. Earlier
# revisions are marked as compacted, so that watchers read all keys again.
snapshot_restore_member() {
    local file="$1" directory="$2" name="$3" url="$4" request="$5" bump="$6"
    shift 6
    snapshot_etcdutl snapshot restore "$file" --data-dir="$directory" \
        --name="$name" --initial-cluster="$name=$url" --initial-advertise-peer-urls="$url" \
        --initial-cluster-token="$INITIAL_CLUSTER_TOKEN $request" \
        --bump-revision="$bump" --mark-compacted "$@" >"$SCRATCH_DIR/snapshot-error" 2>&1
}

# snapshot_revision: prints the revision of the snapshot whose status was last written to the file snapshot-status.
snapshot_revision() {
    file_read "$STATE_DIR/snapshot-status" | cut -d , -f 2 | tr -d ' '
}

# snapshot_revision_bump REVISION HIGH: prints the amount to add to a snapshot's revision. The first revision comes from the clock, so
# it exceeds every earlier restore and the writes since. At 50,000 per second since 2026, it stays below 10^14, where Lua starts to
# round, until 2089. If HIGH is yes, the cluster has passed 10^14 already, and the first revision is the time in microseconds. If the
# clock is behind even that, the bump is one billion.
snapshot_revision_bump() {
    local revision="$1" bump now
    if ! text_is_number "$revision"; then revision=0; fi
    now=$(date -u +%s)
    bump=$(((now - 1767225600) * 50000 - revision))
    if [ "$bump" -lt 1 ] || [ "$2" = yes ]; then bump=$((now * 1000000 - revision)); fi
    if [ "$bump" -lt 1 ]; then bump=1000000000; fi
    echo "$bump"
}

# snapshot_minor_version: prints the minor version of this container's etcd, such as 3.6.
snapshot_minor_version() {
    etcd --version | awk -F '[ .]' 'NR == 1 { print $3 "." $4 }'
}
