#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# From which member a snapshot is taken, and how it is taken.
#
# Sets: CTL_ERROR SOURCE STALLED

PATIENCE=${PATIENCE:-60}                  # seconds for a quorum and a follower to be there
SAVE_SECONDS=${SAVE_SECONDS:-900}         # longest snapshot
STALL_SECONDS=${STALL_SECONDS:-60}        # longest pause in which nothing of it arrives

# source_await: sets SOURCE, the client URL of a follower that serves, and LIST and CLUSTER. The leader is taken only when there is no other
# voter. Fails the step when nobody serves: with auth on a snapshot needs a login, and that a quorum.
source_await() {
    local since
    since=$(clock_now)
    until source_choose; do
        if query_is_wrong_password; then
            # One that was just rotated opens etcd once members have it too, which takes the kubelet a minute or two.
            if [ -e "$SECRETS_DIR/root-password/previous" ] && ! clock_elapsed "$since" $((PATIENCE * 3)); then
                sleep 2
                continue
            fi
            step_fail login "user root does not accept the password in Secret $SET_NAME-root-password ($CTL_ERROR). Nothing was saved; backups of before are untouched. See docs/troubleshooting.md, 'Wrong root password'"
        fi
        if clock_elapsed "$since" "$PATIENCE"; then
            # shellcheck disable=SC2046 # one word an ordinal
            if [ -n "$(etcd_serving --ignore-corruption $(pod_ordinals "$MOST_REPLICAS"))" ]; then
                step_fail corrupt "members serve, and alarm CORRUPT is on: the data of one of them may be wrong. Nothing was saved; backups of before are untouched. See docs/troubleshooting.md, 'Alarm CORRUPT'"
            fi
            step_fail no-source "no snapshot can be taken: $CTL_ERROR. Without a quorum nobody can log in. Nothing was saved; backups of before are untouched. See docs/troubleshooting.md, 'No leader'"
        fi
        sleep 2
    done
}

# source_choose: one look; fails with CTL_ERROR.
source_choose() {
    local i ready followers='' voter=''
    CTL_ERROR='no member serves'
    # shellcheck disable=SC2046 # one word an ordinal
    ready=$(etcd_serving $(pod_ordinals "$MOST_REPLICAS"))
    for i in $ready; do
        if [ -z "$voter" ] && etcd_read_members "$(pod_client_url "$i")"; then voter=$i; fi
        if source_is_follower "$i"; then followers="$followers $i"; fi
    done
    if [ -z "$voter" ]; then return 1; fi
    if [ -z "$followers" ] && [ "$(query_voter_urls | wc -l)" -eq 1 ]; then followers=$voter; fi
    if [ -z "$followers" ]; then
        CTL_ERROR='no follower serves'
        return 1
    fi
    SOURCE=$(pod_client_url "${followers##* }")
    # What was acknowledged before this moment is in the snapshot: a read that is linearizable makes the member as new as that.
    query_etcd 10 "$SOURCE" get --limit=1 --keys-only / >/dev/null
}

# source_is_follower ORDINAL: whether that member is a voter with a leader that it is not itself.
source_is_follower() {
    etcd_read_metrics "$(pod_metrics_url "$1")" && [ "$HAS_LEADER $IS_LEADER $IS_LEARNER" = '1 0 0' ]
}

# source_check_free_space: fails the step when the node's disk has no room for two copies and what etcd writes beside the second one. The same answer tells
# the member's version, which is not that of this image while an upgrade waits for the backup.
source_check_free_space() {
    local size free
    query_etcd 10 "$SOURCE" endpoint status -w json >"$STATE_DIR/answer.$$" || step_fail save "$SOURCE does not tell its size: $CTL_ERROR. Nothing was saved; backups of before are untouched"
    size=$(text_json_number "$STATE_DIR/answer.$$" dbSize)
    facts_set version "$(grep -o '"version":"[^"]*"' "$STATE_DIR/answer.$$" | head -n 1 | cut -d '"' -f 4)"
    free=$(df -Pk "$WORK_DIR" | awk 'NR == 2 { print $4 }')
    if [ "$free" -lt $((${size:-0} / 512 + RESTORE_OVERHEAD_KB)) ]; then
        step_fail room "the node has $((free / 1024)) MB for the work of a backup, and a database of $((size / 1048576)) MB needs $((size / 524288 + RESTORE_OVERHEAD_KB / 1024)) MB. Nothing was saved; backups of before are untouched"
    fi
}

# source_save_snapshot: writes $SNAPSHOT, or nothing. etcdctl itself never gives up on a member that stops answering half way.
source_save_snapshot() {
    local child code=0
    rm -f "$SNAPSHOT" "$SNAPSHOT.part"
    STALLED=no
    ETCDCTL_USER=root ETCDCTL_PASSWORD=$(cat "$PASSWORD_FILE") \
        timeout -k 5 "$SAVE_SECONDS" etcdctl --endpoints="$SOURCE" --dial-timeout=5s \
        snapshot save "$SNAPSHOT" >/dev/null 2>"$STATE_DIR/ctl-error.$$" &
    child=$!
    source_watch_progress "$child"
    wait "$child" || code=$?
    if [ "$code" = 0 ] && [ -s "$SNAPSHOT" ]; then return 0; fi
    rm -f "$SNAPSHOT" "$SNAPSHOT.part"
    if [ "$STALLED" = yes ]; then
        CTL_ERROR="nothing came for $STALL_SECONDS s"
    else
        CTL_ERROR=$(etcd_ctl_error)
    fi
    return 1
}

# source_watch_progress PID: ends it when nothing arrives any more; returns when it has ended.
source_watch_progress() {
    local size='' seen='' since
    since=$(clock_now)
    while kill -0 "$1" 2>/dev/null; do
        size=$(stat -c %s "$SNAPSHOT.part" 2>/dev/null || true)
        if [ "$size" != "$seen" ]; then
            seen=$size
            since=$(clock_now)
        elif clock_elapsed "$since" "$STALL_SECONDS"; then
            STALLED=yes
            kill "$1" 2>/dev/null || true
            return
        fi
        sleep 1
    done
}
