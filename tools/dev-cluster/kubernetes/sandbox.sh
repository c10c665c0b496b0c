#!/bin/sh
# Initialises the namespaces of a local cluster with a private /run and the first node's network. Then it becomes the
# init process, which reaps orphans and whose exit stops everything inside.
# Arguments: CLUSTER_DIRECTORY ADDRESS/PREFIX CATATONIT.
set -eu
home=$1 address=$2 catatonit=$3

# Pod mounts and sockets stay in memory. Container logs and CNI state must not mix with the host's.
mount -t tmpfs -o mode=0755 run /run
mount -t tmpfs -o mode=0755 log /var/log
mkdir -p /run/cni /run/lock /var/lib/cni
mount --bind /run/cni /var/lib/cni

# The kubelet changes these settings, which belong to the whole machine: any kernel oops would then reboot it. So it gets copies.
for setting in kernel/panic kernel/panic_on_oops kernel/keys/root_maxkeys kernel/keys/root_maxbytes vm/overcommit_memory vm/panic_on_oom; do
    cat "/proc/sys/$setting" >"/run/${setting##*/}"
    mount --bind "/run/${setting##*/}" "/proc/sys/$setting"
done

# Not every kernel has dummy links. A bridge without ports can hold the node's address too.
ip link set lo up
ip link add eth0 type bridge
ip link set eth0 up
case $address in
    # Skip duplicate address detection: the address is unique, and detection never ends on a bridge without ports.
    *:*) ip address add "$address" dev eth0 nodad && ip -6 route add default dev eth0 ;;
    *) ip address add "$address" dev eth0 && ip route add default dev eth0 ;;
esac
for setting in ipv4/ip_forward ipv6/conf/all/forwarding bridge/bridge-nf-call-iptables bridge/bridge-nf-call-ip6tables; do
    if [ -e "/proc/sys/net/$setting" ]; then echo 1 >"/proc/sys/net/$setting"; fi
done

: >"$home/sandbox-ready"
exec "$catatonit" -P
