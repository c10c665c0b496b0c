#!/bin/sh
# Gives the archiver and the replay access to the store, without its credentials. They create a directory in COURIER_DIR, and
# write "DIRECTORY ACTION ARGUMENTS" to a pipe. The action's exit status appears there as `status`, and its message as `error`.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"
. "$SCRIPTS_DIR/backup/lib/facts.sh"

COURIER_DIR=$WORK_DIR/courier

# main: serves requests side by side, so that a long download delays no upload.
main() {
    local directory action path fingerprint
    # The archiver uploads its last segment after TERM, and then sends `stop`.
    trap : TERM
    mkdir -p "$COURIER_DIR"
    if [ ! -p "$COURIER_DIR/pipe" ]; then mkfifo "$COURIER_DIR/pipe"; fi
    if [ -n "${BACKUP_SELECTOR:-}" ]; then stop_with_restore & fi
    # This waits for the first request. Holding the other end too keeps the pipe open between requests.
    exec 3<"$COURIER_DIR/pipe"
    exec 4>"$COURIER_DIR/pipe"
    while :; do
        if ! read -r directory action path fingerprint <&3; then continue; fi
        if [ "$directory" = stop ]; then return 0; fi
        # The shell would remember a job of its own for ever.
        (serve "$COURIER_DIR/${directory##*/}" "$action" "$path" "$fingerprint" 3<&- 4>&- &)
    done
}

# stop_with_restore: ends this container once place.sh has ended.
stop_with_restore() {
    until [ -n "$(facts_get ended)" ]; do sleep 1; done
    echo stop >"$COURIER_DIR/pipe"
}

# serve DIRECTORY ACTION PATH FINGERPRINT: runs one step of a backup or restore, or transfer.sh. A new process rereads the Secrets.
serve() {
    local script=transfer results='' code=0
    case $2 in
        copy | publish) script=$2 results=${BASE_RESULTS:-} ;;
        fetch) script=fetch ;;
    esac
    # The archiver decides which of its bases to delete.
    WORK_DIR=$1 STATE_DIR=$1/state TERMINATION_LOG=$1/error BACKUP_SELECTOR=$3 RESULTS_NAME=$results RETENTION=bucket \
        sh "$SCRIPTS_DIR/backup/$script.sh" "$2" "$3" "$4" 2>"$1/log" || code=$?
    echo "$code" >"$1/status.part"
    mv "$1/status.part" "$1/status"
}

main "$@"
