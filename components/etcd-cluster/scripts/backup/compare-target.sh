#!/bin/sh
# Before a rollback, compares the member that will keep the safety copy with the other voters. It writes the file `comparison`, against
# which verify.sh later checks that copy; see lib/safety.sh.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"
. "$SCRIPTS_DIR/lib/text.sh"
. "$SCRIPTS_DIR/lib/file.sh"
. "$SCRIPTS_DIR/lib/clock.sh"
. "$SCRIPTS_DIR/lib/log.sh"
. "$SCRIPTS_DIR/lib/pod.sh"
. "$SCRIPTS_DIR/lib/kube.sh"
. "$SCRIPTS_DIR/lib/etcd.sh"
. "$SCRIPTS_DIR/lib/membership.sh"
. "$SCRIPTS_DIR/job/json.sh"
. "$SCRIPTS_DIR/job/event.sh"
. "$SCRIPTS_DIR/job/query.sh"
. "$SCRIPTS_DIR/backup/lib/facts.sh"
. "$SCRIPTS_DIR/backup/lib/results.sh"
. "$SCRIPTS_DIR/backup/lib/step.sh"
. "$SCRIPTS_DIR/backup/lib/compare.sh"

# main: retries, because the members may compact meanwhile.
main() {
    local try
    step_begin
    RESTORED_URL=$(facts_get target)
    for try in $(seq "$TRIES"); do
        if compare_target; then
            write_comparison
            return
        fi
        if [ "$try" != "$TRIES" ]; then sleep 3; fi
    done
    if [ "$CAUSE" = hash ]; then
        WHY="the data of $RESTORED_URL differs from that of the other members, so it cannot be the safety copy. Choose another member with --member or recoverFrom. See docs/troubleshooting.md, 'Alarm CORRUPT'"
    fi
    step_fail "$CAUSE" "$WHY"
}

# compare_target: one attempt, at the target's newest revision. Writes its status to the scratch file `endpoint`; fails with CAUSE and WHY.
compare_target() {
    if ! etcd_read_members "$RESTORED_URL" || ! query_etcd 10 "$RESTORED_URL" endpoint status -w json >"$SCRATCH_DIR/endpoint" ||
        ! compare_read_hash "$RESTORED_URL" 0; then
        CAUSE=no-quorum WHY="$RESTORED_URL does not answer: $CTL_ERROR"
        return 1
    fi
    REVISION=$NEWEST
    compare_with_voters
}

# write_comparison: writes the facts of the later steps, as words of the form KEY=VALUE.
write_comparison() {
    facts_set cluster "$CLUSTER"
    printf 'cluster=%s version=%s compared=%s compacted=%s hash=%s answered=%s agreed=%s\n' "$CLUSTER" "$(json_text "$SCRATCH_DIR/endpoint" version)" \
        "$REVISION" "$COMPACTED" "$HASH" "$ANSWERED" "$AGREED" >"$WORK_DIR/comparison"
}

main "$@"
