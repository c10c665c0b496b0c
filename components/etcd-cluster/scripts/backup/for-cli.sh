#!/bin/sh
# All that `etcd-cluster restore` may run in the restore pod. contract/restore-job.ts explains the steps.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"
. "$SCRIPTS_DIR/lib/text.sh"
. "$SCRIPTS_DIR/lib/file.sh"
. "$SCRIPTS_DIR/lib/clock.sh"

PUBLISHED='needs doing name source newer confirmation safety keys bytes current-keys current-bytes current-revision users-from users-coming users-left-out'

# main REQUEST status | receive: runs that step. A pod of another request refuses it, because a later Job has the same name.
main() {
    if [ "$1" != "$RECOVERY" ]; then
        echo 'this pod belongs to another restore' >&2
        exit 1
    fi
    case $2 in
        status) print_facts ;;
        receive) receive_file ;;
        *) exit 2 ;;
    esac
}

# print_facts: prints the published facts, and records that the command still runs.
print_facts() {
    file_write "$WORK_DIR/attended" "$(clock_now)"
    if [ -e "$WORK_DIR/facts" ]; then awk -v keys=" $PUBLISHED " 'index(keys, " " $1 " ")' "$WORK_DIR/facts"; fi
    echo 'end yes'
}

# receive_file: writes standard input to the work directory. The shell must outlive dd, because containerd 1.6 cuts the input of a
# process that closes its output.
receive_file() {
    dd of="$WORK_DIR/upload.$$" bs=1M
    mv "$WORK_DIR/upload.$$" "$WORK_DIR/snapshot.db"
}

main "$@"
