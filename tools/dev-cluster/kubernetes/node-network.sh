#!/bin/sh
# Creates the network namespace of an additional node, inside the cluster's namespaces. The node gets a link to the
# bridge that has the first node's address, and direct routes to the pods of every other node.
# Arguments: NAME ADDRESS/PREFIX POD_SUBNET FIRST_NODE_ADDRESS, then "SUBNET ADDRESS" for each other node.
set -eu
name=$1 address=$2 subnet=$3 first=$4
shift 4

ip netns add "$name"
ip link add "$name" type veth peer name eth0 netns "$name"
ip link set "$name" master eth0 up
ip -n "$name" link set lo up
ip -n "$name" link set eth0 up
case $address in
    *:*) ip -n "$name" address add "$address" dev eth0 nodad ;;
    *) ip -n "$name" address add "$address" dev eth0 ;;
esac
ip -n "$name" route add default via "$first"
nsenter --net="/run/netns/$name" sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward; echo 1 >/proc/sys/net/ipv6/conf/all/forwarding'
ip route add "$subnet" via "${address%/*}"
for other; do
    # shellcheck disable=SC2086 # two words
    set -- $other
    ip -n "$name" route add "$1" via "$2"
done
