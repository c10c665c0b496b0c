# A vector database's metadata store, tuned for slow disks and networks.
image:
  tag: 3.6.4
replicaCount: 1
auth:
  rbac:
    create: false
persistence:
  size: 10Gi
autoCompactionMode: revision
autoCompactionRetention: "1000"
extraEnvVars:
  - name: ETCD_QUOTA_BACKEND_BYTES
    value: "4294967296"
  - name: ETCD_HEARTBEAT_INTERVAL
    value: "500"
  - name: ETCD_ELECTION_TIMEOUT
    value: "25000"
