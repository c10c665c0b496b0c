#!/bin/sh
# Prints etcd's member list and alarms. One call serves both, because each `kubectl exec` delays every command.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"

# main: fails without a quorum, or without root's password.
main() {
    sh "$SCRIPTS_DIR/etcdctl.sh" member list
    sh "$SCRIPTS_DIR/etcdctl.sh" alarm list
}

main "$@"
