#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# Compares the restored etcd (RESTORED_URL) with the live members.
#
# etcd hashes all keys and values from the compaction revision (COMPACTED) up to a given revision, so two hashes are comparable
# only if both sides compacted at the same revision. The restored etcd can be compacted to match the members, but not the reverse.
#
# For the compaction revision itself, etcd 3.5 and later return a hash cached before the compaction, unless asked for the newest
# revision. So a member that is still at the compared revision is asked again that way. An idle cluster always ends up there.
#
# Sets: AGREED ANSWERED CAUSE COMPACTED CTL_ERROR HASH NEWEST REVISION WHY

TRIES=${TRIES:-3}
HASH_SECONDS=120                          # timeout for hashing a small database
HASH_BYTES_PER_SECOND=8000000             # etcd reads a database that is not in the page cache page by page

# compare_read_hash URL REVISION: sets HASH, COMPACTED and NEWEST (that etcd's current revision); fails with CTL_ERROR.
compare_read_hash() {
    local limit
    limit=$((HASH_SECONDS + $(facts_get size) / HASH_BYTES_PER_SECOND))
    query_etcd "$limit" "$1" endpoint hashkv --rev="$2" -w json >"$SCRATCH_DIR/answer.$$" || return 1
    HASH=$(json_number "$SCRATCH_DIR/answer.$$" hash)
    COMPACTED=$(json_number "$SCRATCH_DIR/answer.$$" compact_revision)
    NEWEST=$(json_number "$SCRATCH_DIR/answer.$$" revision)
    # An etcd that never compacted reports -1, or nothing.
    if ! text_is_number "$COMPACTED"; then COMPACTED=0; fi
    if [ -z "$HASH" ]; then
        CTL_ERROR='the response has no hash'
        return 1
    fi
}

# compare_read_revision: sets REVISION, at which hashes are compared: that of the snapshot's newest key, or the compaction
# revision if the last change was a compacted deletion. The restored etcd's current revision is unusable, because leases expire
# there.
compare_read_revision() {
    REVISION=$(facts_get revision)
    if ! compare_read_hash "$RESTORED_URL" 0; then return 1; fi
    if [ "$COMPACTED" -gt "$REVISION" ]; then REVISION=$COMPACTED; fi
}

# compare_hashes: reads the restored etcd's hash at REVISION, and runs compare_with_voters.
compare_hashes() {
    if ! compare_read_hash "$RESTORED_URL" "$REVISION"; then
        CAUSE=restore WHY="cannot read the hash of the restored etcd: $CTL_ERROR"
        return 1
    fi
    compare_with_voters
}

# compare_with_voters: succeeds if a quorum of voters answers and a majority of the answers match HASH. Sets AGREED and ANSWERED; fails
# with CAUSE and WHY.
compare_with_voters() {
    local url own_hash own_compacted ahead='' differs='' all
    all=$(membership_voter_urls | wc -l)
    AGREED=0 ANSWERED=0
    own_hash=$HASH own_compacted=$COMPACTED
    for url in $(membership_voter_urls); do
        if ! compare_read_member_hash "$url" "$own_compacted"; then
            log "cannot read the hash of $url: $CTL_ERROR"
            case $CTL_ERROR in
                *'has been compacted'*) ahead=beyond ;;
            esac
            continue
        fi
        ANSWERED=$((ANSWERED + 1))
        if [ "$COMPACTED" != "$own_compacted" ]; then
            if [ "$COMPACTED" -gt "$own_compacted" ]; then ahead=$COMPACTED; fi
        elif [ "$HASH" = "$own_hash" ]; then
            AGREED=$((AGREED + 1))
        else
            differs=$url
        fi
    done
    HASH=$own_hash
    COMPACTED=$own_compacted
    if [ "$ANSWERED" -lt $((AGREED * 2)) ] && [ "$all" -lt $((ANSWERED * 2)) ]; then
        if [ -n "$differs" ]; then log "WARNING: $differs differs from the other members at revision $REVISION. See docs/troubleshooting.md, 'Alarm CORRUPT'."; fi
        return 0
    fi
    compare_explain_mismatch "$all" "$ahead" "$differs"
    return 1
}

# compare_read_member_hash URL COMPACTED: runs compare_read_hash at REVISION, and bypasses the cached hash if necessary.
compare_read_member_hash() {
    compare_read_hash "$1" "$REVISION" || return 1
    if [ "$COMPACTED" = "$2" ] || [ "$NEWEST" != "$REVISION" ]; then return 0; fi
    compare_read_hash "$1" 0 || return 1
    # A client wrote between the two requests.
    if [ "$NEWEST" != "$REVISION" ]; then compare_read_hash "$1" "$REVISION"; fi
}

# compare_explain_mismatch VOTERS AHEAD DIFFERS: sets CAUSE and WHY, and compacts the restored etcd if the members are ahead.
compare_explain_mismatch() {
    if [ "$2" = beyond ]; then
        CAUSE=compacted WHY="the members compacted beyond revision $REVISION during the backup, so the snapshot cannot be compared with them"
    elif [ "$1" -ge $((ANSWERED * 2)) ]; then
        CAUSE=no-quorum WHY="only $ANSWERED of $1 voters reported a hash"
    elif [ -n "$2" ]; then
        CAUSE=compacted WHY="the members compacted at revision $2, but the restored etcd at $COMPACTED"
        query_etcd 60 "$RESTORED_URL" compact --physical "$2" >/dev/null || log "cannot compact the restored etcd at $2: $CTL_ERROR"
    elif [ -n "$3" ]; then
        CAUSE=hash WHY="the restored etcd differs from the members at revision $REVISION: its hash $HASH matches $AGREED of $ANSWERED responses$(compare_key_counts "$3")"
    else
        CAUSE=compacted WHY="the snapshot ends at revision $REVISION, where the members compacted. They have accepted writes since, so they cannot report that hash. The next backup is not affected"
    fi
}

# compare_key_counts URL: prints the key counts of both sides as the end of a sentence, or nothing if either is unknown.
compare_key_counts() {
    local restored live
    restored=$(compare_key_count "$RESTORED_URL")
    live=$(compare_key_count "$1")
    if [ -n "$restored" ] && [ -n "$live" ]; then printf '; it has %s keys, %s has %s' "$restored" "$1" "$live"; fi
}

# compare_key_count URL: prints the number of keys at REVISION.
compare_key_count() {
    if query_etcd 60 "$1" get '' --prefix --count-only --rev="$REVISION" -w fields >"$SCRATCH_DIR/answer.$$"; then
        awk '$1 == "\"Count\"" { print $3 }' "$SCRATCH_DIR/answer.$$"
    fi
}
