#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# The API of version 2, which etcd 3.4 and 3.5 still serve where somebody wants it (ETCD_ENABLE_V2). It has a store, users and an auth of its
# own.
#
# Its auth is on before a pod is Ready, with the same password for user root, and is proven like that of version 3. Since 3.6 etcd does not
# start beside data of it, so members that have served it look at their own before they are upgraded, and the rollout reads what they found:
#
#   v2-N in the marker   means
#   nothing              that member has never served it
#   served               it takes writes, which etcd 3.6 would end of
#   unchecked            it did, and looks as soon as a newer etcd is wanted
#   unreadable           it has looked, and could not tell
#   none                 it has looked, and found none
#   anything else        what it has found
#
# Sets: ANSWER CODE

# v2_request METHOD PATH [PASSWORD_FILE [JSON]]: sets ANSWER and CODE, the HTTP status: what the local etcd answers, to user root where there is a
# password. By hand, since busybox's wget knows no PUT and would show the login in its arguments.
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
            timeout 5 nc "$LOCAL_ADDRESS" "$LOCAL_CLIENT_PORT" 2>/dev/null
    ) || ANSWER=''
    CODE=${ANSWER#* }
    CODE=${CODE%% *}
}

# v2_requires_login: whether who has no login is refused, for keys and for members. The request about these is none that etcd could carry out.
v2_requires_login() {
    v2_request GET /v2/keys/
    if [ "$CODE" != 401 ]; then return 1; fi
    v2_request POST /v2/members
    [ "$CODE" = 401 ]
}

# v2_accepts_password PASSWORD_FILE: whether user root gets in with it.
v2_accepts_password() {
    if [ ! -e "$1" ]; then return 1; fi
    v2_request GET /v2/auth/users "$1"
    [ "$CODE" = 200 ]
}

# v2_verify_auth: succeeds when all that is so; makes it so by one member for all. Any number of pods may do that at once.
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
    log_status "NOT READY: user root of the v2 API does not accept the password in Secret $SET_NAME-root-password, or the one that rootPasswordSecret names. The data is safe. Give it that password with the one that it has; see docs/migration.md, 'The v2 API'."
    return 1
}

# v2_enable_auth PASSWORD_FILE: with a login that opens, or while none is needed. etcd would let everybody do everything by the role `guest`, which it
# makes if there is none.
v2_enable_auth() {
    local foreign
    if ! v2_requires_login; then
        v2_request GET /v2/auth/users "$1"
        foreign=$(printf '%s' "$ANSWER" | grep -o '"user":"[^"]*"' | grep -vxF '"user":"root"' | head -n 1 | cut -d '"' -f 4)
        v2_request GET /v2/auth/enable
        case $ANSWER in
            *false*)
                if [ -n "$foreign" ]; then
                    log_status "NOT READY: auth of the v2 API is off and there is a user '$foreign' that this program did not make. Nothing was changed. Delete it, or turn that auth on; see docs/migration.md, 'The v2 API'."
                    return 1
                fi
                ;;
        esac
        v2_request DELETE /v2/auth/roles/guest "$1"
        v2_request PUT /v2/auth/roles/guest "$1" '{"role":"guest"}'
    fi
    v2_request PUT /v2/auth/users/root "$1" "$(text_root_login_json user)"
    v2_request PUT /v2/auth/enable "$PASSWORD_FILE"
    log 'auth of the v2 API is on, with the password of user root'
}

# v2_publish WANTED: a member of before 3.6 tells the marker, just read, what it may hold of version 2; WANTED is the minor that is wanted. Most
# have never served it, and are not looked through: that takes memory for the whole log.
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

# v2_content: prints what it is. The time is short because there may be a recovery to object to, and the memory because etcd needs the rest.
v2_content() {
    local text
    # shellcheck disable=SC3045 # busybox has it
    if text=$(ulimit -d 262144 && GOGC=20 timeout 20 etcdutl check v2store --data-dir="$DATA_DIR" 2>&1); then
        echo none
        return
    fi
    case $text in
        *custom*) printf '%s' "$text" | grep -m 1 -o 'detected [a-zA-Z0-9 ]*' || echo 'detected custom content' ;;
        *) echo unreadable ;;
    esac
}
