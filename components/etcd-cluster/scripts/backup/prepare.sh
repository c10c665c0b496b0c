#!/bin/sh
# Turns the backup that fetch.sh downloads into the member's data directory, so that its volume never holds a snapshot file too. A
# temporary etcd runs on that directory, which tests it, gives root this stack's password and disarms the backup's alarms.
#
# This script never logs in: the member may apply the WAL again, and with simple tokens it would derive a token from the login that
# anyone can guess. The member verifies the password instead; see member/inherit.sh.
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
. "$SCRIPTS_DIR/lib/password.sh"
. "$SCRIPTS_DIR/lib/root.sh"
. "$SCRIPTS_DIR/job/json.sh"
. "$SCRIPTS_DIR/job/query.sh"
. "$SCRIPTS_DIR/job/event.sh"
. "$SCRIPTS_DIR/backup/lib/facts.sh"
. "$SCRIPTS_DIR/backup/lib/results.sh"
. "$SCRIPTS_DIR/backup/lib/step.sh"
. "$SCRIPTS_DIR/backup/lib/scratch.sh"

env_use_state_dir "$STATE_DIR/prepare"    # the containers have separate PID namespaces, so $$ is not unique

# main: waits for fetch.sh, then restores, tests and corrects the data.
main() {
    trap 'step_report_exit prepared' EXIT
    step_begin
    facts_set minor "$(snapshot_minor_version)"
    facts_set begun-prepare yes
    await_fact downloaded
    facts_set doing 'testing the backup in a temporary etcd'
    start_etcd
    scratch_await root_disarm_alarms "$CLIENT_PORT" || step_fail restore "$SCRATCH_ERROR. Choose another backup"
    if ! stays_without_auth && ! root_reset "$CLIENT_PORT"; then
        step_fail login "cannot replace the root password in the backup: $CTL_ERROR"
    fi
    # The member then turns auth on before it serves; see member/protect.sh.
    if [ "$(etcd_anonymous_read "$RESTORED_URL")" != refused ]; then file_write "$WORK_DIR/proof/unprotected" yes; fi
    stop_etcd
    trim_wal
    facts_set prepared yes
}

# await_fact FACT: waits until fetch.sh has recorded FACT, or exits if place.sh ends first.
await_fact() {
    until [ -n "$(facts_get "$1")" ]; do
        if [ -n "$(facts_get ended)" ]; then exit 0; fi
        sleep 0.3
    done
}

# start_etcd: restores the snapshot and starts the temporary etcd, without a quota and accepting the token of root_token. fetch.sh
# hashes the file meanwhile. A failure is reported only after the hash has matched, because a wrong hash would explain it.
start_etcd() {
    local request member restored=yes
    request=$(facts_get request)
    member=${request%% *}
    restore_for "$member" "$request" || restored=no
    await_fact fetched
    if [ "$restored" = no ]; then
        step_fail restore "cannot restore the downloaded snapshot: $(snapshot_error_line "$SCRATCH_DIR/snapshot-error"). Choose another backup"
    fi
    rm "$SNAPSHOT"
    scratch_launch --name="$SET_NAME-$member" --advertise-client-urls="$(pod_client_url "$member")" --quota-backend-bytes=-1 "$(root_token_flag)"
}

# restore_for ORDINAL REQUEST: creates the data directory of that member.
restore_for() {
    local revision
    log 'restoring the downloaded snapshot'
    # Reading the revision from the file takes a pass over all of it.
    revision=$(facts_get revision)
    if [ -z "$revision" ]; then
        snapshot_read_status "$SNAPSHOT" || return 1
        revision=$(snapshot_revision)
    fi
    snapshot_restore_member "$SNAPSHOT" "$WORK_DIR/proof" "$SET_NAME-$1" "$(pod_peer_url "$1")" "$2" \
        "$(snapshot_revision_bump "$revision" "$(facts_get high-revisions)")" --skip-hash-check
}

# stays_without_auth: whether both this stack and the backup have auth off. The backup's users then stay unchanged.
stays_without_auth() {
    [ "$AUTH" = off ] && step_run_bounded 15 etcdctl --endpoints="$RESTORED_URL" --dial-timeout=5s --command-timeout=10s user list >/dev/null 2>&1
}

# stop_etcd: stops the temporary etcd. If etcd has to be killed, its WAL still has the new password and the disarmed alarms.
stop_etcd() {
    # shellcheck disable=SC2034 # read by lib/step.sh
    CHILD=$RESTORED_PID
    step_stop_child
}

# trim_wal: drops the 64 MB that etcd preallocates for each WAL file. A member with a full volume has no space for them.
trim_wal() {
    local file
    rm -f "$WORK_DIR"/proof/member/wal/*.tmp
    for file in "$WORK_DIR"/proof/member/wal/*.wal; do
        if [ "$(dd if="$file" bs=1M skip=1 count=1 2>/dev/null | tr -d '\0' | wc -c)" = 0 ]; then truncate -s 1M "$file"; fi
    done
}

main "$@"
