#!/bin/sh
# Turns the source's snapshot into the member's data directory, so that its volume never holds a snapshot file too. A temporary etcd
# runs on that directory, which tests it, disarms its alarms and settles its logins before it ever serves. After the restore, this
# script checks the logins in the cluster.
#
# It never logs in to the temporary etcd: the member may apply the WAL again, and with simple tokens it would derive a token from the
# login that anyone can guess.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"
. "$SCRIPTS_DIR/lib/text.sh"
. "$SCRIPTS_DIR/lib/file.sh"
. "$SCRIPTS_DIR/lib/clock.sh"
. "$SCRIPTS_DIR/lib/log.sh"
. "$SCRIPTS_DIR/lib/pod.sh"
. "$SCRIPTS_DIR/lib/etcd.sh"
. "$SCRIPTS_DIR/lib/snapshot.sh"
. "$SCRIPTS_DIR/lib/password.sh"
. "$SCRIPTS_DIR/lib/root.sh"
. "$SCRIPTS_DIR/job/json.sh"
. "$SCRIPTS_DIR/job/query.sh"
. "$SCRIPTS_DIR/backup/lib/facts.sh"
. "$SCRIPTS_DIR/backup/lib/step.sh"
. "$SCRIPTS_DIR/backup/lib/scratch.sh"
. "$SCRIPTS_DIR/backup/lib/fit.sh"
. "$SCRIPTS_DIR/backup/lib/bolt.sh"
. "$SCRIPTS_DIR/backup/lib/users.sh"
. "$SCRIPTS_DIR/backup/lib/gateway.sh"
. "$SCRIPTS_DIR/backup/lib/live.sh"

: "${QUOTA_BYTES:?}" "${DESIRED_VERSION:?}"
SOURCE_USERS=${SOURCE_USERS:-}            # yes: a serving cluster takes the source's users instead of keeping its own
TESTED_VERSIONS=${TESTED_VERSIONS:-}      # one version for each minor, for advice
env_use_state_dir "$STATE_DIR/prepare"    # the containers have separate PID namespaces, so $$ is not unique

PREPARED_DATABASE=$WORK_DIR/proof/member/snap/db
QUOTA_TOLERANCE_PERCENT=5                 # etcd checks its quota before a write, so a full database is a little larger

# Records of lib/users.sh.
CLIENT_RECORDS=$SCRATCH_DIR/clients.records
SOURCE_RECORDS=$SCRATCH_DIR/source.records
CLUSTER_RECORDS=$SCRATCH_DIR/cluster.records
DESIRED_RECORDS=$SCRATCH_DIR/desired.records

# main: prepares the data and checks the result. If an earlier pod of the Job has delivered the data, only the check is left.
main() {
    trap 'step_report_exit checked' EXIT
    step_begin
    facts_set minor "$(snapshot_minor_version)"
    facts_set begun-prepare yes
    await_fact downloaded restored
    if [ -z "$(facts_get restored)" ]; then prepare; fi
    await_fact restored
    facts_set doing 'checking the logins'
    live_check_logins "$(facts_get restored)" || step_fail login "$CTL_ERROR"
    facts_set checked yes
    # The other containers still work on a safety backup, and only this one notices if place.sh is killed.
    await_fact ended
}

# await_fact FACT [FACT]: waits until another container has recorded one of them, or exits if place.sh ends first.
await_fact() {
    until [ -n "$(facts_get "$1")${2:+$(facts_get "$2")}" ]; do
        if [ -n "$(facts_get ended)" ]; then exit 0; fi
        if facts_heartbeat_has_stopped; then
            # A place.sh that was only slow finds the failure, and the archiver's program ends with the second fact.
            facts_set failed 'client: the container place has stopped answering'
            facts_set ended yes
            exit 0
        fi
        sleep 0.3
    done
}

# prepare: leaves the finished data directory in the work directory.
prepare() {
    facts_set doing 'restoring the snapshot'
    check_source_version
    restore_source
    choose_users
    facts_set doing 'testing the data in a temporary etcd'
    start_etcd
    replace_root
    fit_into_quota
    gateway_count_keys || step_fail restore "cannot count the source's keys: $CTL_ERROR"
    facts_set keys "$(gateway_number count)"
    settle_logins
    if [ "$AUTH" = off ]; then turn_auth_off; fi
    trim_wal
    facts_set prepared yes
}

# refuse_source CAUSE TEXT: fails once the download's hash has matched, because a wrong hash would explain the problem.
refuse_source() {
    await_fact fetched
    step_fail "$@"
}

# check_source_version: refuses a source of a newer minor version, on which the members' etcd would crash.
check_source_version() {
    local minor fitting
    minor=$(bolt_minor_version "$SNAPSHOT")
    if ! text_is_older_minor "${DESIRED_VERSION%.*}" "$minor"; then return 0; fi
    fitting=$(printf '%s' "$TESTED_VERSIONS" | grep -o "${minor}[.][0-9]*") || fitting="a release of $minor"
    refuse_source version "the source comes from etcd $minor, and etcd $DESIRED_VERSION cannot open it. Set version to $fitting and run pulumi up, or choose another source"
}

# restore_source: creates the data directory of the requested member, while the download is still being hashed.
restore_source() {
    local request member revision problem
    request=$(facts_get request)
    member=${request%% *}
    revision=$(facts_get revision)
    # Nothing has verified a source without a revision. Doing so takes two passes over the file.
    if [ -z "$revision" ]; then
        problem=$(snapshot_check "$SNAPSHOT")
        if [ -n "$problem" ]; then refuse_source restore "the snapshot${problem#"$SNAPSHOT"}. Choose another source"; fi
        revision=$(snapshot_revision)
    fi
    if ! snapshot_restore_member "$SNAPSHOT" "$WORK_DIR/proof" "$SET_NAME-$member" "$(pod_peer_url "$member")" "$request" \
        "$(snapshot_revision_bump "$revision" "$(facts_get high-revisions)")" --skip-hash-check; then
        refuse_source restore "cannot restore the snapshot: $(snapshot_error_line "$SCRATCH_DIR/snapshot-error"). Choose another source"
    fi
    await_fact fetched
    rm "$SNAPSHOT"
}

# choose_users: writes DESIRED_RECORDS, and records for the plan who comes and who is left out.
choose_users() {
    local from=source records="$SOURCE_RECORDS"
    users_read_clients >"$CLIENT_RECORDS"
    users_read_database "$PREPARED_DATABASE" >"$SOURCE_RECORDS" || step_fail restore "cannot read the source's users. Choose another source"
    : >"$CLUSTER_RECORDS"
    if [ -n "$(facts_get serving)" ]; then
        read_cluster_names "$(facts_get serving)"
        if keeps_own_users; then
            from=cluster records=$CLUSTER_RECORDS
            read_cluster_passwords "$(facts_get serving)"
        fi
    fi
    users_added_by_hand "$records" "$CLIENT_RECORDS" "$from" | cat "$CLIENT_RECORDS" - >"$DESIRED_RECORDS"
    facts_set users-from "$from"
    facts_set users-coming "$(users_names_beyond "$CLIENT_RECORDS" "$DESIRED_RECORDS")"
    facts_set users-left-out "$(users_names_beyond "$DESIRED_RECORDS" "$SOURCE_RECORDS" "$CLUSTER_RECORDS")"
}

# read_cluster_names URL: records the size of the serving cluster, and writes the names of its users and roles to CLUSTER_RECORDS.
read_cluster_names() {
    facts_set doing 'reading the users of the cluster'
    if live_retry live_record_size "$1" && live_retry live_read_names "$1" "$CLUSTER_RECORDS"; then return 0; fi
    step_fail login "cannot read the users of the cluster at $1: $CTL_ERROR. Run etcd-cluster doctor"
}

# keeps_own_users: whether the serving cluster keeps its users. Without keys and without users of its own, it counts as new.
keeps_own_users() {
    if [ "$SOURCE_USERS" = yes ]; then return 1; fi
    [ "$(facts_get current-keys)" != 0 ] || users_added_by_hand "$CLUSTER_RECORDS" "$CLIENT_RECORDS" cluster | grep -q '^user '
}

# read_cluster_passwords URL: completes CLUSTER_RECORDS, unless the cluster has only root and clients, which need no snapshot.
read_cluster_passwords() {
    if [ -z "$(users_added_by_hand "$CLUSTER_RECORDS" "$CLIENT_RECORDS" cluster)" ]; then return 0; fi
    facts_set doing "taking a snapshot of the cluster, for its users' passwords"
    if live_retry live_read_users "$1" "$CLUSTER_RECORDS"; then return 0; fi
    step_fail login "cannot keep the users of the cluster at $1: $CTL_ERROR. Try again, or take the source's users with etcd-cluster restore --users"
}

# start_etcd: starts the temporary etcd without a quota, accepting the token of root_token. etcd needs a token of its own to revoke an
# expired lease. Those are issued already expired, so while auth is on, no lease ends here and takes its keys along.
start_etcd() {
    local member
    member=$(facts_get request | cut -d ' ' -f 1)
    scratch_launch --name="$SET_NAME-$member" --advertise-client-urls="$(pod_client_url "$member")" --quota-backend-bytes=-1 \
        --log-level=error "$(root_token_flag),ttl=-1h"
    scratch_await root_disarm_alarms "$CLIENT_PORT" || step_fail restore "$SCRATCH_ERROR. Choose another source"
}

# replace_root: creates root with this stack's password, and turns auth on. The source's root may be one that can have no password.
replace_root() {
    local problem
    problem=$(password_problem)
    if [ -n "$problem" ]; then step_fail login "$problem"; fi
    {
        echo 'auth/disable {}'
        if grep -q '^user "root" ' "$SOURCE_RECORDS"; then echo 'auth/user/delete {"name":"root"}'; fi
        if ! grep -qx 'role "root"' "$SOURCE_RECORDS"; then echo 'auth/role/add {"name":"root"}'; fi
        printf 'auth/user/add %s\n' "$(password_login_json name)"
        echo 'auth/user/grant {"user":"root","role":"root"}'
        echo 'auth/enable {}'
    } >"$SCRATCH_DIR/requests"
    gateway_send "$SCRATCH_DIR/requests" || step_fail login "cannot give root this stack's password: $CTL_ERROR"
}

# fit_into_quota: sets the fact `bytes`. A database over the quota first loses its history and its free pages.
fit_into_quota() {
    measure_database
    if [ "$(facts_get bytes)" -le "$QUOTA_BYTES" ]; then return 0; fi
    facts_set doing 'compacting and defragmenting the data, which is larger than the quota'
    # etcdutl has scheduled this compaction already. etcd waits for that one, and then reports the revision as compacted.
    if ! gateway_call kv/compaction "{\"revision\":\"$(gateway_number revision)\",\"physical\":true}" && ! text_contains 'has been compacted' "$CTL_ERROR"; then
        step_fail restore "cannot compact the source: $CTL_ERROR"
    fi
    gateway_call maintenance/defragment '{}' || step_fail restore "cannot defragment the source: $CTL_ERROR"
    measure_database
    if [ "$(facts_get bytes)" -le $((QUOTA_BYTES + QUOTA_BYTES * QUOTA_TOLERANCE_PERCENT / 100)) ]; then return 0; fi
    step_fail size "the source has $(($(facts_get bytes) / MEBIBYTE))Mi without its history, and the quota is $((QUOTA_BYTES / MEBIBYTE))Mi. $(fit_advice "$(facts_get bytes)")"
}

# measure_database: sets the fact `bytes`.
measure_database() {
    gateway_call maintenance/status '{}' || step_fail restore "cannot read the size of the source: $CTL_ERROR"
    facts_set bytes "$(gateway_number dbSize)"
}

# settle_logins: applies DESIRED_RECORDS, stops etcd, and checks what it has stored. A refused user is named first.
settle_logins() {
    local error=''
    facts_set doing 'setting the users and roles'
    users_requests "$SOURCE_RECORDS" "$DESIRED_RECORDS" >"$SCRATCH_DIR/requests"
    gateway_send "$SCRATCH_DIR/requests" || error=$CTL_ERROR
    stop_etcd
    if [ "$error" != 'no answer from etcd' ]; then check_stored_users; fi
    if [ -n "$error" ]; then step_fail login "cannot set the users and roles: $error"; fi
}

# check_stored_users: refuses users and roles that etcd has stored differently, which it may do without an error.
check_stored_users() {
    local differing
    users_read_database "$PREPARED_DATABASE" >"$SCRATCH_DIR/stored.records" || step_fail restore 'cannot read the users of the prepared data'
    differing=$(users_differing "$SCRATCH_DIR/stored.records" "$DESIRED_RECORDS" | cut -c 1-500)
    if [ -z "$differing" ]; then return 0; fi
    if [ "$(facts_get users-from)" = source ]; then step_fail login "etcd did not accept the changes to $differing. Choose another source"; fi
    step_fail login "cannot keep $differing as in the cluster: etcd accepts a password hash only from 3.5 on, and only names in UTF-8. Delete them with etcd-cluster etcdctl and add them again after the restore, or take the source's users with etcd-cluster restore --users"
}

# turn_auth_off: starts etcd again for this, so that no lease has expired by the time that etcd can revoke it.
turn_auth_off() {
    echo 'auth/disable {}' >"$SCRATCH_DIR/requests"
    # When auth is turned on later, the members would take a root that they have not created for an intruder's.
    if ! grep -Eq '^user "root"( |$)' "$CLUSTER_RECORDS"; then echo 'auth/user/delete {"name":"root"}' >>"$SCRATCH_DIR/requests"; fi
    start_etcd
    gateway_send "$SCRATCH_DIR/requests" || step_fail login "cannot turn auth off: $CTL_ERROR"
    stop_etcd
    file_write "$WORK_DIR/proof/unprotected" yes
}

# stop_etcd: stops the temporary etcd. If etcd has to be killed after ten seconds, its WAL still has the changes.
stop_etcd() {
    if ! kill "$RESTORED_PID" 2>/dev/null; then return 0; fi
    { sleep 10 && kill -9 "$RESTORED_PID"; } >/dev/null 2>&1 &
    wait "$RESTORED_PID" || true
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
