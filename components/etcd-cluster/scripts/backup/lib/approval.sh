#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# The approval of a restore's plan. A confirmation is NAME@CLUSTER_ID: the source, and the cluster whose data it replaces. A restore
# changes the cluster ID, so a confirmation works only once.
#
#   the command       reads the plan through ../for-cli.sh, asks the user, and then writes the request with its confirmation
#   the config keys   need confirmRollback only to replace the keys of a serving cluster, the data of a member that still runs, or a
#                     newer history in the store. The last two have member-ID or that history's ID in place of the cluster's
#
# Sets: CONFIRMATION WHY

COMMANDED=${COMMANDED:-}                  # yes if etcd-cluster has started this Job
CONFIRMATION=${CONFIRMATION:-}            # the value of confirmRollback
PLAN_SECONDS=${PLAN_SECONDS:-600}         # how long the user may take to confirm the plan
ABSENCE_SECONDS=${ABSENCE_SECONDS:-60}    # a command that has not asked for the status for this long was killed

# approval_read_confirmation: reads the command's confirmation, if the cluster state just read has its request; fails with KUBE_ERROR.
approval_read_confirmation() {
    if [ -z "$COMMANDED" ] || [ "$(cluster_state_get recover-from)" != "$RECOVERY" ]; then return 0; fi
    kube get configmap "$COMMAND_NAME" -o 'jsonpath={.data.confirmation}' >"$SCRATCH_DIR/answer" || return 1
    CONFIRMATION=$(cat "$SCRATCH_DIR/answer")
}

# approval_pin_source SOURCE CLUSTER_ID: replaces a source whose meaning moves with the confirmed name. Otherwise a later pod of the Job
# could restore a backup that was taken after the confirmation.
approval_pin_source() {
    if [ -z "$CONFIRMATION" ]; then return 0; fi
    if [ -z "$COMMANDED" ] && [ "$2" != none ] && [ "${CONFIRMATION##*@}" != "$2" ]; then return 0; fi
    case $1 in
        backup:latest | archive:latest | backup:-* | archive:-*) facts_set selector "backup:${CONFIRMATION%@*}" ;;
    esac
}

# approval_expected: prints the confirmation of the prepared plan.
approval_expected() {
    local id=none
    if [ -n "$(facts_get serving)" ]; then
        id=$(facts_get life)
    elif [ -n "$(facts_get survivor)" ]; then
        id=member-$(facts_get survivor | cut -d ' ' -f 2)
    elif [ -z "$COMMANDED" ] && [ -n "$(facts_get newer)" ]; then
        id=$(facts_get newer | cut -d ' ' -f 2)
    fi
    printf '%s@%s' "$(facts_get name)" "$id"
}

# approval_safety: prints where the current keys are kept: `store`, `file`, or `none` if no cluster with keys serves.
approval_safety() {
    if [ -z "$(facts_get serving)" ] || [ "$(facts_get current-keys)" = 0 ]; then
        echo none
    elif [ -n "${SAFETY_STORE:-}" ]; then
        echo store
    else
        echo file
    fi
}

# approval_await: succeeds if the plan is approved; fails with WHY.
approval_await() {
    if [ -z "$COMMANDED$(facts_get serving)" ]; then approval_find_survivor; fi
    facts_set safety "$(approval_safety)"
    facts_set confirmation "$(approval_expected)"
    if [ -z "$COMMANDED" ]; then
        event_emit Warning Plan "$(approval_summary)"
        approval_check_keys
        return
    fi
    approval_await_command confirmation "$PLAN_SECONDS" approval_is_requested || return 1
    WHY='the source or the cluster has changed since the plan was shown. Run the command again'
    [ "$CONFIRMATION" = "$(facts_get confirmation)" ]
}

# approval_find_survivor: records the first voter whose etcd runs without a quorum, as "ORDINAL MEMBER_ID". The user may have set
# recoverFrom to recover from it, beside a recoverSnapshot that was left over.
approval_find_survivor() {
    local i
    for i in $(pod_ordinals "$MAX_REPLICAS"); do
        if etcd_read_metrics "$(pod_metrics_url "$i")" && [ "$IS_LEARNER" = 0 ]; then
            facts_set survivor "$i $SERVER_ID"
            return
        fi
    done
}

# approval_is_requested: whether the command has written this Job's request.
approval_is_requested() {
    cluster_state_read && [ "$(cluster_state_get recover-from)" = "$RECOVERY" ] && approval_read_confirmation
}

# approval_check_keys: succeeds unless the config keys lack a confirmation that the plan needs; fails with WHY.
approval_check_keys() {
    local confirm newer survivor
    survivor=$(facts_get survivor | cut -d ' ' -f 1)
    confirm="If you want that, run 'pulumi config set confirmRollback $(facts_get confirmation)'"
    newer=$(facts_get newer)
    if [ "$(facts_get safety)" = file ]; then
        WHY='the cluster serves and has keys, and without the setting backup there is no place for a safety copy. Set backup, or unset recoverSnapshot and run etcd-cluster restore, which saves that copy to a local file'
        return 1
    elif [ "$(facts_get safety)" = store ]; then
        WHY="the cluster has a quorum, so a restore would discard its writes. $confirm; if not, unset recoverSnapshot. The plan: $(approval_summary)"
    elif [ -n "$survivor" ]; then
        WHY="$SET_NAME-$survivor still has data, which may be newer, and a restore would discard it. $confirm. To keep that data, run 'pulumi config rm recoverSnapshot && pulumi config set recoverFrom $survivor'. The plan: $(approval_summary)"
    elif [ -z "$(facts_get serving)" ] && [ -n "$newer" ]; then
        WHY="this would pass over newer data in this stack's store, so the request may be left over from an earlier restore. $confirm. For the newer data, run 'pulumi config set recoverSnapshot backup:${newer%% *}'. The plan: $(approval_summary)"
    else
        return 0
    fi
    [ "$CONFIRMATION" = "$(facts_get confirmation)" ]
}

# approval_summary: prints the plan for the user of the config keys.
approval_summary() {
    printf 'restore %s, with %s keys in %s MB' "$(facts_get backup)" "$(facts_get keys)" $(($(facts_get bytes) / 1000000 + 1))
    if [ -n "$(facts_get serving)" ]; then
        printf ', in place of %s keys in %s MB' "$(facts_get current-keys)" $(($(facts_get current-bytes) / 1000000 + 1))
    fi
    printf '. Users beside root and clients, from the %s: %s. Left out: %s' "$(facts_get users-from)" "$(facts_get users-coming)" "$(facts_get users-left-out)"
}

# approval_await_command NEED SECONDS CHECK...: tells the command what the Job needs, and waits until CHECK succeeds. Fails with WHY after
# SECONDS, or once the command has ended.
approval_await_command() {
    local need="$1" limit="$2" since
    shift 2
    since=$(clock_now)
    facts_set needs "$need"
    until "$@"; do
        WHY="the command gave no $need within $((limit / 60)) min. Run it again"
        if clock_elapsed "$since" "$limit"; then return 1; fi
        WHY='the command has ended. Run it again'
        if clock_elapsed "$since" "$ABSENCE_SECONDS" && ! approval_is_attended "$ABSENCE_SECONDS"; then return 1; fi
        sleep 0.5
    done
    facts_set needs nothing
}

# approval_is_attended SECONDS: whether the command has asked for the status within that time.
approval_is_attended() {
    clock_is_recent "$(file_read "$WORK_DIR/attended")" "$1"
}
