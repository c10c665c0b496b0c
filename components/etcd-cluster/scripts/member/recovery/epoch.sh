#!/bin/sh
# Whether the disk went back in time: a volume that was put back from an older copy, under the same member ID. Such a member has forgotten
# what it acknowledged, and its vote may lose writes. Sourced, never run.
#
# A number on the volume is raised before each start of etcd, after each orderly stop, every ten minutes, and above any other that the marker
# knows; then, and only then, it is told to the marker. So a disk is never behind the marker, unless it went back. etcd does not start on one
# that is: it is replaced when a quorum of its own cluster, or of a later life, answers at that moment, and waits otherwise, as all of them may
# have been put back on purpose. Who waits has it
# noted on the volume, so that a marker that is lost or put back meanwhile lets nobody go. Where the API server is away a disk that nobody
# has found out about starts: a restart needs nobody. The number goes on when the ordinal gets another disk, or its member another ID: the
# disk from before that is an old one too.

# own_epoch: prints the number on the volume.
own_epoch() {
    local epoch
    epoch=$(read_file "$DATA_ROOT/epoch")
    if is_number "$epoch"; then echo "$epoch"; else echo 0; fi
}

# raise_epoch: one more than anybody knows of, whichever member the disk had then; on the disk when it returns, and not told yet.
raise_epoch() {
    local last seen
    rm -f "$STATE_DIR/epoch-told"
    last=$(own_epoch)
    seen=$(seen_epoch)
    if [ "$seen" -gt "$last" ]; then last=$seen; fi
    write_durable "$DATA_ROOT/epoch" $((last + 1))
}

# tell_epoch: the marker knows it as well, and of which member it is, for people.
tell_epoch() {
    local line
    line="$(read_file "$DATA_ROOT/member-id") $(own_epoch)"
    if marker_set "epoch-$ORDINAL" "$line"; then write_file "$STATE_DIR/epoch-told" "$line"; fi
}

# tend_epoch: a duty: raised every ten minutes, and when a marker is seen that knows another number: one that was made anew, or put back. Told
# soon after.
tend_epoch() {
    if { every 600 raise-epoch || { [ "$MARKER_SEEN" = yes ] && [ "$(seen_epoch)" != "$(own_epoch)" ]; }; } && [ -e "$STATE_DIR/epoch-told" ]; then
        raise_epoch || return 0
    fi
    if [ ! -e "$STATE_DIR/epoch-told" ] && every 5 tell-epoch; then tell_epoch || true; fi
}

# seen_epoch: prints the latest number that this ordinal's disk was seen with: by the marker just read, or when the data here was held; 0 where
# neither knows one.
seen_epoch() {
    local seen
    seen=$(
        {
            marker_get "epoch-$ORDINAL" | cut -d ' ' -f 2
            read_file "$DATA_ROOT/held" | sed -n "s/^$(held_now) \([0-9]*\) .*/\1/p"
        } | grep -x '[0-9]\{1,15\}' | sort -n | tail -n 1
    )
    echo "${seen:-0}"
}

# held_now: prints what a note about the data here begins with. Where etcd has run since, it is about data that is no more.
held_now() {
    echo "$(read_file "$DATA_ROOT/member-id") $(own_epoch)"
}

# is_set_back: whether this disk was seen at a later time. One without a number has never been counted.
is_set_back() {
    local own
    own=$(own_epoch)
    [ "$own" -gt 0 ] && [ "$(seen_epoch)" -gt "$own" ]
}

# await_time: before etcd starts on the data that is here, after await_life. Waits while the disk has gone back; returns when it may be
# started, when it is void, or when a recovery has begun.
await_time() {
    if [ -e "$STATE_DIR/overtaken" ] || is_word_given; then return 0; fi
    while is_set_back; do
        HELD_BUT=''
        note_set_back || HELD_BUT=' The volume takes no data: mend that first, and set the word after that.'
        if [ "$LOOKED" = yes ]; then
            if is_replaceable; then
                note_overtaken "the volume of $POD_NAME went back in time (epoch $(own_epoch), it was at $(seen_epoch)), and the others have a quorum: the member is replaced"
                return
            fi
            if is_accepted || recovers_from_here tell_set_back; then return; fi
            sleep 2
        fi
        await_objects "HELD: the volume of $POD_NAME went back in time, and etcd is not started on it"
        LOOKED=yes
    done
}

# is_replaceable: whether a quorum goes on without this disk: one of its own cluster, whether its ID is in their list or not, since what is here
# is not what that member acknowledged; or one of a later life.
is_replaceable() {
    ask_others "$(known_size)" "$(own_cluster)" || { outlived && is_overtaken; }
}

# note_set_back: notes on the volume at what time it was seen, and which word for taking it as it is was there by then: that was about something else.
note_set_back() {
    local line
    # Without it the request was not read, and nobody knows which word there is.
    if [ -z "$(marker_get size-at-formation)" ]; then return 0; fi
    line="$(held_now) $(seen_epoch)"
    case $(read_file "$DATA_ROOT/held") in
        "$line "*) ;;
        *) write_durable "$DATA_ROOT/held" "$line $(marker_get accept-volumes)" ;;
    esac
}

# is_accepted: whether a person takes the disks as they are: Pulumi has another word for it than when this one was first held.
is_accepted() {
    local word
    word=$(marker_get accept-volumes)
    if [ -z "$word" ]; then return 1; fi
    case $(read_file "$DATA_ROOT/held") in
        '' | *" $word") return 1 ;;
    esac
    log "taking the volume as it is (acceptVolumes: $word): epoch $(own_epoch), it was at $(seen_epoch)"
}

# tell_set_back: what is held, why it is safe, and what to do; HELD_BUT is more to say.
tell_set_back() {
    status "HELD: the volume of $POD_NAME went back in time: it is at epoch $(own_epoch), and was seen at $(seen_epoch). It may lack writes that this member acknowledged, so etcd is not started on it; nothing was changed. It is replaced as soon as the other members have a quorum. If the volumes were restored on purpose, all of them, set acceptVolumes to a new word and run pulumi up; see docs/operations.md, 'A volume that went back in time'.$HELD_BUT"
}
