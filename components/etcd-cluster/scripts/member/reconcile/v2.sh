#!/bin/sh
# The v2 API, which etcd 3.4 and 3.5 serve if ETCD_ENABLE_V2 is set. It has its own store, users and auth.
#
# v2 auth is enabled with the same root password and verified before the pod is Ready. etcd 3.6 does not start on v2 data, so a
# member that has served v2 checks its data before an upgrade and reports to the rollout Job through the cluster-state ConfigMap:
#
#   v2-N            meaning
#   empty           the member has never served v2
#   served          it accepts v2 writes, which would make etcd 3.6 exit
#   unchecked       it has served v2, and checks its data once a newer etcd is desired
#   unreadable      the check failed
#   none            the check found no v2 data
#   anything else   what the check found
#
# Sets: ANSWER CODE

# v2_request METHOD PATH [PASSWORD_FILE [JSON]]: calls the local etcd, as root if a password is given, and sets ANSWER and CODE
# (the HTTP status). Uses nc because busybox wget has no PUT and would expose the credentials in its arguments.
v2_request() {
    local login=''
    if [ -n "${3:-}" ]; then
        login=$(printf 'root:%s' "$(cat "$3")" | base64 | tr -d '\n')
        login="Authorization: Basic $login
"
    fi
    ANSWER=$(
        printf '%s %s HTTP/1.1\nHost: etcd\nConnection: close\nContent-Type: application/json\n%sContent-Length: %s\n\n%s' \
            "$1" "$2" "$login" "$(printf %s "${4:-}" | wc -c)" "${4:-}" |
            timeout "$GATEWAY_SECONDS" nc "$LOCAL_ADDRESS" "$LOCAL_CLIENT_PORT" 2>/dev/null
    ) || ANSWER=''
    CODE=${ANSWER#* }
    CODE=${CODE%% *}
}

# v2_requires_login: whether anonymous requests for keys and members are refused. The members request is invalid on purpose.
v2_requires_login() {
    v2_request GET /v2/keys/
    if [ "$CODE" != 401 ]; then return 1; fi
    v2_request POST /v2/members
    [ "$CODE" = 401 ]
}

# v2_accepts_password PASSWORD_FILE: whether root can log in with that password.
v2_accepts_password() {
    if [ ! -e "$1" ]; then return 1; fi
    v2_request GET /v2/auth/users "$1"
    [ "$CODE" = 200 ]
}

# v2_verify_auth: succeeds when v2 is off or requires the root password; otherwise tries to fix that. Safe to run concurrently.
v2_verify_auth() {
    local file
    if [ -z "${ETCD_ENABLE_V2:-}" ] || { v2_requires_login && v2_accepts_password "$PASSWORD_FILE"; }; then return 0; fi
    if ! round_is_my_turn; then return 1; fi
    for file in "$PASSWORD_FILE" "$SECRETS_DIR/root-password/previous"; do
        if v2_accepts_password "$file"; then
            v2_enable_auth "$file" && v2_requires_login && v2_accepts_password "$PASSWORD_FILE"
            return
        fi
    done
    log_reason unready-v2-password "NOT READY: the v2 API's root user does not accept the password in Secret $SET_NAME-root-password, or the one that rootPasswordSecret names. The data is safe. Log in with its current password and set the one from the Secret. See docs/migration.md, 'The v2 API'."
    return 1
}

# v2_enable_auth PASSWORD_FILE: enables v2 auth, logging in with that password if necessary. Creates an empty `guest` role,
# because etcd would otherwise create one that allows everything.
v2_enable_auth() {
    local foreign
    if ! v2_requires_login; then
        v2_request GET /v2/auth/users "$1"
        foreign=$(printf '%s' "$ANSWER" | grep -o '"user":"[^"]*"' | grep -vxF '"user":"root"' | head -n 1 | cut -d '"' -f 4)
        v2_request GET /v2/auth/enable
        if text_contains false "$ANSWER" && [ -n "$foreign" ]; then
            log_reason unready-v2-user "NOT READY: v2 API auth is off and there is a user '$foreign' that this program did not create. Nothing was changed. Delete the user, or enable v2 auth yourself. See docs/migration.md, 'The v2 API'."
            return 1
        fi
        v2_request DELETE /v2/auth/roles/guest "$1"
        v2_request PUT /v2/auth/roles/guest "$1" '{"role":"guest"}'
    fi
    v2_request PUT /v2/auth/users/root "$1" "$(password_login_json user)"
    v2_request PUT /v2/auth/enable "$PASSWORD_FILE"
    log 'v2 API auth is on, with the root password'
}

# v2_publish DESIRED_MINOR: publishes v2-N for a member older than 3.6. Members that never served v2 skip the check, because it
# loads the whole log into memory.
v2_publish() {
    local known
    known=$(cluster_state_get "v2-$ORDINAL")
    if [ -n "${ETCD_ENABLE_V2:-}" ] || adoption_in_progress; then
        known=served
    elif [ "$known" = served ]; then
        known=unchecked
    elif [ -n "$known" ] && [ "$known" != none ] && text_is_older_minor 3.5 "$1"; then
        round_poll_soon
        if clock_every 15 check-v2; then known=$(v2_content); fi
    fi
    cluster_state_set_if_changed "v2-$ORDINAL" "$known"
}

# v2_content: checks the member's data for v2 content, and prints the value for v2-N. The check has a time limit because the reconcile
# loop may have to veto a recovery, and a memory limit because it shares the container with etcd.
v2_content() {
    local text
    # shellcheck disable=SC3045 # busybox supports ulimit -d
    if text=$(ulimit -d 262144 && GOGC=20 timeout "$V2_CHECK_SECONDS" etcdutl check v2store --data-dir="$DATA_DIR" 2>&1); then
        echo none
        return
    fi
    case $text in
        *custom*) printf '%s' "$text" | grep -m 1 -o 'detected [a-zA-Z0-9 ]*' || echo 'detected custom content' ;;
        *) echo unreadable ;;
    esac
}
