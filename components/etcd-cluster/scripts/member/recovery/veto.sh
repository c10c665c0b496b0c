#!/bin/sh
# Quorum lost for good: what a person asks for, and whether it may be done. Nothing here is carried out; that is recovery.sh.
#
# The request is an annotation of an object that pods only read: "ORDINAL NONCE" to go on from the data of that ordinal,
# "ORDINAL NONCE FILE" from a snapshot on its volume. It is carried out once, and only when no quorum lives: nobody else answers, and
# no member with a quorum, which would object in the marker, has done so for a minute. The two may not see each other; the API server sees both.
# One that was there before the marker, left over in the stack from the cluster before, is noted there as refused: see bootstrap_init_cluster_state.
#
# Sets: no globals


# veto_recovery: by whoever has a quorum behind it, with a marker just read: there is nothing to recover from. Not by the leader alone, which
# may not reach the API server.
veto_recovery() {
    local request
    request=$(request_pending)
    if [ -z "$request" ] || [ "$request" = "$(disk_generation)" ] || [ "$request" = "$(generation_current)" ] || ! etcd_has_quorum; then return 0; fi
    log "refusing to recover from ordinal ${request%% *}: this cluster has a quorum"
    # Fails when it has begun meanwhile; see recovery_claim.
    cluster_state_compare_and_set "\"recovery-refused\":\"$request\"" || true
}

# veto_period_is_over: begins the time for one, or looks whether it is over.
veto_period_is_over() {
    local since subject="the data of $POD_NAME"
    if [ -n "$(request_snapshot_name "$REQUEST")" ]; then subject="the snapshot $(file_read "$STATE_DIR/snapshot-content")"; fi
    # That of another request does not count: nobody has had time to object to this one.
    file_first_line "$STATE_DIR/recovery-since"
    case $LINE in
        *" $REQUEST") since=${LINE%% *} ;;
        *) since='' ;;
    esac
    if ! clock_is_valid "$since"; then
        # A leader whose scripts are of before could not object otherwise.
        if [ "$(cluster_state_get announced)" != "$REQUEST" ] && ! veto_announce "$REQUEST"; then
            file_write "$STATE_DIR/recovery-since" held
            log_status "RECOVERY from $subject waits: it cannot be announced in ConfigMap $MARKER_NAME: $KUBE_ERROR"
            return 1
        fi
        since=$(clock_now)
        file_write "$STATE_DIR/recovery-since" "$since $REQUEST"
    fi
    log_status "RECOVERY from $subject was asked for; it begins once no quorum has turned up to object for $VETO_SECONDS s"
    clock_elapsed "$since" "$VETO_SECONDS"
}

# veto_announce REQUEST: passes a request on in an annotation of the marker, where pods look that run the scripts of before this object.
veto_announce() {
    cluster_state_patch "{\"metadata\":{\"annotations\":{\"$RECOVER_FROM\":\"$1\"}}}"
}

# veto_clear_announcement: takes it back.
veto_clear_announcement() {
    cluster_state_patch "{\"metadata\":{\"annotations\":{\"$RECOVER_FROM\":null}}}"
}

# veto_clear_stale_announcement: takes back, from the marker just read, what was passed on and is pending no more: scripts of before would take it
# for an order. Not where the request is not to be read: there the program is one of before, and asks by that very annotation.
veto_clear_stale_announcement() {
    local announced
    announced=$(cluster_state_get announced)
    if [ -z "$announced" ] || [ -z "$(cluster_state_get size-at-formation)" ] || [ "$announced" = "$(request_pending)" ]; then return 0; fi
    log "taking back what was announced: the recovery from ordinal ${announced%% *} is done, refused, or asked for no more"
    veto_clear_announcement || true
}
