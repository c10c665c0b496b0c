#!/toolbox/sh
# shellcheck shell=sh
# Runs etcdctl as root. Usage: kubectl exec POD -- etcdctl endpoint status --cluster -w table
#
# It takes etcdctl's arguments in every TLS mode, and passes on standard input and the exit status. By default it connects to this
# pod's etcd. The password is passed in the environment, never in the arguments; a cluster with auth disabled ignores it. --user,
# --password, --endpoints, their variables and the certificate options override the defaults.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"

# main ARGS...: executes etcdctl, which rejects an option that is set both as a variable and as an argument.
main() {
    if ! is_given dial-timeout "$@"; then export ETCDCTL_DIAL_TIMEOUT="${USER_DIAL_SECONDS}s"; fi
    if is_given cacert "$@"; then unset ETCDCTL_CACERT; fi
    if is_given cert "$@"; then unset ETCDCTL_CERT; fi
    if is_given key "$@"; then unset ETCDCTL_KEY; fi
    if [ -z "${ETCDCTL_USER:-}" ] && ! is_given user "$@"; then
        export ETCDCTL_USER=root
        if ! is_given password "$@"; then find_password; fi
    fi
    if ! is_given endpoints "$@"; then export ETCDCTL_ENDPOINTS="${ETCDCTL_ENDPOINTS:-$LOCAL_CLIENT_URL}"; fi
    exec etcdctl "$@"
}

# is_given NAME ARGS...: whether the option --NAME is among the arguments.
is_given() {
    local name="$1" arg
    shift
    for arg in "$@"; do
        case $arg in
            --) return 1 ;;
            "--$name" | "--$name="*) return 0 ;;
        esac
    done
    return 1
}

# find_password: exports the password in the Secret, or during a rotation the previous one while etcd rejects the new one.
find_password() {
    local previous="$SECRETS_DIR/root-password/previous"
    ETCDCTL_PASSWORD=$(cat "$PASSWORD_FILE")
    export ETCDCTL_PASSWORD
    if [ -e "$previous" ] && is_refused; then ETCDCTL_PASSWORD=$(cat "$previous"); fi
}

# is_refused: whether etcd rejects the password. It must not consume standard input.
is_refused() {
    ETCDCTL_ENDPOINTS=$LOCAL_CLIENT_URL etcdctl get --limit=1 --keys-only / 2>&1 >/dev/null </dev/null | grep -q 'authentication failed'
}

main "$@"
