#!/bin/sh
# shellcheck disable=SC2034 # what is set here is read by the scripts that source this file
# Data that is held: the marker names another life of the cluster, and no member of it answers. etcd does not start on such data, and
# nothing becomes of it, until that life serves or a person decides. Sourced, never run.

# await_life: before etcd starts on the data that is here. Looks at the marker once, if the API server answers (LOOKED); while that names
# another life it waits, and returns when the data may be started, or when something else is to be decided.
await_life() {
    LOOKED=no
    if [ -e "$STATE_DIR/overtaken" ]; then return 0; fi
    while is_held; do
        if is_overtaken; then
            note_overtaken 'a member of the life that the marker names serves, and goes on without the data here'
            return
        fi
        # A copy of the disk from before: its member may be in the list all the same.
        if is_set_back && is_replaceable; then
            note_overtaken "the volume of $POD_NAME went back in time, and the others have a quorum: the member is replaced"
            return
        fi
        note_newer_life || true
        if recovers_from_here tell_held; then return; fi
        sleep 2
    done
    rm -f "$STATE_DIR/outlived"
}

# is_held: whether the marker names another life, and etcd was ended for that, Pulumi asks for the same, or a member of that life serves: a
# majority that comes back then would take writes until it had found out. An API server that is away holds nobody who was not held before.
is_held() {
    if ! read_objects; then
        if [ ! -e "$STATE_DIR/outlived" ] && [ ! -e "$DATA_ROOT/newer-life" ]; then return 1; fi
        await_objects "HELD: the cluster lives on from another disk than that of $POD_NAME"
    fi
    LOOKED=yes
    learn_life || true
    outlived && { [ -e "$STATE_DIR/outlived" ] || [ -e "$DATA_ROOT/newer-life" ] || is_backed || is_overtaken; }
}

# note_newer_life: on the volume, so that nobody is let go when the marker is lost meanwhile.
note_newer_life() {
    local life
    life=$(newest_life)
    if [ -n "$life" ] && [ "$(read_file "$DATA_ROOT/newer-life")" != "$life" ]; then write_durable "$DATA_ROOT/newer-life" "$life"; fi
}

# recovers_from_here TELL: one look by a member that is held; succeeds when a person wants the cluster to go on from here, and that has begun.
# Otherwise TELL says what is held, unless the status is about such a recovery.
recovers_from_here() {
    phase waiting
    tell_of_hold
    if consider_recovery; then
        begin_recovery
        return
    fi
    if [ ! -e "$STATE_DIR/recovery-since" ]; then "$1"; fi
    return 1
}

# tell_of_hold: a marker that was made anew is told what the data here is held for: that the cluster has formed, of which ID it need not
# know, and which life goes on. Nobody else may be there to do so, and without it nothing can be recovered. What is asked for by then was left
# over in the stack, so it is refused, and only a later request counts.
tell_of_hold() {
    local life data='"formed":"unknown"' request
    life=$(read_file "$DATA_ROOT/newer-life")
    if is_told "$life" || ! every 15 tell-of-hold; then return 0; fi
    if ! is_open; then
        if ! open_marker || ! read_marker || is_told "$life"; then return 0; fi
    fi
    request=$(pending_request)
    if [ -z "$(marker_get formed)" ] && [ -n "$request" ] && [ "$request" != "$(own_life)" ]; then data="$data,\"recovery-refused\":\"$request\""; fi
    if [ -n "$life" ]; then data="$data,\"recovered\":\"$life\""; fi
    marker_swap "$data" || true
}

# is_told LIFE: whether the marker just read says all that a member knows which is held for that life, or for none.
is_told() {
    knows_lives || { [ -n "$(marker_get formed)" ] && [ -z "$1" ]; }
}

# tell_held: what is held, why it is safe, and what to do.
tell_held() {
    status "HELD: ConfigMap $MARKER_NAME says that the cluster lives on from another disk ($(newest_life), cluster $(marker_get formed)), and no member of that life answers. etcd is not started, lest two clusters take writes; the data of $POD_NAME stays where it is. It joins once that life serves. If that life is lost, or never was, see docs/operations.md, 'Members from before a recovery': correct the line, or recover from this ordinal."
}
