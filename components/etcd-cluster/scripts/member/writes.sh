#!/bin/sh
# Stops or resumes client writes for a rollback (backup/lib/rollback.sh). Usage: writes.sh stop|resume|are-stopped
#
# It raises alarm NOSPACE in the name of a member that does not exist. etcdctl cannot raise an alarm, and only this pod can reach
# the JSON gateway without a certificate.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"
. "$SCRIPTS_DIR/lib/text.sh"
. "$SCRIPTS_DIR/lib/password.sh"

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

# set_alarm ACTION: sends the request with nc, because wget would need the token as an argument. etcd cancels a request whose
# connection is half closed, so the input stays open for a while. With auth disabled there is no token.
set_alarm() {
    local token body="{\"action\":\"$1\",\"memberID\":1,\"alarm\":\"NOSPACE\"}"
    token=$(password_login_json name | timeout "$ALARM_REQUEST_SECONDS" wget -q -O - --post-file=/proc/self/fd/0 "$LOCAL_CLIENT_URL/v3/auth/authenticate" |
        sed -n 's/.*"token": *"\([^"]*\)".*/\1/p')
    {
        printf 'POST /v3/maintenance/alarm HTTP/1.0\r\nContent-Length: %s\r\n' "${#body}"
        if [ -n "$token" ]; then printf 'Authorization: %s\r\n' "$token"; fi
        printf '\r\n%s' "$body"
        sleep 3
    } | timeout "$ALARM_REQUEST_SECONDS" nc "$LOCAL_ADDRESS" "$LOCAL_CLIENT_PORT" >&2
}

main "$@"
