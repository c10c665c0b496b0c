#!/bin/sh
# Stops or resumes client writes for a rollback (backup/lib/rollback.sh). Usage: writes.sh stop|resume|are-stopped
#
# It raises alarm NOSPACE in the name of a member that does not exist. etcdctl cannot raise an alarm, and only this pod can reach
# the JSON gateway without a certificate.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"
. "$SCRIPTS_DIR/lib/text.sh"
. "$SCRIPTS_DIR/lib/file.sh"
. "$SCRIPTS_DIR/lib/clock.sh"
. "$SCRIPTS_DIR/lib/pod.sh"
. "$SCRIPTS_DIR/lib/etcd.sh"
. "$SCRIPTS_DIR/lib/password.sh"
. "$SCRIPTS_DIR/lib/root.sh"

# main ACTION: succeeds if the alarm is in the requested state. `stop` prints the last revision.
main() {
    local list
    case $1 in
        stop) stop_writes ;;
        resume) log_in && set_alarm DEACTIVATE && list=$(alarms) && ! text_has_line "$ROLLBACK_ALARM" "$list" ;;
        are-stopped) is_raised ;;
        *) return 2 ;;
    esac
}

# stop_writes: the database becomes the safety copy without its WAL, so it must have every write. etcd commits it before it computes a
# hash, which is slow unless the file is in the page cache.
stop_writes() {
    local answer
    cat "$DATABASE" >/dev/null
    log_in && set_alarm ACTIVATE && is_raised || return 1
    answer=$(post maintenance/hash '{}' "$COMMIT_SECONDS") || return 1
    printf '%s\n' "$answer" | sed -n 's/.*"revision": *"\([0-9]*\)".*/\1/p'
}

# alarms: prints etcd's alarms, without the space that etcdctl appends.
alarms() {
    local list
    list=$(sh "$SCRIPTS_DIR/etcdctl.sh" alarm list) && printf '%s\n' "$list" | sed 's/ *$//'
}

# is_raised: whether ROLLBACK_ALARM is active.
is_raised() {
    text_has_line "$ROLLBACK_ALARM" "$(alarms)"
}

# log_in: sets TOKEN. With auth disabled there is none.
log_in() {
    TOKEN=$(password_login_json name | timeout "$ALARM_REQUEST_SECONDS" wget -q -O - --post-file=/proc/self/fd/0 "$LOCAL_CLIENT_URL/v3/auth/authenticate" |
        sed -n 's/.*"token": *"\([^"]*\)".*/\1/p')
}

# set_alarm ACTION: raises or disarms the alarm.
set_alarm() {
    post maintenance/alarm "{\"action\":\"$1\",\"memberID\":1,\"alarm\":\"NOSPACE\"}" >/dev/null
}

# post METHOD JSON [SECONDS]: prints the response, or else the error.
post() {
    if root_post "$LOCAL_CLIENT_PORT" "$1" "$2" "$TOKEN" "${3:-}"; then return 0; fi
    echo "$CTL_ERROR" >&2
    return 1
}

main "$@"
