#!/bin/sh
# Conditions that fail the rollout, and their messages.

# abort_if_no_password: aborts if the user's own Secret lacks the root password.
abort_if_no_password() {
    if [ -s "$PASSWORD_FILE" ]; then return 0; fi
    abort_with "the Secret that rootPasswordSecret names has no password in the key '$PASSWORD_KEY'. Its keys are: $(cd "${PASSWORD_FILE%/*}" && echo *). No member was restarted. Set rootPasswordSecretKey to the right key, or add the password to the Secret, and run pulumi up again."
}

# abort_if_deleted: aborts if the StatefulSet was deleted.
abort_if_deleted() {
    case $KUBE_ERROR in
        *'NotFound'*) abort_with "there is nothing to roll out: $KUBE_ERROR. To recreate it, run pulumi up --refresh --target '**etcd:*:*Cluster**'" ;;
    esac
}

# abort_if_too_many_replicas: aborts if the StatefulSet was scaled with kubectl above the supported maximum.
abort_if_too_many_replicas() {
    if [ "$STS_REPLICAS" -le "$MAX_REPLICAS" ]; then return 0; fi
    abort_with "StatefulSet $SET_NAME has $STS_REPLICAS replicas, but at most $MAX_REPLICAS are supported. No member was restarted. Scale it down with kubectl scale statefulset $SET_NAME --replicas=$MAX_REPLICAS and run pulumi up again, or run pulumi up --refresh --target '**etcd:*:*Cluster**' to return to the configured number"
}

# abort_if_vetoed: aborts if a live quorum vetoed the recovery that Pulumi requests.
abort_if_vetoed() {
    if [ -z "$(cluster_state_get commanded)" ] && [ -n "$(cluster_state_get recover-from)" ] && [ "$(cluster_state_get recover-from)" = "$(cluster_state_get recovery-refused)" ]; then
        abort_with "refused to recover from ordinal $(request_ordinal_of "$(cluster_state_get recover-from)"): the cluster has a quorum, so a recovery would lose acknowledged writes, or the request predates this cluster. Nothing was changed. Unset recoverFrom and recoverSnapshot, then run pulumi up. If the quorum is permanently lost, repeat the request with $REPEAT_REQUEST"
    fi
}

# abort_empty_start WHY: aborts because the pods may not bootstrap. WHY is cut, so that an event has room for both remediations.
abort_empty_start() {
    abort_with "refused to start an empty cluster: $(printf '%s' "${1%.}" | cut -c 1-1400). $(request_restore_advice). To start without data instead: $(cluster_state_confirm_command). See docs/disaster-recovery.md, 'Restore into a new stack'"
}

# abort_if_migration_is_unconfirmed: aborts if a storage migration has started, and its confirmation was removed.
abort_if_migration_is_unconfirmed() {
    if [ -n "${STORAGE_MIGRATION:-}" ] || [ -z "$(cluster_state_get storage-migration)" ]; then return 0; fi
    abort_with "the migration to volumes of $(cluster_state_get storage-migration) has not finished. Set confirmStorageMigration to SIZE@CLASS of the desired volumes (only SIZE if storageClass is unset), and run pulumi up again. See docs/operations.md, 'Change the storage class'."
}

# abort_if_terminal: aborts on a cause that lasts until someone intervenes.
abort_if_terminal() {
    local cause ordinal pod
    cause=$(terminal_cause)
    if [ -z "$cause" ]; then return 0; fi
    pod=''
    ordinal=$(causes_file_get ordinal "$cause")
    if [ "$ordinal" != - ]; then pod="pod $SET_NAME-$ordinal: "; fi
    abort_with "gave up: $pod$(causes_file_get text "${cause%.}"). $(abort_members_summary)Fix the cause and run pulumi up again."
}

# abort_if_recovery_blocked TEXT: reports a blocked recovery, and aborts if it stays blocked. The time is measured here because
# the obstacle in the cluster-state ConfigMap may already be fixed.
abort_if_recovery_blocked() {
    log_status "waiting: $1"
    if clock_elapsed "$(clock_first_seen "$STATE_DIR/blocked-since")" "$UNREADY_SECONDS"; then
        abort_with "$1 After the fix, run pulumi up again. To request a different recovery, change recoverFrom and recoverSnapshot"
    fi
}

# abort_with TEXT: fails the Job with this termination message. Running members are left alone.
abort_with() {
    local text="$1" warning
    warning=$(logins_warning)$(revocation_warning)
    # A timeout message quotes the last status, which may hold the warning already.
    case $text in
        *"$warning"*) ;;
        *) text="${text%.}.$warning" ;;
    esac
    log "$text"
    event_emit Warning Failed "$text"
    printf '%s\n' "$text" >"$TERMINATION_LOG" || true
    exit 1
}

# abort_timeout_message: prints the message for a rollout that has stopped making progress.
abort_timeout_message() {
    local why
    why=$(file_read "$STATE_DIR/status")
    printf '%s' "gave up after $NO_PROGRESS_SECONDS s without progress: ${why%.}. $(abort_members_summary)Check kubectl describe pod, fix the cause or revert the change, and run pulumi up again."
}

# abort_members_summary: prints how far the rollout got.
abort_members_summary() {
    if [ "$STS_REPLICAS" -eq 0 ]; then return 0; fi
    if [ -z "$(pods_outdated)" ]; then
        printf 'No further member was restarted. '
        return
    fi
    printf '%s' "No further member was restarted: $(pods_outdated | wc -l) of $STS_REPLICAS still run the previous revision. "
}
