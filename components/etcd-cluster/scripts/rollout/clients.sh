#!/bin/sh
# Reconciles etcd users with the `clients` setting. The role client:NAME marks user NAME as managed by this program, so it is
# created first and deleted last. Other users are left alone.
#
# The list file has these lines: `user NAME PASSWORD` (- for a certificate user), `admin NAME`, and `grant NAME PERMISSION KEY
# END` (keys in base64; END is - for a single key). The file does not exist when no client is declared.
#
# Sets: CTL_ERROR VOTER

CLIENTS=$SECRETS_DIR/clients/list

# clients_reconcile_if_changed: applies a changed list. A quorum is enough, because a revocation must not wait for every member.
clients_reconcile_if_changed() {
    if { logins_are_applied && ! revocation_is_unrecorded; } || ! clock_every 3 clients; then return 1; fi
    clients_reconcile && event_emit Normal Progress 'the client users are up to date'
}

# clients_reconcile: applies the list. Every step can be killed and repeated. Fails with CTL_ERROR when a retry is needed.
clients_reconcile() {
    clients_find_voter && etcd_ctl "$VOTER" role list >"$SCRATCH_DIR/roles" && clients_delete_undeclared || return 1
    if [ -e "$CLIENTS" ]; then clients_ensure_changed || return 1; fi
    if revocation_record && logins_record "$(applied_auth_revision)"; then return 0; fi
    CTL_ERROR="etcd has them, but the cluster state could not be updated: $KUBE_ERROR"
    return 1
}

# clients_find_voter: sets VOTER to a member with a quorum. It asks only Ready pods, because DNS caches remember missing names.
clients_find_voter() {
    local ordinal
    CTL_ERROR='no member serves'
    # shellcheck disable=SC2046 # one word per ordinal
    ordinal=$(etcd_serving $(pods_ready) | head -n 1)
    [ -n "$ordinal" ] && VOTER=$(pod_client_url "$ordinal")
}

# clients_delete_undeclared: deletes the managed users that the list does not have.
clients_delete_undeclared() {
    local name list="$CLIENTS"
    if [ ! -e "$list" ]; then list=/dev/null; fi
    awk 'pass == "" && $1 == "user" { declared[$2] = 1 } pass == "roles" && sub(/^client:/, "") && !($0 in declared)' \
        "$list" pass=roles "$SCRATCH_DIR/roles" >"$SCRATCH_DIR/undeclared"
    while read -r name; do clients_delete "$name" || return 1; done <"$SCRATCH_DIR/undeclared"
}

# clients_ensure_changed: applies the declarations that etcd is not known to have.
clients_ensure_changed() {
    local name password
    applied_list_changed "$CLIENTS" >"$SCRATCH_DIR/changed" || return 1
    while read -r name password; do clients_ensure "$name" "$password" || return 1; done <"$SCRATCH_DIR/changed"
    applied_record
}

# clients_begin_revocation: call it before any step that takes access away. Fails with CTL_ERROR.
clients_begin_revocation() {
    if revocation_begin; then return 0; fi
    CTL_ERROR="the cluster state could not be updated: $KUBE_ERROR"
    return 1
}

# clients_is_admin NAME: whether the list gives this user the role root.
clients_is_admin() {
    grep -Fqx -e "admin $1" "$CLIENTS"
}

# clients_delete NAME: deletes the user, then the role that marks it as managed.
clients_delete() {
    clients_begin_revocation || return 1
    if ! etcd_ctl "$VOTER" user delete "$1" >/dev/null && ! clients_is_not_found user; then return 1; fi
    etcd_ctl "$VOTER" role delete "client:$1" >/dev/null || return 1
    log "deleted user $1, which is not declared in clients"
}

# clients_is_not_found user|role: whether the last call failed because the user or role does not exist.
clients_is_not_found() {
    case $CTL_ERROR in
        *"$1 name not found") return 0 ;;
    esac
    return 1
}

# clients_ensure NAME PASSWORD: ensures the role, its permissions, the user and its role grants, in that order.
clients_ensure() {
    local roles
    : >"$SCRATCH_DIR/role"
    : >"$SCRATCH_DIR/user"
    if grep -Fqx -e "client:$1" "$SCRATCH_DIR/roles"; then
        etcd_ctl "$VOTER" role get "client:$1" -w json >"$SCRATCH_DIR/role" && clients_sync_permissions "$1" || return 1
        clients_read_user "$1" || { clients_is_not_found user && clients_add_user "$1" "$2"; } || return 1
    else
        etcd_ctl "$VOTER" role add "client:$1" >/dev/null && clients_sync_permissions "$1" || return 1
        clients_add_user "$1" "$2" || { text_contains 'already exists' "$CTL_ERROR" && clients_read_user "$1"; } || return 1
    fi
    roles=" $(sed -n 's/^Roles: *//p' "$SCRATCH_DIR/user") "
    clients_set_role "$1" "client:$1" yes "$roles" || return 1
    clients_set_role "$1" root "$(clients_is_admin "$1" && echo yes)" "$roles"
}

# clients_read_user NAME: writes the user's roles to the scratch file `user`.
clients_read_user() {
    etcd_ctl "$VOTER" user get "$1" >"$SCRATCH_DIR/user"
}

# clients_add_user NAME PASSWORD: creates the user. The password goes through stdin to stay out of the process list.
clients_add_user() {
    if [ "$2" = '-' ]; then
        etcd_ctl "$VOTER" user add "$1" --no-password >/dev/null || return 1
    else
        etcd_ctl "$VOTER" user add "$1" --interactive=false >/dev/null <<PASSWORD || return 1
$2
PASSWORD
    fi
    log "created user $1"
}

# clients_set_role NAME ROLE DESIRED ROLES: grants ROLE if DESIRED is yes and revokes it if empty. ROLES are the current roles.
clients_set_role() {
    local has=''
    if text_contains " $2 " "$4"; then has=yes; fi
    if [ "$has" = "$3" ]; then return 0; fi
    if [ -n "$3" ]; then
        etcd_ctl "$VOTER" user grant-role "$1" "$2" >/dev/null
    else
        clients_begin_revocation && etcd_ctl "$VOTER" user revoke-role "$1" "$2" >/dev/null
    fi
}

# clients_sync_permissions NAME: gives the role in the scratch file `role` the declared permissions. It grants before it revokes, so that
# a permission that stays is never interrupted.
clients_sync_permissions() {
    local permission key end
    clients_parse_permissions <"$SCRATCH_DIR/role" >"$SCRATCH_DIR/granted"
    awk -v name="$1" '$1 == "grant" && $2 == name { print $3, $4, $5 }' "$CLIENTS" >"$SCRATCH_DIR/declared"
    if ! clients_is_admin "$1" && ! grants_cover "$SCRATCH_DIR/declared" "$SCRATCH_DIR/granted"; then clients_begin_revocation || return 1; fi
    while read -r permission key end; do
        case $(clients_permission_state "$permission" "$key" "$end") in
            same) continue ;;
            unsure) clients_role_command "$key" "$end" revoke-permission "client:$1" || return 1 ;;
        esac
        clients_role_command "$key" "$end" grant-permission "client:$1" "$permission" || return 1
    done <"$SCRATCH_DIR/declared"
    while read -r permission key end; do
        if cut -d ' ' -f 2- "$SCRATCH_DIR/declared" | grep -Fqx -e "$key $end"; then continue; fi
        clients_role_command "$key" "$end" revoke-permission "client:$1" || return 1
    done <"$SCRATCH_DIR/granted"
}

# clients_permission_state PERMISSION KEY END: prints `same` if the range has exactly this permission, or `unsure` if a grant
# could leave the old permission beside the new one: etcd checks only the first of several ranges that start at the same key.
clients_permission_state() {
    awk -v permission="$1" -v key="$2" -v end="$3" '
        $2 "" == key { beside++ }
        $2 "" == key && $3 "" == end { ranges++; exact += $1 == permission }
        END { if (exact && ranges == 1) print "same"; else if (ranges && beside > 1) print "unsure" }' "$SCRATCH_DIR/granted"
}

# clients_parse_permissions: converts a role's JSON on stdin to lines of PERMISSION KEY END.
clients_parse_permissions() {
    tr '{' '\n' | awk -F '"' '{
        type = key = end = ""
        for (i = 1; i <= NF; i++) {
            if ($i == "permType") type = $(i + 1)
            if ($i == "key") key = $(i + 2)
            if ($i == "range_end") end = $(i + 2)
        }
        if (key != "") print type ~ /1/ ? "write" : type ~ /2/ ? "readwrite" : "read", key, end == "" ? "-" : end
    }'
}

# clients_role_command KEY END COMMAND ARGS...: runs `etcdctl role COMMAND` on a key range. An argument cannot hold the zero byte
# (AA==) that stands for all keys, so that range is passed as an empty prefix.
clients_role_command() {
    local key="$1" end="$2" command="$3"
    shift 3
    if [ "$key" = 'AA==' ]; then
        etcd_ctl "$VOTER" role "$command" --prefix -- "$@" '' >/dev/null
    elif [ "$end" = '-' ]; then
        etcd_ctl "$VOTER" role "$command" -- "$@" "$(printf '%s' "$key" | base64 -d)" >/dev/null
    else
        etcd_ctl "$VOTER" role "$command" -- "$@" "$(printf '%s' "$key" | base64 -d)" "$(printf '%s' "$end" | base64 -d)" >/dev/null
    fi
}
