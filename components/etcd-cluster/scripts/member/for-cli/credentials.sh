#!/bin/sh
# Reads, checks or resets root's password, and prints the trusted CAs. contract/entry-points.ts explains the steps.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"
. "$SCRIPTS_DIR/lib/file.sh"
. "$SCRIPTS_DIR/lib/password.sh"

# main local-login | password-problem | has-password | reset-password | trusted-cas: runs that step.
main() {
    case $1 in
        local-login) echo "$LOCAL_CLIENT_PORT" && cat "$PASSWORD_FILE" ;;
        password-problem) password_problem ;;
        has-password) has_password ;;
        reset-password) reset_password ;;
        trusted-cas) cat "$TLS_CA" ;;
        *) exit 2 ;;
    esac
}

# has_password: whether the Secret has the password on standard input, and etcd accepts it.
has_password() {
    local password
    password=$(cat)
    [ "$password" = "$(password_text)" ] && ETCDCTL_USER=root ETCDCTL_PASSWORD=$password sh "$SCRIPTS_DIR/etcdctl.sh" user get root
}

# reset_password: restarts etcd, whose next start sets the password through Raft; see ../inherit.sh.
reset_password() {
    # shellcheck disable=SC2046 # one word per process
    file_write_durable "$DATA_ROOT/inherited" volume && kill $(pidof etcd)
}

main "$@"
