#!/bin/sh
# A container runtime for one test pod. Usage: container.sh IMAGE POD COMMAND... IMAGE is the read-only root. POD is
# the pod's directory, with data (the volume, if any), state, secrets, serviceaccount and resolv.conf. Next to POD, a
# test may put a directory `points`, which all pods share, and a file `file-modes`, which enforces file permissions as
# for a non-root user. Run this in new mount and PID namespaces: the command becomes PID 1 and sees only these files.
set -eu

image=$1 pod=$2
shift 2
pod_path=$PATH
PATH=/usr/sbin:/usr/bin:/sbin:/bin

mount --bind "$image" "$image"
mount -o remount,bind,ro "$image"
mount -t proc proc "$image/proc"
mount --rbind /dev "$image/dev"
if [ -e "$pod/data" ]; then mount --bind "$pod/data" "$image/var/run/etcd"; fi
mount --bind "$pod/state" "$image/state"
mount --bind "$pod/secrets" "$image/secrets"
mount --bind "$pod/serviceaccount" "$image/var/run/secrets/kubernetes.io/serviceaccount"
mount --bind "$pod/resolv.conf" "$image/etc/resolv.conf"
# Backup pods also get a work directory and the backup volume.
if [ -d "$pod/work" ]; then mount --bind "$pod/work" "$image/work"; fi
if [ -d "$pod/../backup" ]; then mount --bind "$pod/../backup" "$image/backup"; fi
if [ -d "$pod/../points" ]; then mount --bind "$pod/../points" "$image/points"; fi

chroot=$(command -v chroot)
confine=''
# Drop the capabilities that let root ignore file permissions, which a pod's user does not have.
if [ -e "$pod/../file-modes" ]; then confine="$(command -v setpriv) --bounding-set=-dac_override,-dac_read_search"; fi
PATH=$pod_path
# shellcheck disable=SC2086 # a command and its option, or nothing
exec $confine "$chroot" "$image" "$@"
