#!/bin/sh
# The start plan: the file through which `decide`, a child process, passes etcd's start flags to process 1.

# plan_write STATE LIST [TOKEN]: records how to start etcd (new, existing or restart), with the values for --initial-cluster and,
# if etcd derives IDs from it, --initial-cluster-token.
plan_write() {
    printf '%s\n%s\n%s\n' "$1" "$2" "${3:-$INITIAL_CLUSTER_TOKEN}" >"$STATE_DIR/plan"
}

# plan_exists: whether a plan was written.
plan_exists() {
    [ -s "$STATE_DIR/plan" ]
}
