#!/bin/sh
# When the rollout ends without having done its work, and what it says then.
#
# Sets: no globals

# abort_if_deleted: the StatefulSet was deleted.
abort_if_deleted() {
    case $KUBE_ERROR in
        *'NotFound'*) abort_with "there is nothing to roll out: $KUBE_ERROR" ;;
    esac
}

# abort_if_too_many_replicas: the StatefulSet was scaled, with kubectl, beyond what the program allows.
abort_if_too_many_replicas() {
    if [ "$STS_REPLICAS" -le "$MOST_REPLICAS" ]; then return 0; fi
    abort_with "StatefulSet $SET_NAME asks for $STS_REPLICAS replicas, and $MOST_REPLICAS is the most that is supported: no member was restarted. Scale it to at most $MOST_REPLICAS (kubectl scale statefulset $SET_NAME --replicas=$MOST_REPLICAS, or pulumi up --refresh, which takes it back to the configured number), and run pulumi up again"
}

# abort_if_vetoed: a recovery was asked for, and a living quorum objected.
abort_if_vetoed() {
    if [ -n "$(cluster_state_get recover-from)" ] && [ "$(cluster_state_get recover-from)" = "$(cluster_state_get recovery-refused)" ]; then
        abort_with "refused to recover from ordinal $(cluster_state_get recover-from | cut -d ' ' -f 1): the cluster has a quorum, and going on alone would lose what it acknowledged; or the request is older than the cluster, left in the stack. Nothing was changed. Run pulumi config rm recoverFrom (and recoverSnapshot), and pulumi up; or, if the quorum is lost for good, $REPEAT_REQUEST"
    fi
}

# abort_if_terminal: what is in the way only a person can mend.
abort_if_terminal() {
    local cause pod
    cause=$(terminal_cause)
    if [ -z "$cause" ]; then return 0; fi
    pod=''
    if [ "${cause%% *}" != - ]; then pod="pod $SET_NAME-${cause%% *}: "; fi
    abort_with "gave up: $pod$(printf '%s' "${cause%.}" | cut -d ' ' -f 4-). $(abort_members_summary)Fix the cause, and run pulumi up again."
}

# abort_if_recovery_blocked TEXT: what is in the way of a recovery only a person can mend. By this script's own clock, for what the marker says may
# be mended already.
abort_if_recovery_blocked() {
    log_status "waiting: $1"
    if clock_elapsed "$(clock_first_seen "$STATE_DIR/blocked-since")" "$UNREADY_SECONDS"; then
        abort_with "$1 Once it is right run pulumi up again; to ask for something else set recoverFrom and recoverSnapshot anew"
    fi
}

# abort_with TEXT: ends the Job with a verdict; what runs goes on running.
abort_with() {
    log "$1"
    event_emit Warning Failed "$1"
    printf '%s\n' "$1" >"$VERDICT" || true
    exit 1
}

# abort_timeout_message: what to say when nothing has got better for too long.
abort_timeout_message() {
    local why
    why=$(file_read "$STATE_DIR/status")
    printf '%s' "gave up after $PATIENCE s in which nothing got better: ${why%.}. $(abort_members_summary)kubectl describe pod shows what a pod itself says. Fix the cause, or take the change back, and run pulumi up again."
}

# abort_members_summary: what has become of the members.
abort_members_summary() {
    if [ "$STS_REPLICAS" -eq 0 ]; then return 0; fi
    if [ -z "$(pods_outdated)" ]; then
        printf 'No further member was restarted. '
        return
    fi
    printf '%s' "No further member was restarted: $(pods_outdated | wc -l) of $STS_REPLICAS still run the revision before, and serve as they did. "
}
