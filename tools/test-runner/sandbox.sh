#!/bin/sh
# PID 1 of the test sandbox. Brings up loopback, mounts a tmpfs and runs the given command. It reaps orphaned processes
# and forwards termination signals.
set -eu

busybox ip link set lo up
mount -t tmpfs -o mode=0755 sandbox /mnt
export SCRIPTS_SANDBOX=/mnt
# The sandbox has no route to a proxy.
unset HTTPS_PROXY https_proxy HTTP_PROXY http_proxy

"$@" &
child=$!
trap 'kill "$child"' TERM INT HUP
while :; do
    status=0
    wait "$child" || status=$?
    if ! kill -0 "$child" 2>/dev/null; then exit "$status"; fi
done
