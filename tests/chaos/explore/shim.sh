#!/bin/sh
# Runs a shipped SCRIPT on the explorer's clock, which is faster than real time and can be stepped for a single pod.
# Usage: shim.sh SCRIPT. All pods of a cluster share /points:
#   now        the Unix time
#   step-POD   the offset of that pod's clock, in seconds

# date ARGS...: prints this pod's time for +%s, and passes any other arguments to the real date.
date() {
    local now step=0
    if [ "$*" != +%s ]; then
        command date "$@"
        return
    fi
    read -r now </points/now
    if [ -s "/points/step-$POD_NAME" ]; then read -r step <"/points/step-$POD_NAME"; fi
    echo $((now + step))
}

SHIM_FILE=$1
shift
# shellcheck source=/dev/null
. "$SHIM_FILE"
