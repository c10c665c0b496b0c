#!/bin/sh
# Writes a key and reads it back. Expects the client Secret mounted at /etcd.
ETCDCTL_ENDPOINTS="$(cat /etcd/endpoints)"
ETCDCTL_USER="$(cat /etcd/username)"
ETCDCTL_PASSWORD="$(cat /etcd/password)"
export ETCDCTL_ENDPOINTS ETCDCTL_USER ETCDCTL_PASSWORD ETCDCTL_CACERT=/etcd/ca.crt

etcdctl put /orders/sh paid
etcdctl get /orders/sh --print-value-only
