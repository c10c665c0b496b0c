#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# Signal handling and waiting for process 1. start.sh sources this module first.
#
# Process 1 only waits. It has one CHILD at a time (the start decision, then etcd, then the pause before a restart). The
# RECONCILER, the log relay and stall_loop run beside etcd. The kubelet signals only process 1:
#
#   when                        sender             signal  receiver           effect
#   preStop has finished        kubelet            TERM    process 1          process_on_term sets TERMINATING
#   then, ten times a second    process_terminate  TERM    RECONCILER, CHILD  scripts exit at once and change nothing more;
#                                                                             etcd transfers leadership and exits
#   TERM arrived during a fork  process_run_child  TERM    CHILD              reaches a child that process_on_term missed
#   etcd has exited             launch_etcd        TERM    RECONCILER         the loop belongs to that etcd process
#   etcd must be restarted      RECONCILER         TERM    etcd               process 1 decides again
#   the disk hangs              stall_loop         TERM    etcd               it closes its clients' connections
#   180 s after preStop began   kubelet            KILL    everything         after 60 s if the liveness probe failed
#
# Two shell quirks matter. A trapped signal interrupts `wait` although the process still runs, so process_wait waits again. Right
# after a fork, a child still has its parent's trap and swallows the signal, so process_terminate repeats it.
#
# Sets: CHILD RECONCILER TERMINATING

TERMINATING=no
CHILD=''
RECONCILER=''
ETCD=''      # etcd's PID, for the reconcile loop

# process_terminate PIDS...: sends TERM until all of these children have exited. Run it in the background.
process_terminate() {
    local pid alive=yes
    while [ "$alive" = yes ]; do
        alive=no
        for pid in "$@"; do
            if kill "$pid" 2>/dev/null; then alive=yes; fi
        done
        sleep 0.1
    done
}

# process_on_term: handles TERM. It forks only if there is a child to signal, or it would overwrite $! for code that just forked.
process_on_term() {
    TERMINATING=yes
    # shellcheck disable=SC2086 # either may be empty
    if [ -n "$RECONCILER$CHILD" ]; then process_terminate $RECONCILER $CHILD & fi
}

# process_wait PID: waits for that child despite any signals, and returns its exit status.
process_wait() {
    local result
    while :; do
        result=0
        # The shell would log "Killed" or "Terminated" for a stop that the scripts asked for.
        wait "$1" 2>/dev/null || result=$?
        if ! kill -0 "$1" 2>/dev/null; then return "$result"; fi
    done
}

# process_run_child PID: waits for that child, forwards TERM to it, and returns its exit status.
process_run_child() {
    local result=0
    CHILD=$1
    if [ "$TERMINATING" = yes ]; then process_terminate "$CHILD" & fi
    process_wait "$CHILD" || result=$?
    CHILD=''
    return "$result"
}

# process_stop PID: stops that child, and waits for it.
process_stop() {
    process_terminate "$1" &
    process_wait "$1" || true
}

# process_stop_reconcile: stops the reconcile loop after etcd has exited.
process_stop_reconcile() {
    process_stop "$RECONCILER"
    RECONCILER=''
}

# Set as early as possible: process 1 does not receive signals for which it has no trap.
trap process_on_term TERM INT
