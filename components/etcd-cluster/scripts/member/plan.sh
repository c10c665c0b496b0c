#!/bin/sh
# The start plan: how the decision, which runs in a child process, tells process 1 to start etcd.
#
# Sets: no globals

# plan_write STATE LIST [TOKEN]: how etcd is to be started: new, existing or restart, and the values for --initial-cluster and, where etcd is to
# make IDs of it, --initial-cluster-token.
plan_write() {
    printf '%s\n%s\n%s\n' "$1" "$2" "${3:-$INITIAL_CLUSTER_TOKEN}" >"$STATE_DIR/plan"
}

# plan_exists: whether it is decided how etcd starts.
plan_exists() {
    [ -s "$STATE_DIR/plan" ]
}
