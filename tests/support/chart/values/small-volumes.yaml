# A storage system's own etcd: small volumes under a large quota, on chosen nodes.
image:
  tag: 3.6.4
  pullSecrets: [registry]
replicaCount: 3
auth:
  rbac:
    create: false
persistence:
  size: 2Gi
resources:
  limits:
    memory: 512Mi
nodeSelector:
  kubernetes.io/os: linux
tolerations:
  - key: storage
    operator: Equal
    value: "true"
    effect: NoSchedule
affinity:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms:
        - matchExpressions:
            - key: storage-tier
              operator: NotIn
              values: ["0", "1"]
extraEnvVars:
  - name: ETCD_QUOTA_BACKEND_BYTES
    value: "8589934592"
