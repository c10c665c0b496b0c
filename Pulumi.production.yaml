# Settings for production; see docs/production.md, 'Production checklist'. Pulumi reads this file only for a stack named "production".
# To check a stack against the production rules, see docs/production.md, 'Policy pack'.
config:
  # The Kubernetes cluster: a context of your kubeconfig.
  # kubernetes:context: NAME
  # The namespace for etcd. It must exist, and cannot change later.
  # namespace: etcd
  # Three members tolerate one failure. Five tolerate two, but every write then waits for three members.
  replicas: 3
  # One member per node, so that a node failure takes down at most one member. Needs as many nodes as members.
  affinity: hard
  # With three zones, the cluster survives the loss of any one. Pods stay Pending unless nodes have the label topology.kubernetes.io/zone.
  # topologySpread: hard
  # Disk latency limits etcd's speed, so use local or provisioned SSDs. Changing the class later takes a storage migration.
  # storageClass: fast-ssd
  # Holds two copies of the database plus the WAL. Volumes can grow later; shrinking takes a storage migration.
  storageSize: 5Gi
  # etcd rejects writes when the database reaches this size. 2Gi is etcd's own default.
  quotaBackendBytes: 2Gi
  # A starting point from etcd's documentation. There is no CPU limit, because throttling delays heartbeats and causes elections.
  # 4Gi holds about 15 million keys or revisions.
  resources:
    requests:
      cpu: "4"
      memory: 4Gi
    limits:
      memory: 4Gi
  # Members are evicted last and can preempt other pods. Create the class first: see docs/production.md, 'Dedicated nodes'.
  # priorityClassName: etcd
  # Only `pulumi up` renews generated certificates, so run it at least once a year. `tls: cert-manager` renews them automatically.
  tls: generated
  # Each application gets its own user, and a Secret with the login in its namespace, which must exist. See docs/clients.md.
  clients:
    app:
      namespace: apps
      access:
        - prefix: /app/
  # Only these namespaces can reach the client port, provided that the network enforces NetworkPolicies.
  clientNamespaces:
    - apps
  # The namespace that Prometheus runs in.
  monitoringNamespace: monitoring
  # Only a backup helps if all volumes are lost or deleted by mistake. The preview refuses this until you name your bucket and its region.
  # For the Secret, the other stores and encryption, see docs/backups.md.
  backup:
    schedule: "0 * * * *"
    s3:
      bucket: ""
      # For a store other than AWS, add its endpoint, and delete the region unless that store needs one.
      region: ""
      secret: etcd-store
  # Returns unused database pages to the volumes. Choose a minute without a backup.
  defragmentation: "47 * * * *"
  # If no put or transaction is larger than this, writes and restarts are faster: see docs/production.md, 'Small values'.
  # maxRequestSize: 64Ki
  # Alerts and a dashboard. Needs the Prometheus operator.
  monitoring:
    enabled: true
    # By default, kube-prometheus-stack ignores objects that lack the name of its Helm release. `etcd-cluster doctor` prints the label.
    # labels:
    #   release: kube-prometheus-stack
