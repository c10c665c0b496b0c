#!/bin/sh
# The preStop hook. On a restart it transfers leadership; on a scale-down it also removes the member (scale-down.sh). The
# StatefulSet's spec.replicas, read from the API server, decides which applies. If that stays unclear, the stop is a restart.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"
. "$SCRIPTS_DIR/lib/text.sh"
. "$SCRIPTS_DIR/lib/file.sh"
. "$SCRIPTS_DIR/lib/clock.sh"
. "$SCRIPTS_DIR/lib/log.sh"
. "$SCRIPTS_DIR/lib/pod.sh"
. "$SCRIPTS_DIR/lib/kube.sh"
. "$SCRIPTS_DIR/lib/etcd.sh"
. "$SCRIPTS_DIR/lib/membership.sh"
. "$SCRIPTS_DIR/member/leadership.sh"
. "$SCRIPTS_DIR/member/scale-down.sh"
# Kubernetes does not show a hook's output, so it goes to the container log. Process 1 discards its stderr in process_wait.
CONSOLE=${CONSOLE:-/proc/1/fd/1}
if (: >>"$CONSOLE") 2>/dev/null; then exec 2>>"$CONSOLE"; fi

HOOK_BEGAN=$(clock_now)

# stop_member: restarts or leaves. The `leaving` flag is written first, so that nothing adds the member again after its removal.
stop_member() {
    if ! scale_down_should_leave; then
        leadership_transfer
        return
    fi
    file_write "$STATE_DIR/leaving" "$(clock_now)"
    log_reason leaving "leaving the cluster: the StatefulSet asks for $STS_REPLICAS replicas"
    scale_down_leave
}

# kill_at_deadline PID: stops that process once the hook has run for PRE_STOP_SECONDS.
kill_at_deadline() {
    until clock_elapsed "$HOOK_BEGAN" "$PRE_STOP_SECONDS"; do sleep 1; done
    kill "$1"
}

# main: runs stop_member with a deadline. Output is redirected, because the hook's caller waits until every process closes it.
main() {
    local worker watcher result=0
    stop_member >/dev/null &
    worker=$!
    kill_at_deadline "$worker" >/dev/null 2>&1 &
    watcher=$!
    wait "$worker" || result=$?
    if [ "$result" != 0 ]; then log "the preStop hook exited with status $result; stopping etcd"; fi
    kill "$watcher" 2>/dev/null || true
}

main "$@"
