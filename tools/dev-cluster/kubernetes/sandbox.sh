#!/bin/sh
# First steps inside the namespaces of a local cluster: a /run of its own, the node's network. Then it becomes the process that
# reaps whatever loses its parent, and whose end is the end of everything inside.
# Arguments: folder of the cluster, address of the node with its prefix, catatonit.
set -eu
home=$1 address=$2 catatonit=$3

# A pod's mounts and sockets go into memory; containers' logs and CNI's notes must not meet those of the host.
mount -t tmpfs -o mode=0755 run /run
mount -t tmpfs -o mode=0755 log /var/log
mkdir -p /run/cni /run/lock /var/lib/cni
mount --bind /run/cni /var/lib/cni

# No dummy links everywhere: a bridge without ports holds the node's address as well.
ip link set lo up
ip link add eth0 type bridge
ip link set eth0 up
case $address in
    # Nobody else can have it, and a bridge without ports would never find that out.
    *:*) ip address add "$address" dev eth0 nodad && ip -6 route add default dev eth0 ;;
    *) ip address add "$address" dev eth0 && ip route add default dev eth0 ;;
esac
for setting in ipv4/ip_forward ipv6/conf/all/forwarding bridge/bridge-nf-call-iptables bridge/bridge-nf-call-ip6tables; do
    if [ -e "/proc/sys/net/$setting" ]; then echo 1 >"/proc/sys/net/$setting"; fi
done

: >"$home/sandbox-ready"
exec "$catatonit" -P
