#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# What a restore asks of the real cluster: its size and its users before, and whether the logins work afterwards.
#
# Sets: CTL_ERROR

LIVE_SECONDS=${LIVE_SECONDS:-180}         # a member may be starting, or electing a leader after another has joined
LIVE_QUERY_SECONDS=30                     # counting millions of keys takes seconds
LIVE_SNAPSHOT_SECONDS=1200                # as long as the download of a backup may take

# live_retry COMMAND...: repeats a request until it succeeds, unless etcd rejects the password or place.sh has ended. Fails with CTL_ERROR.
live_retry() {
    local since
    since=$(clock_now)
    until "$@"; do
        if query_is_wrong_password || [ -n "$(facts_get ended)" ] || clock_elapsed "$since" "$LIVE_SECONDS"; then return 1; fi
        sleep 1
    done
}

# live_query URL ARGS...: runs etcdctl as root, and writes its JSON to the scratch file `live`. Fails with CTL_ERROR.
live_query() {
    query_etcd "$LIVE_QUERY_SECONDS" "$@" -w json >"$SCRATCH_DIR/live"
}

# live_record_size URL: sets the facts current-keys, current-revision and current-bytes. Fails with CTL_ERROR.
live_record_size() {
    local count
    live_query "$1" get '' --from-key --limit=1 --keys-only || return 1
    count=$(json_number "$SCRATCH_DIR/live" count)
    facts_set current-keys "${count:-0}"
    facts_set current-revision "$(json_number "$SCRATCH_DIR/live" revision)"
    live_query "$1" endpoint status || return 1
    facts_set current-bytes "$(json_number "$SCRATCH_DIR/live" dbSize)"
}

# live_read_names URL FILE: writes the names of the users and roles as records of users.sh. It first sets the fact auth-revision, so
# that any later change shows as a higher one. Fails with CTL_ERROR.
live_read_names() {
    # etcd 3.4 reports no auth revision.
    if [ "$(facts_get minor)" != 3.4 ]; then
        live_query "$1" auth status || return 1
        facts_set auth-revision "$(json_number "$SCRATCH_DIR/live" authRevision)"
    fi
    live_query "$1" role list && users_parse_names role <"$SCRATCH_DIR/live" >"$2" &&
        live_query "$1" user list && users_parse_names user <"$SCRATCH_DIR/live" >>"$2"
}

# live_read_users URL FILE: writes the complete records, from a snapshot. Fails with CTL_ERROR.
live_read_users() {
    query_etcd "$LIVE_SNAPSHOT_SECONDS" "$1" snapshot save "$SNAPSHOT" >/dev/null || return 1
    CTL_ERROR='the users in its snapshot cannot be read'
    users_read_database "$SNAPSHOT" >"$2" && rm "$SNAPSHOT"
}

# live_has_desired_auth URL: whether auth is as AUTH says. With client certificates no request is anonymous, because etcd takes the
# common name for the user. So a read decides only on etcd 3.4, which cannot be asked. Fails with CTL_ERROR.
live_has_desired_auth() {
    local actual=off
    if [ "$(facts_get minor)" != 3.4 ]; then
        live_query "$1" auth status || return 1
        if grep -q '"enabled":true' "$SCRATCH_DIR/live"; then actual=on; fi
    elif ! etcd_ctl_anonymous "$1" user list; then
        CTL_ERROR=$(etcd_ctl_error)
        case $CTL_ERROR in
            *'user name is empty' | *'user name not found' | *'permission denied') actual=on ;;
            *) return 1 ;;
        esac
    fi
    CTL_ERROR="auth is $actual, and should be $AUTH"
    [ "$actual" = "$AUTH" ]
}

# live_logs_in URL USER PASSWORD: whether the user can log in. Every user may read its own roles. Fails with CTL_ERROR.
live_logs_in() {
    ETCDCTL_USER=$2 ETCDCTL_PASSWORD=$3 timeout "$LIVE_QUERY_SECONDS" etcdctl --endpoints="$1" --dial-timeout="${USER_DIAL_SECONDS}s" \
        user get -- "$2" </dev/null >/dev/null 2>"$SCRATCH_DIR/ctl-error.$$" && return 0
    CTL_ERROR="user $2 cannot log in: $(etcd_ctl_error)"
    return 1
}

# live_check_logins URL: whether auth is as AUTH says, and root and each client with a password log in. Fails with CTL_ERROR.
live_check_logins() {
    local kind name password
    live_retry live_has_desired_auth "$1" || return 1
    if [ "$AUTH" = off ]; then return 0; fi
    live_retry live_logs_in "$1" root "$(password_text)" || return 1
    if [ ! -e "$SECRETS_DIR/clients/list" ]; then return 0; fi
    while read -r kind name password; do
        if [ "$kind" = user ] && [ "$password" != - ]; then live_retry live_logs_in "$1" "$name" "$password" || return 1; fi
    done <"$SECRETS_DIR/clients/list"
}
