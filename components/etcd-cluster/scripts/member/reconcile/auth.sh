#!/bin/sh
# Keeps a pod unready until auth is on with the root password from the Secret, unless AUTH is off or during an adoption.
# Safe to run on several pods at once. Auth is verified once per etcd start and Secret content, because a login costs 0.1 s of CPU.

# auth_verify: succeeds, and writes auth-verified for the readiness probe, when an anonymous read is refused and root can log in.
# Enables auth or rotates the password if needed. An earlier result stays in place meanwhile: etcd is still protected, and a wrong
# Secret must not make serving members unready.
auth_verify() {
    local secret previous="$SECRETS_DIR/root-password/previous"
    if ! secret=$(sha256sum "$PASSWORD_FILE"); then
        log_reason unready-password-unusable "NOT READY: $(password_problem)"
        return 1
    fi
    # When the password was changed in etcd itself, the fix changes only the Secret's `previous` key, so that key is hashed too.
    if [ -e "$previous" ]; then secret="$secret $(sha256sum <"$previous")"; fi
    file_first_line "$STATE_DIR/auth-verified"
    if [ "$LINE" = "$secret" ] || [ "$LINE $AUTH" = 'open off' ]; then return 0; fi
    if [ -e "$STATE_DIR/auth-verified" ] && ! clock_every 5 verify-auth; then
        [ "$(file_read "$STATE_DIR/auth-verified")" = open ]
        return
    fi
    case $(auth_anonymous_read) in
        allowed)
            if ! protect_is_required; then
                address_is_reachable && inherit_mark_verified && file_write "$STATE_DIR/auth-verified" open
                return
            fi
            if ! round_is_my_turn || ! auth_enable || [ "$(auth_anonymous_read)" != refused ]; then return 1; fi
            ;;
        refused) ;;
        *)
            log_reason starting "NOT READY: cannot tell yet whether auth is on: $(etcd_ctl_error)"
            return 1
            ;;
    esac
    # auth-verified makes the pod Ready, so it waits for reachability. Enabling auth must not wait.
    if ! address_is_reachable; then return 1; fi
    if ! etcd_ctl "$LOCAL_CLIENT_URL" get --limit=1 --keys-only / >/dev/null; then
        if ! auth_password_is_usable; then return 1; fi
        if ! text_contains 'authentication failed' "$CTL_ERROR"; then
            log_reason starting "NOT READY: cannot tell yet whether the root user accepts its password: $CTL_ERROR"
            return 1
        fi
        if inherit_retry || auth_rotate_password || auth_inherit; then return 1; fi
        log_reason unready-password "NOT READY: auth is on, but the root user does not accept the password in Secret $SET_NAME-root-password, or the one that rootPasswordSecret names ($CTL_ERROR). The data is safe. Restore the password that the cluster knows.$(auth_kept_volumes_hint) See docs/troubleshooting.md, 'Wrong root password'."
        return 1
    fi
    if ! inherit_mark_verified || ! v2_verify_auth; then return 1; fi
    file_write "$STATE_DIR/auth-verified" "$secret"
    log 'auth is on: anonymous reads are refused and root can log in (log-code: root-verified)'
}

# auth_protect: one attempt to turn auth on while etcd listens only on the loopback address; see ../protect.sh. Its reads need no
# quorum, because the other members restart as soon as auth is on.
auth_protect() {
    if [ "$(auth_anonymous_read --consistency=s)" != refused ]; then
        if ! round_is_my_turn || ! auth_enable || [ "$(auth_anonymous_read --consistency=s)" != refused ]; then return 1; fi
    fi
    v2_verify_auth && protect_finish
}

# auth_password_is_usable: whether root may be given the password in the Secret. Otherwise it sets the status.
auth_password_is_usable() {
    local problem
    problem=$(password_problem)
    if [ -z "$problem" ]; then return 0; fi
    log_reason unready-password-unusable "NOT READY: $problem"
    return 1
}

# auth_rotate_password: sets the new root password if the Secret's previous password still works. This is a single etcd write, so
# it is safe to run concurrently or again after a kill. A pod with a stale Secret has no working password and cannot revert it.
auth_rotate_password() {
    local previous="$SECRETS_DIR/root-password/previous"
    if [ ! -e "$previous" ]; then return 1; fi
    # etcdctl would truncate the password at the first space.
    if text_contains ' ' "$(cat "$PASSWORD_FILE")"; then return 1; fi
    etcd_ctl_with_password "$previous" "$LOCAL_CLIENT_URL" user passwd root --interactive=false <"$PASSWORD_FILE" >/dev/null || return 1
    log 'the root user has the new password from the Secret; the previous password is invalid (log-code: root-changed)'
}

# auth_may_inherit: whether the data may come from a destroyed stack with the same token, which no identity reveals. That is possible
# only until this stack has finished a rollout. A wrong Secret must not replace the password later.
auth_may_inherit() {
    [ -z "$(cluster_state_get rolled-out)" ] && [ -n "$(cluster_state_get version)" ]
}

# auth_inherit: restarts etcd to set the root password, if auth_may_inherit holds and confirmKeptVolumes names this PVC.
auth_inherit() {
    auth_may_inherit && kept_is_confirmed && inherit_restart_for_reset
}

# auth_kept_volumes_hint: prints, after a space, the command that confirms a destroyed stack's volumes, if auth_may_inherit holds.
auth_kept_volumes_hint() {
    local keep
    if auth_may_inherit && keep=$(kept_command); then printf ' If the volumes are those of a destroyed stack, run "%s" instead.' "$keep"; fi
}

# auth_anonymous_read [FLAG]: prints allowed, refused or unknown.
auth_anonymous_read() {
    etcd_anonymous_read "$LOCAL_CLIENT_URL" "$@"
}

# auth_enable: creates the root user and role and enables auth; each step is idempotent. The cluster-state ConfigMap records the
# intent to create the root user first, so a root user without that record was created by someone else.
auth_enable() {
    local users foreign root
    if ! auth_password_is_usable || ! users=$(etcd_ctl "$LOCAL_CLIENT_URL" user list); then return 1; fi
    foreign=$(printf '%s\n' "$users" | auth_unknown_user)
    root=$(printf '%s\n' "$users" | grep -x root || true)
    if [ -n "$foreign" ]; then
        log_reason "unready-unknown-user user=$foreign" "NOT READY: auth is off and there is a user '$foreign' that this program did not create. Nothing was changed. Find out who created it. If it is legitimate, run 'etcdctl auth enable'; otherwise delete it. See docs/troubleshooting.md, 'Unknown users'."
        return 1
    fi
    if ! cluster_state_read; then
        log_reason wait-api "NOT READY: auth is off, and ConfigMap $CLUSTER_STATE_NAME cannot be read: $KUBE_ERROR"
        return 1
    fi
    if [ -z "$(cluster_state_get root)" ]; then
        if [ -n "$root" ]; then
            log_reason 'unready-unknown-user user=root' "NOT READY: auth is off and there is a user 'root' that this program did not create. Nothing was changed. Find out who created it. Then run 'etcdctl user delete root', or run 'etcdctl auth enable' if it has the password in Secret $SET_NAME-root-password (or the one that rootPasswordSecret names). See docs/troubleshooting.md, 'Unknown users'."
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

# auth_unknown_user: prints the first user on stdin that is neither root nor a managed client, which has the role client:NAME (see
# rollout/clients.sh).
auth_unknown_user() {
    local user
    while IFS= read -r user; do
        case $user in
            '' | root) continue ;;
        esac
        if ! text_contains " client:$user " "$(etcd_ctl "$LOCAL_CLIENT_URL" user get "$user" </dev/null | grep '^Roles: ') "; then
            printf '%s' "$user"
            return
        fi
    done
}

# auth_set_password add|changepw: sets the root password from the Secret. etcdctl would truncate it at a space or expose it as an
# argument, so it is posted to etcd's JSON gateway from an in-memory file.
auth_set_password() {
    local body="$SCRATCH_DIR/password.json" result=0
    (
        umask 077
        password_login_json name >"$body"
    )
    timeout "$GATEWAY_SECONDS" wget -q -O /dev/null --post-file="$body" "$LOCAL_CLIENT_URL/v3/auth/user/$1" 2>"$SCRATCH_DIR/ctl-error.$$" || result=1
    rm -f "$body"
    if [ "$result" = 1 ]; then
        log_reason unready-password-unusable "NOT READY: etcd has not accepted the root password yet ($(etcd_ctl_error))."
    fi
    return "$result"
}
