#!/bin/sh
# All that `etcd-cluster restore` may run in the restore pod. backup-restore/contract.ts explains the steps.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"

# main REQUEST status | receive: runs that step. A pod of another request refuses it, because a later Job has the same name.
main() {
    if [ "$1" != "$RECOVERY" ]; then
        echo 'this pod belongs to another restore' >&2
        exit 1
    fi
    case $2 in
        status) print_restore_status ;;
        receive) receive_file ;;
        *) exit 2 ;;
    esac
}

# print_restore_status: prints the status, and records that the command still runs.
print_restore_status() {
    echo >"$WORK_DIR/attended"
    cat "$WORK_DIR/status.json"
}

# receive_file: writes standard input to the work directory. The shell must outlive dd, because containerd 1.6 cuts the input of a
# process that closes its output.
receive_file() {
    dd of="$WORK_DIR/upload.$$" bs=1M
    mv "$WORK_DIR/upload.$$" "$WORK_DIR/snapshot.db"
}

main "$@"
