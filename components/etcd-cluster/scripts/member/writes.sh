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

# main ACTION: succeeds if the alarm is in the requested state.
main() {
    local list
    case $1 in
        stop) set_alarm ACTIVATE && is_raised ;;
        resume) set_alarm DEACTIVATE && list=$(alarms) && ! text_has_line "$ROLLBACK_ALARM" "$list" ;;
        are-stopped) is_raised ;;
        *) return 2 ;;
    esac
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

# set_alarm ACTION: logs in, and sends the request. With auth disabled there is no token.
set_alarm() {
    local token
    token=$(password_login_json name | timeout "$ALARM_REQUEST_SECONDS" wget -q -O - --post-file=/proc/self/fd/0 "$LOCAL_CLIENT_URL/v3/auth/authenticate" |
        sed -n 's/.*"token": *"\([^"]*\)".*/\1/p')
    if root_post "$LOCAL_CLIENT_PORT" maintenance/alarm "{\"action\":\"$1\",\"memberID\":1,\"alarm\":\"NOSPACE\"}" "$token" >/dev/null; then return 0; fi
    echo "$CTL_ERROR" >&2
    return 1
}

main "$@"
