name: etcd-from-go
description: An etcd cluster with one application user.
runtime: go
packages:
  etcd-cluster: ../../components
