#!/bin/sh
# Starts a temporary etcd from the backup that fetch.sh downloads, which shows that the members' etcd version can run it. If the
# backup's root user or an alarm would keep the cluster from serving, it corrects that and saves a new snapshot for place.sh.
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
. "$SCRIPTS_DIR/lib/snapshot.sh"
. "$SCRIPTS_DIR/lib/root.sh"
. "$SCRIPTS_DIR/job/json.sh"
. "$SCRIPTS_DIR/job/query.sh"
. "$SCRIPTS_DIR/job/event.sh"
. "$SCRIPTS_DIR/backup/lib/facts.sh"
. "$SCRIPTS_DIR/backup/lib/results.sh"
. "$SCRIPTS_DIR/backup/lib/step.sh"
. "$SCRIPTS_DIR/backup/lib/scratch.sh"

env_use_state_dir "$STATE_DIR/prepare"    # the containers have separate PID namespaces, so $$ is not unique
SAVE_SECONDS=${SAVE_SECONDS:-900}         # timeout for the new snapshot

# main: waits for fetch.sh, then tests and corrects the snapshot.
main() {
    local changed=no
    trap 'step_report_exit prepared' EXIT
    step_begin
    facts_set begun-prepare yes
    await_fact downloaded
    facts_set doing 'testing the backup in a temporary etcd'
    start_etcd
    if ! scratch_await_login; then
        if [ -n "$SCRATCH_ERROR" ]; then step_fail restore "$SCRATCH_ERROR. Choose another backup"; fi
        reset_password
        changed=yes
    fi
    if [ "$AUTH" = on ] && delete_unused_root; then changed=yes; fi
    if disarm_alarms; then changed=yes; fi
    if [ "$changed" = yes ]; then save_snapshot; fi
    kill -9 "$RESTORED_PID"
    rm -rf "$WORK_DIR/proof"
    facts_set prepared yes
}

# await_fact FACT: waits until fetch.sh has recorded it, or exits if place.sh ends first.
await_fact() {
    until [ -n "$(facts_get "$1")" ]; do
        if [ -n "$(facts_get ended)" ]; then exit 0; fi
        sleep 0.3
    done
}

# start_etcd: starts the temporary etcd, without a quota, and makes it accept the token of root_token. fetch.sh hashes the file
# meanwhile. Nothing continues or is reported before that has passed, because a wrong hash explains every other failure.
start_etcd() {
    local started=yes
    scratch_start --quota-backend-bytes=-1 "$(root_token_flag)" || started=no
    await_fact fetched
    if [ "$started" = no ]; then step_fail restore "$SCRATCH_ERROR. Choose another backup"; fi
}

# reset_password: gives root this stack's password.
reset_password() {
    log "the backup has another root password; replacing it with this stack's"
    root_set_password "$CLIENT_PORT" || step_fail login "cannot replace the root password in the backup: $CTL_ERROR. The password must have at most 72 bytes"
    if ! scratch_await_login; then step_fail login "the backup still rejects this stack's root password: ${SCRATCH_ERROR:-$CTL_ERROR}"; fi
}

# delete_unused_root: succeeds if the backup has auth off and a root user, which would block the members. They create root again
# when they enable auth, and still check for other unknown users. With auth on, etcd refuses this anonymous request.
delete_unused_root() {
    if step_run_bounded 15 etcdctl --endpoints="$RESTORED_URL" --dial-timeout=5s --command-timeout=10s user delete root >/dev/null 2>"$SCRATCH_DIR/ctl-error.$$"; then
        log "the backup has auth off and a root user; the members will create root again with this stack's password"
        return 0
    fi
    case $(etcd_ctl_error) in
        *'user name is empty' | *'user name not found') return 1 ;;
    esac
    step_fail login "cannot check the root user in the backup: $(etcd_ctl_error)"
}

# disarm_alarms: succeeds if there was an alarm, as in the safety backup of a rollback. The restored cluster would refuse writes.
disarm_alarms() {
    query_etcd 10 "$RESTORED_URL" alarm disarm >"$SCRATCH_DIR/answer.$$" || step_fail restore "cannot disarm the alarms in the backup: $CTL_ERROR"
    grep -q alarm "$SCRATCH_DIR/answer.$$"
}

# save_snapshot: replaces SNAPSHOT with the temporary etcd's data, to which the manifest's hash does not apply.
save_snapshot() {
    rm "$SNAPSHOT"
    facts_set sha256 ''
    query_etcd "$SAVE_SECONDS" "$RESTORED_URL" snapshot save "$SNAPSHOT" >/dev/null || step_fail restore "cannot save the corrected backup: $CTL_ERROR"
}

main "$@"
