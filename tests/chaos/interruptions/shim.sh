#!/bin/sh
# Usage: shim.sh SCRIPT
#
# Runs a shipped script with a kill point before and after each side effect. Every command that changes anything is
# wrapped in a function, which takes precedence over a program, applet or builtin of that name. The wrapper logs both
# points, and blocks at the armed point so that the harness can kill the container there. Output written with `>` counts
# only once a command moves it into place.
#
# All pods of a cluster share /points:
#   log           POD TAB POINT, one line for each point passed
#   armed-POD     the point at which that pod is to be killed
#   claimed/pod   the first armed pod to reach the point; no other pod blocks

SHIM_SCRIPT=${1##*/}
SHIM_SCRIPT=${SHIM_SCRIPT%.sh}
SHIM_FORMER='its begin'
SHIM_EFFECT=''

# point NAME: logs the point, and blocks forever if it is the armed one.
point() {
    local wanted=''
    printf '%s\t%s\n' "$POD_NAME" "$SHIM_SCRIPT: $1" >>/points/log
    if [ ! -e "/points/armed-$POD_NAME" ]; then return 0; fi
    IFS= read -r wanted 2>/dev/null <"/points/armed-$POD_NAME" || true
    if [ "$SHIM_SCRIPT: $1" != "$wanted" ] || ! command mkdir /points/claimed 2>/dev/null; then return 0; fi
    printf '%s\n' "$POD_NAME" >/points/claimed/pod
    while :; do command sleep 3600; done
}

# effect COMMAND ARGS...: runs a command between two points named after SHIM_EFFECT, or without points if that is empty.
effect() {
    local code=0 name="$SHIM_EFFECT"
    if [ -z "$name" ]; then
        command "$@"
        return
    fi
    point "between $SHIM_FORMER and $name"
    command "$@" || code=$?
    # No other pod sees the in-memory files in /state, so the point before the next effect covers this one.
    case $name in
        *' /state'*) ;;
        *) point "right after $name" ;;
    esac
    SHIM_FORMER=$name
    return "$code"
}

# name_paths COMMAND ARGS...: names an effect on files. Replaces IDs with placeholders and drops duplicate paths.
name_paths() {
    local path
    SHIM_EFFECT=$1
    shift
    for path in "$@"; do
        case $path in
            -*) continue ;;
            *.tmp | *."$$") if [ "$SHIM_EFFECT" = mv ]; then continue; fi ;;
        esac
        case $path in
            "$DATA_ROOT"*) path=volume${path#"$DATA_ROOT"} ;;
            */gone-*) path=${path%%gone-*}gone-ID ;;
            */last-*) path=${path%%last-*}last-NAME ;;
        esac
        case " $SHIM_EFFECT " in
            *" $path "*) ;;
            *) SHIM_EFFECT="$SHIM_EFFECT $path" ;;
        esac
    done
}

# name_call PROGRAM ARGS...: names the effect of a client call; the name is empty for a read. Omits options and words
# that contain a digit (IDs, pod names).
name_call() {
    local word words=''
    case $1 in
        kubectl) words=$(name_patch "$@") ;;
        wget)
            for word in "$@"; do
                case $word in
                    --post-file=*) words=post ;;
                    http://*/v3/*) if [ "$words" = post ]; then words="wget --post /v3/${word##*/v3/}"; fi ;;
                esac
            done
            ;;
        nslookup) ;;
        *)
            for word in "$@"; do
                case $word in
                    -* | *[0-9]*) ;;
                    *) words="${words:+$words }$word" ;;
                esac
            done
            ;;
    esac
    case $words in
        *' snapshot status'* | 'etcdctl get'* | 'etcdctl member list'* | 'etcdctl user list') words='' ;;
    esac
    SHIM_EFFECT=$words
}

# name_patch kubectl ARGS...: prints the patched key and the first word of its value, or nothing for `get`.
name_patch() {
    local data key value
    case " $* " in
        *' get '*) return ;;
        *'"data":{"'*) ;;
        *)
            printf 'kubectl %s' "$3"
            return
            ;;
    esac
    data=$*
    data=${data#*\"data\":\{\"}
    key=${data%%\"*}
    value=${data#*\":\"}
    value=${value%%[!a-z]*}
    case $key in
        epoch-*) printf 'kubectl patch epoch-ORDINAL' ;;
        member-*) printf 'kubectl patch member-ORDINAL %s' "$value" ;;
        *) printf 'kubectl patch %s' "$key" ;;
    esac
}

mv() { name_paths mv "$@"; effect mv "$@"; }
rm() { name_paths rm "$@"; effect rm "$@"; }
sync() { name_paths sync "$@"; effect sync "$@"; }
fsync() { name_paths fsync "$@"; effect fsync "$@"; }
mkdir() { name_paths mkdir "$@"; effect mkdir "$@"; }
mkfifo() { name_paths mkfifo "$@"; effect mkfifo "$@"; }

timeout() {
    local limit="$1"
    shift
    name_call "$@"
    effect timeout "$limit" "$@"
}

etcdctl() { name_call etcdctl "$@"; effect etcdctl "$@"; }
etcdutl() { name_call etcdutl "$@"; effect etcdutl "$@"; }
find() { SHIM_EFFECT='find, and what it runs'; effect find "$@"; }

# `kill -0` only checks that a process exists.
kill() {
    case $1 in
        -0) SHIM_EFFECT='' ;;
        "${RECONCILER:-none}") SHIM_EFFECT='kill reconciler' ;;
        *) SHIM_EFFECT='kill etcd' ;;
    esac
    effect kill "$@"
}

# The background subshell must become etcd, as it does without the shim.
etcd() {
    case " $* " in
        ' --version ') SHIM_EFFECT='' ;;
        *' --force-new-cluster '*) SHIM_EFFECT='etcd --force-new-cluster' ;;
        *' --initial-cluster-state=new '*) SHIM_EFFECT='etcd new' ;;
        *) SHIM_EFFECT='etcd existing' ;;
    esac
    if [ -n "$SHIM_EFFECT" ]; then point "between $SHIM_FORMER and $SHIM_EFFECT"; fi
    exec /usr/local/bin/etcd "$@"
}

SHIM_FILE=$1
shift
# shellcheck source=/dev/null
. "$SHIM_FILE"
