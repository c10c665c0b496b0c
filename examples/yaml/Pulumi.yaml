name: etcd-from-yaml
description: An etcd cluster with one application user.
runtime: yaml
packages:
  etcd-cluster: ../../components
config:
  namespace: { type: string, default: default }
  replicas: { type: integer, default: 3 }
resources:
  etcd:
    type: etcd-cluster:EtcdCluster
    properties:
      namespace: ${namespace}
      replicas: ${replicas}
      clients:
        orders:
          access: [{ prefix: /orders/ }]
outputs:
  endpoint: ${etcd.endpoint}
  username: ${etcd.clients.orders.username}
