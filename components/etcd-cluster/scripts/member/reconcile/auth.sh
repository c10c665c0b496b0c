#!/bin/sh
# Auth is on, with our password, or this pod is not Ready; but for a cluster that is being taken over. Any number of
# pods may run this at once.
# The proof is made once per start of etcd and content of the Secret, because a login costs a tenth of a second of CPU (bcrypt).
#
# Sets: no globals

# auth_verify: succeeds, and leaves the proof for the readiness probe, when a read without a login is refused and a login
# with our password works. Turns auth on where it is off, and rotates the password when the Secret has a new one. Meanwhile the
# proof of before stands: etcd is no less closed, and no Secret, however wrong, makes members unready that serve.
auth_verify() {
    local secret
    if ! secret=$(sha256sum "$PASSWORD_FILE"); then
        log_status "NOT READY: the Secret with the password of user root, $SET_NAME-root-password or the one that rootPasswordSecret names, has no key 'password'"
        return 1
    fi
    file_first_line "$STATE_DIR/auth-verified"
    if [ "$LINE" = "$secret" ]; then return 0; fi
    if [ -e "$STATE_DIR/auth-verified" ] && ! clock_every 5 verify-auth; then
        [ "$(file_read "$STATE_DIR/auth-verified")" = open ]
        return
    fi
    case $(auth_anonymous_read) in
        allowed)
            if adoption_in_progress; then
                address_is_reachable && file_write "$STATE_DIR/auth-verified" open
                return
            fi
            if ! round_is_my_turn || ! auth_enable || [ "$(auth_anonymous_read)" != refused ]; then return 1; fi
            ;;
        refused) ;;
        *)
            log_status "NOT READY: cannot tell yet whether auth is on: $(etcd_ctl_error)"
            return 1
            ;;
    esac
    # The proof makes the pod Ready, so it waits for that. Turning auth on must not.
    if ! address_is_reachable; then return 1; fi
    if ! etcd_ctl "$LOCAL_CLIENT_URL" get --limit=1 --keys-only / >/dev/null; then
        case $CTL_ERROR in
            *'authentication failed'*) ;;
            *)
                log_status "NOT READY: cannot tell yet whether user root accepts its password: $CTL_ERROR"
                return 1
                ;;
        esac
        if auth_rotate_password; then return 1; fi
        log_status "NOT READY: auth is on, but user root does not accept the password in Secret $SET_NAME-root-password, or the one that rootPasswordSecret names ($CTL_ERROR). The data is safe. Restore the password that the cluster knows; see docs/troubleshooting.md, 'Wrong root password'."
        return 1
    fi
    if ! v2_verify_auth; then return 1; fi
    file_write "$STATE_DIR/auth-verified" "$secret"
    log 'auth is on: a read without a login is refused, and user root logs in'
}

# auth_rotate_password: where the password before this one, if the Secret has it, still opens etcd, user root gets the new one. Any number
# of pods may do that at once, and again after a kill: it is one change in etcd. A pod whose Secret is not the new one yet has
# nothing that opens, and so cannot turn it back.
auth_rotate_password() {
    local previous="$SECRETS_DIR/root-password/previous"
    if [ ! -e "$previous" ]; then return 1; fi
    # etcdctl would take it up to there, and the rest would be lost.
    case $(cat "$PASSWORD_FILE") in
        *' '*) return 1 ;;
    esac
    etcd_ctl_with_password "$previous" "$LOCAL_CLIENT_URL" user passwd root --interactive=false <"$PASSWORD_FILE" >/dev/null || return 1
    log 'user root has the new password of the Secret; the one before it opens nothing any more'
}

# auth_anonymous_read: prints allowed, refused, or unknown.
auth_anonymous_read() {
    if timeout 9 etcdctl --endpoints="$LOCAL_CLIENT_URL" --dial-timeout=2s --command-timeout=5s \
        get --limit=1 --keys-only / >/dev/null 2>"$STATE_DIR/ctl-error.$$"; then
        echo allowed
    else
        case $(etcd_ctl_error) in
            *'user name is empty') echo refused ;;
            *) echo unknown ;;
        esac
    fi
}

# auth_enable: root user, root role, auth; each step is harmless when another pod has done it already. The marker says that the
# program was about to make user root: one that was there before belongs to somebody else.
auth_enable() {
    local users foreign root
    if ! users=$(etcd_ctl "$LOCAL_CLIENT_URL" user list); then return 1; fi
    foreign=$(printf '%s\n' "$users" | auth_unknown_user)
    root=$(printf '%s\n' "$users" | grep -x root || true)
    if [ -n "$foreign" ]; then
        log_status "NOT READY: auth is off and there is a user '$foreign' that this program did not make. Nothing was changed. Find out who made it; if it belongs here, finish with 'etcdctl auth enable', else delete it. See docs/troubleshooting.md, 'Unknown users'."
        return 1
    fi
    if ! cluster_state_read; then
        log_status "NOT READY: auth is off, and ConfigMap $MARKER_NAME cannot be read: $KUBE_ERROR"
        return 1
    fi
    if [ -z "$(cluster_state_get root)" ]; then
        if [ -n "$root" ]; then
            log_status "NOT READY: auth is off and there is a user 'root' that this program did not make. Nothing was changed. Find out who made it; then 'etcdctl user delete root', or finish with 'etcdctl auth enable' if its password is the one in Secret $SET_NAME-root-password, or the one that rootPasswordSecret names. See docs/troubleshooting.md, 'Unknown users'."
            return 1
        fi
        cluster_state_set root made "$(cluster_state_get version)" || return 1
    fi
    log 'turning auth on'
    if [ -n "$root" ]; then auth_set_password changepw; else auth_set_password add; fi || return 1
    etcd_ctl "$LOCAL_CLIENT_URL" role add root >/dev/null || log "role root: $CTL_ERROR"
    etcd_ctl "$LOCAL_CLIENT_URL" user grant-role root root >/dev/null || log "grant role root: $CTL_ERROR"
    etcd_ctl "$LOCAL_CLIENT_URL" auth enable >/dev/null || log "auth enable: $CTL_ERROR"
}

# auth_unknown_user: prints the first user of standard input who is neither root nor an application of ours, which has a role of its own name; see
# clients.sh.
auth_unknown_user() {
    local user
    while IFS= read -r user; do
        case $user in
            '' | root) continue ;;
        esac
        case "$(etcd_ctl "$LOCAL_CLIENT_URL" user get "$user" </dev/null | grep '^Roles: ') " in
            *" client:$user "*) ;;
            *)
                printf '%s' "$user"
                return
                ;;
        esac
    done
}

# auth_set_password add|changepw: user root gets the password of the Secret. etcdctl would read a new password up to its first
# space, or take it as an argument for all to see; etcd's JSON gateway takes it whole, from a file in memory.
auth_set_password() {
    local body="$STATE_DIR/password.json" result=0
    (
        umask 077
        text_root_login_json name >"$body"
    )
    timeout 5 wget -q -O /dev/null --post-file="$body" "$LOCAL_CLIENT_URL/v3/auth/user/$1" 2>"$STATE_DIR/ctl-error.$$" || result=1
    rm -f "$body"
    if [ "$result" = 1 ]; then
        log_status "NOT READY: etcd does not take the password of user root yet ($(etcd_ctl_error)). It takes 72 bytes at most; $(wc -c <"$PASSWORD_FILE") are in the Secret."
    fi
    return "$result"
}
