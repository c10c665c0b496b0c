#!/bin/sh
# Whether the disk went back in time: a volume that was put back from an older copy, under the same member ID. Such a member has forgotten
# what it acknowledged, and its vote may lose writes.
#
# A number on the volume is raised before each start of etcd, after each orderly stop, every ten minutes, and above any other that the marker
# knows; then, and only then, it is told to the marker. So a disk is never behind the marker, unless it went back. etcd does not start on one
# that is: it is replaced when a quorum of its own cluster, or of a later life, answers at that moment, and waits otherwise, as all of them may
# have been put back on purpose. Who waits has it
# noted on the volume, so that a marker that is lost or put back meanwhile lets nobody go. Where the API server is away a disk that nobody
# has found out about starts: a restart needs nobody. The number goes on when the ordinal gets another disk, or its member another ID: the
# disk from before that is an old one too.
#
# Sets: no globals

# epoch_on_volume: prints the number on the volume.
epoch_on_volume() {
    local epoch
    epoch=$(file_read "$DATA_ROOT/epoch")
    if text_is_number "$epoch"; then echo "$epoch"; else echo 0; fi
}

# epoch_increment: one more than anybody knows of, whichever member the disk had then; on the disk when it returns, and not told yet.
epoch_increment() {
    local last seen
    rm -f "$STATE_DIR/epoch-published"
    last=$(epoch_on_volume)
    seen=$(epoch_last_seen)
    if [ "$seen" -gt "$last" ]; then last=$seen; fi
    file_write_durable "$DATA_ROOT/epoch" $((last + 1))
}

# epoch_publish: the marker knows it as well, and of which member it is, for people.
epoch_publish() {
    local line
    line="$(file_read "$DATA_ROOT/member-id") $(epoch_on_volume)"
    if cluster_state_set "epoch-$ORDINAL" "$line"; then file_write "$STATE_DIR/epoch-published" "$line"; fi
}

# epoch_reconcile: a duty: raised every ten minutes, and when a marker is seen that knows another number: one that was made anew, or put back. Told
# soon after.
epoch_reconcile() {
    if { clock_every 600 raise-epoch || { [ "$CLUSTER_STATE_SEEN" = yes ] && [ "$(epoch_last_seen)" != "$(epoch_on_volume)" ]; }; } && [ -e "$STATE_DIR/epoch-published" ]; then
        epoch_increment || return 0
    fi
    if [ ! -e "$STATE_DIR/epoch-published" ] && clock_every 5 publish-epoch; then epoch_publish || true; fi
}

# epoch_last_seen: prints the latest number that this ordinal's disk was seen with: by the marker just read, or when the data here was held; 0 where
# neither knows one.
epoch_last_seen() {
    local seen
    seen=$(
        {
            cluster_state_get "epoch-$ORDINAL" | cut -d ' ' -f 2
            file_read "$DATA_ROOT/held" | sed -n "s/^$(epoch_record_prefix) \([0-9]*\) .*/\1/p"
        } | grep -x '[0-9]\{1,15\}' | sort -n | tail -n 1
    )
    echo "${seen:-0}"
}

# epoch_record_prefix: prints what a note about the data here begins with. Where etcd has run since, it is about data that is no more.
epoch_record_prefix() {
    echo "$(file_read "$DATA_ROOT/member-id") $(epoch_on_volume)"
}

# epoch_is_rolled_back: whether this disk was seen at a later time. One without a number has never been counted.
epoch_is_rolled_back() {
    local own
    own=$(epoch_on_volume)
    [ "$own" -gt 0 ] && [ "$(epoch_last_seen)" -gt "$own" ]
}

# epoch_record_rollback: notes on the volume at what time it was seen, and which word for taking it as it is was there by then: that was about something else.
epoch_record_rollback() {
    local line
    # Without it the request was not read, and nobody knows which word there is.
    if [ -z "$(cluster_state_get size-at-formation)" ]; then return 0; fi
    line="$(epoch_record_prefix) $(epoch_last_seen)"
    case $(file_read "$DATA_ROOT/held") in
        "$line "*) ;;
        *) file_write_durable "$DATA_ROOT/held" "$line $(cluster_state_get accept-volumes)" ;;
    esac
}

# epoch_rollback_accepted: whether a person takes the disks as they are: Pulumi has another word for it than when this one was first held.
epoch_rollback_accepted() {
    local word
    word=$(cluster_state_get accept-volumes)
    if [ -z "$word" ]; then return 1; fi
    case $(file_read "$DATA_ROOT/held") in
        '' | *" $word") return 1 ;;
    esac
    log "taking the volume as it is (acceptVolumes: $word): epoch $(epoch_on_volume), it was at $(epoch_last_seen)"
}
