name: etcd
description: A highly available etcd cluster on Kubernetes from a StatefulSet and readable shell scripts, without an operator.
# Without this, Pulumi would run the `main` of package.json, which is the library.
main: index.ts
runtime:
  name: nodejs
  options:
    packagemanager: npm
    # Skips the type check, which would take half of a preview's time. Editors and `npm test` run it.
    tsconfig: tsconfig.pulumi.json
# Invalid values are refused at preview, all in one error. "", 0, -1, {} and [] mean "not set" where that is the default.
# `npm run generate` writes this block from components/etcd-cluster/settings/topics.
config:
  replicas:
    default: 3
    description: |-
      Number of members, 1 to 9.
      A change adds or removes one member at a time, without restarts.
  initialClusterSize:
    default: 0
    description: |-
      Number of members that bootstrap the cluster together. The rest join later.
      If not set: the smaller of 3 and replicas.
      A change has no effect after bootstrap.
  name:
    default: infra-etcd-cluster
    description: |-
      Name of the StatefulSet and prefix of all other objects; a DNS label of at most 45 characters.
      A change is refused.
  namespace:
    default: default
    description: |-
      Namespace of the cluster. It must exist.
      A change is refused.
  resources:
    default: {}
    description: |-
      Requests and limits of the etcd container (sizing). For a busy cluster, start with 4 CPUs and 4Gi. Omitted values keep their defaults.
      If not set: requests of 100m CPU and 256Mi memory; a memory limit of 5 times the quota plus 256Mi, at least 1Gi.
      A change restarts one member at a time.
      Example:
        pulumi config set --path resources.limits.cpu 2
  affinity:
    default: soft
    description: |-
      Spread members across nodes: soft (preferred), hard (one member per node) or none.
      A change restarts one member at a time.
  restartTrigger:
    default: ""
    description: |-
      Any value, such as a date, to restart the members.
      A change restarts one member at a time.
  version:
    default: ""
    description: |-
      etcd version: 3.5.37+, 3.6.18+ or 3.7.5+; with allowVulnerableVersion also 3.4.42+, 3.5.32+, 3.6.12+, 3.7.1+.
      If not set: the version in the tag of image, otherwise 3.7.5 in a new stack.
      A change restarts one member at a time; skipping a minor version is refused, and so is a minor downgrade without allowDowngrade.
  allowVulnerableVersion:
    default: false
    description: |-
      Allow a version with known vulnerabilities. Not needed to upgrade from one, or for a recovery or restore.
      A change has no effect by itself.
  allowDowngrade:
    default: false
    description: |-
      Allow a downgrade by one minor version: 3.7 to 3.6, or 3.6 to 3.5. Unset it afterwards.
      A change has no effect by itself.
  image:
    default: ""
    description: |-
      Image with etcd and etcdctl on its PATH. It needs no shell.
      If not set: gcr.io/etcd-development/etcd:v<version>.
      A change restarts one member at a time.
  toolboxImage:
    default: ""
    description: |-
      Image with a static /bin/busybox.
      If not set: docker.io/library/busybox:1.37.0-musl.
      A change restarts one member at a time.
  kubectlImage:
    default: ""
    description: |-
      Image with /bin/kubectl.
      If not set: registry.k8s.io/kubectl:v1.37.4 in a new stack.
      A change restarts one member at a time.
  imagePullPolicy:
    default: IfNotPresent
    description: |-
      Always, IfNotPresent or Never, for all images.
      A change restarts one member at a time.
  imageRegistry:
    default: ""
    description: |-
      Mirror that holds the default images under their full names, as in <imageRegistry>/docker.io/library/busybox. It does not apply to images that you set.
      A change restarts one member at a time.
  etcdFlags:
    default: {}
    description: |-
      etcd flags by name. Flags that the program manages are refused.
      If not set: etcd's defaults, except that snapshot-count, snapshot-catchup-entries and max-wals are sized to fit the memory and the volume.
      A change restarts one member at a time.
      Example:
        pulumi config set --path 'etcdFlags["heartbeat-interval"]' 500
        pulumi config set --path 'etcdFlags["election-timeout"]' 5000
  maxRequestSize:
    default: ""
    description: |-
      Size of the largest put or transaction. For small values, set 64Ki for faster writes and restarts.
      If not set: etcd's 1.5 MiB.
      A change restarts one member at a time.
  enableV2:
    default: false
    description: |-
      Also serve the v2 API, with the same root password. Requires etcd 3.4 or 3.5.
      A change restarts one member at a time.
  imagePullSecrets:
    default: []
    description: |-
      Pull Secrets for a private registry.
      A change restarts one member at a time.
      Example:
        pulumi config set --path 'imagePullSecrets[0]' registry
  tolerations:
    default: []
    description: |-
      Tolerations of the pods.
      A change restarts one member at a time.
      Example:
        pulumi config set --path 'tolerations[0].key' dedicated
        pulumi config set --path 'tolerations[0].operator' Equal
        pulumi config set --path 'tolerations[0].value' etcd
  nodeSelector:
    default: {}
    description: |-
      Labels of the nodes that the pods may run on.
      A change restarts one member at a time.
      Example:
        pulumi config set --path 'nodeSelector["example.org/team"]' platform
  priorityClassName:
    default: ""
    description: |-
      PriorityClass of the pods.
      If not set: the Kubernetes cluster's default.
      A change restarts one member at a time.
  topologySpread:
    default: soft
    description: |-
      Spread members across zones: soft (preferred), hard (a pod stays Pending rather than skew the spread) or none.
      A change restarts one member at a time.
  podLabels:
    default: {}
    description: |-
      Labels of member and Job pods.
      A change restarts one member at a time.
      Example:
        pulumi config set --path 'podLabels["example.org/team"]' platform
  podAnnotations:
    default: {}
    description: |-
      Annotations of member and Job pods.
      A change restarts one member at a time.
      Example:
        pulumi config set --path 'podAnnotations["example.org/team"]' platform
  memberLabels:
    default: {}
    description: |-
      Labels of the member pods only.
      A change restarts one member at a time.
      Example:
        pulumi config set --path 'memberLabels["example.org/team"]' platform
  memberAnnotations:
    default: {}
    description: |-
      Annotations of the member pods only.
      A change restarts one member at a time.
      Example:
        pulumi config set --path 'memberAnnotations["example.org/team"]' platform
  memberAffinity:
    default: {}
    description: |-
      Kubernetes affinity of the member pods only.
      A change restarts one member at a time.
      Example:
        pulumi config set --path 'memberAffinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms[0].matchExpressions[0].key' pool
        pulumi config set --path 'memberAffinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms[0].matchExpressions[0].operator' Exists
  jobLabels:
    default: {}
    description: |-
      Labels of all pods except the members.
      A change is applied in place, without restarts.
      Example:
        pulumi config set --path 'jobLabels["example.org/team"]' platform
  jobAnnotations:
    default: {}
    description: |-
      Annotations of all pods except the members.
      A change is applied in place, without restarts.
      Example:
        pulumi config set --path 'jobAnnotations["example.org/team"]' platform
  jobAffinity:
    default: {}
    description: |-
      Kubernetes affinity of all pods except the members.
      A change is applied in place, without restarts.
      Example:
        pulumi config set --path 'jobAffinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms[0].matchExpressions[0].key' pool
        pulumi config set --path 'jobAffinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms[0].matchExpressions[0].operator' Exists
  commonLabels:
    default: {}
    description: |-
      Additional labels of all objects and pods. PVCs get pvcLabels instead.
      A change restarts one member at a time.
      Example:
        pulumi config set --path 'commonLabels["example.org/team"]' platform
  commonAnnotations:
    default: {}
    description: |-
      Annotations of all objects and pods. PVCs get pvcAnnotations instead.
      A change restarts one member at a time.
      Example:
        pulumi config set --path 'commonAnnotations["example.org/team"]' platform
  helperResources:
    default: {}
    description: |-
      Requests and limits of init containers and Jobs. Omitted values keep their defaults.
      If not set: requests of 50m or 100m CPU and 64Mi to 256Mi memory; memory limits from 128Mi up to etcd's.
      A change restarts one member at a time.
      Example:
        pulumi config set --path helperResources.limits.cpu 2
  podSecurity:
    default: fixed
    description: |-
      User and group of the pods: fixed (65532), or platform to let a platform such as OpenShift assign them.
      A change restarts one member at a time.
  pod:
    default: {}
    description: |-
      Partial PodSpec merged last into all pods. Fields that the scripts depend on are refused.
      A change restarts one member at a time.
      Example:
        pulumi config set --path pod.terminationGracePeriodSeconds 200
  preflightChecks:
    default: true
    description: |-
      Check that the prerequisites exist, that no other stack owns the cluster, and that Kubernetes admits the pods.
      A change has no effect on the cluster.
  storageClass:
    default: ""
    description: |-
      StorageClass of the volumes.
      If not set: the Kubernetes cluster's default class, or no class with storageSelector.
      A change moves the members to new volumes, after a confirmation.
  storageSize:
    default: 1Gi
    description: |-
      Size of each member's volume, at least 256Mi. 5Gi holds etcd's usual quota of 2Gi.
      A change expands the volumes in place, then restarts one member at a time if the quota or a flag derived from the size changes; shrinking needs confirmStorageMigration.
  quotaBackendBytes:
    default: ""
    description: |-
      Database size at which etcd rejects writes; at least 16Mi and less than storageSize.
      If not set: derived from storageSize: 256Mi for 1Gi, at most 2Gi.
      A change restarts one member at a time.
  autoCompaction:
    default: 1h
    description: |-
      How long etcd keeps old revisions: 5m to 168h, a count such as 1000 revisions, or off.
      A change restarts one member at a time.
  storageSelector:
    default: {}
    description: |-
      Labels of existing PersistentVolumes that the PVCs must bind to.
      A change moves the members to new volumes, after a confirmation.
      Example:
        pulumi config set --path 'storageSelector["k8s.cloud/storage-type"]' ceph-rbd
  confirmStorageMigration:
    default: ""
    description: |-
      Confirms that the members give up their volumes for ones with the current storage settings. The preview prints the value. Unset it afterwards.
      A change replaces one member's volume at a time.
  pvcLabels:
    default: {}
    description: |-
      Labels of the members' PVCs. A recreated PVC gets them with the next rollout.
      A change is applied in place, without restarts.
      Example:
        pulumi config set --path 'pvcLabels["example.org/team"]' platform
  pvcAnnotations:
    default: {}
    description: |-
      Annotations of the members' PVCs, applied like pvcLabels after the volumes were provisioned.
      A change is applied in place, without restarts.
      Example:
        pulumi config set --path 'pvcAnnotations["example.org/team"]' platform
  deletePvcsOnDestroy:
    default: false
    description: |-
      Delete the PVCs and their data when the StatefulSet is deleted.
      A change is applied in place, without restarts.
  defragmentation:
    default: off
    description: |-
      Cron schedule in UTC, such as 47 * * * *, for defragmenting the members that need it, or off.
      A change is applied in place, without restarts.
  replaceLostMemberAfter:
    default: off
    description: |-
      How long a member's node must be gone before that member gets a new volume, such as 15m, or off.
      A change is applied in place, without restarts.
  clientServiceType:
    default: ClusterIP
    description: |-
      Type of the client Service: ClusterIP, NodePort or LoadBalancer.
      A change is applied in place.
  nodePort:
    default: 0
    description: |-
      Node port of the client Service, 30000 to 32767. Requires NodePort or LoadBalancer.
      If not set: chosen by Kubernetes.
      A change is applied in place.
  serviceAnnotations:
    default: {}
    description: |-
      Annotations of the client Service.
      A change is applied in place.
      Example:
        pulumi config set --path 'serviceAnnotations["example.org/team"]' platform
  loadBalancerSourceRanges:
    default: []
    description: |-
      CIDR ranges that may connect to the load balancers. Requires LoadBalancer.
      If not set: none.
      A change is applied in place.
      Example:
        pulumi config set --path 'loadBalancerSourceRanges[0]' 192.0.2.0/24
        pulumi config set --path clientServiceType LoadBalancer
  loadBalancerClass:
    default: ""
    description: |-
      Load balancer implementation. Requires LoadBalancer.
      If not set: the Kubernetes cluster's default.
      A change needs an intermediate pulumi up without a load balancer.
  memberServices:
    default: {}
    description: |-
      One Service per member.
      A change is applied in place.
      Example:
        pulumi config set --path memberServices.type NodePort
        pulumi config set --path memberServices.host etcd-%d.example.org
  stableAddresses:
    default: false
    description: |-
      Give the members addresses that survive a restart, which shortens restarts.
      A change restarts one member at a time and changes the output endpoints; after you unset it, the earlier endpoints stop working.
  clientNamespaces:
    default: []
    description: |-
      Namespaces that may reach the client port. Requires ClusterIP or clientCidrs.
      If not set: any namespace.
      A change is applied in place.
      Example:
        pulumi config set --path 'clientNamespaces[0]' apps
  clientCidrs:
    default: []
    description: |-
      CIDR ranges that may reach the client port besides clientNamespaces, for clients on the host network or outside.
      If not set: any address, unless clientNamespaces is set.
      A change is applied in place.
      Example:
        pulumi config set --path 'clientCidrs[0]' 192.0.2.0/24
  monitoringNamespace:
    default: ""
    description: |-
      Namespace that may reach the metrics port, 2381.
      A change is applied in place.
  egress:
    default: open
    description: |-
      Outgoing connections: open, or restricted to DNS, the members and the API server.
      A change is applied in place.
  apiServerCidrs:
    default: []
    description: |-
      CIDR ranges of the Kubernetes API server; pods may reach all their TCP ports. Requires egress: restricted.
      If not set: ports 443 and 6443 on any address.
      A change is applied in place.
      Example:
        pulumi config set --path 'apiServerCidrs[0]' 192.0.2.0/24
        pulumi config set --path egress restricted
  externalHost:
    default: ""
    description: |-
      Host name or IP address that external clients connect to. It goes into the certificate.
      A change is applied in place.
  clusterDomain:
    default: cluster.local
    description: |-
      DNS domain of the Kubernetes cluster.
      A change is refused with TLS; without TLS, it restarts one member at a time and updates the URLs in the member list.
  auth:
    default: true
    description: |-
      Whether clients must log in.
      A change restarts one member at a time.
  authTokenType:
    default: ""
    description: |-
      The kind of login token: simple or jwt.
      If not set: simple in a new stack, or jwt with joinExisting.
      A change restarts one member at a time, and needs care.
  authTokenTtl:
    default: ""
    description: |-
      How long a login token is valid: a simple token after its last use, and a JWT after the login.
      If not set: 24h for simple tokens, 10m for JWTs.
      A change restarts one member at a time.
  rootPassword:
    default: ""
    description: |-
      Root password, 8 to 72 printable ASCII characters. Set it with --secret.
      If not set: generated.
      A change is refused without previousRootPassword, unless it is the current password; with it, the password is rotated, and etcd restarts in one pod at a time.
  previousRootPassword:
    default: ""
    description: |-
      The current password (the output rootPassword), during a rotation. The new password must not contain spaces. Set it with --secret, and unset it after pulumi up succeeds.
      A change lets the members replace this password with rootPassword or the generated one.
  rootPasswordSecret:
    default: ""
    description: |-
      An existing Secret with the root password, instead of rootPassword.
      A change restarts one member at a time, and must keep the password.
  rootPasswordSecretKey:
    default: password
    description: |-
      The key that holds the password in rootPasswordSecret.
      A change restarts one member at a time.
  initialClusterToken:
    default: ""
    description: |-
      Identifies the cluster's data; 1 to 64 characters of A-Z a-z 0-9 . _ -.
      If not set: generated.
      A change is refused.
  jwtKeyGeneration:
    default: 0
    description: |-
      With authTokenType: jwt: generation of the key that signs login tokens. Raise it to rotate the key.
      A change restarts one member at a time.
  clients:
    default: {}
    description: |-
      etcd users for applications, by name.
      A change is applied in place. If it takes access away, etcd then restarts in one pod at a time.
      Example:
        pulumi config set --path 'clients.orders.access[0].prefix' /orders/
  tls:
    default: generated
    description: |-
      Source of the certificates: generated (a private CA, renewed by pulumi up), secret (from tlsSecret), cert-manager, or off for plain HTTP.
      A change needs tlsMigration.
  tlsSecret:
    default: ""
    description: |-
      With tls: secret: an existing Secret with ca.crt, tls.crt and tls.key.
      A change needs tlsMigration.
  tlsIssuer:
    default: ""
    description: |-
      With tls: cert-manager: the issuer, as the NAME of an Issuer, ClusterIssuer/NAME or KIND.GROUP/NAME.
      If not set: a private CA that cert-manager creates.
      A change needs tlsMigration.
  tlsClientAuth:
    default: false
    description: |-
      Require client certificates signed by the CA (mTLS). The common name is the etcd user.
      A change restarts one member at a time.
  tlsExtraNames:
    default: []
    description: |-
      More host names and IP addresses for the members' certificate.
      A change is applied in place, without restarts; the new certificate is served within a minute or two.
      Example:
        pulumi config set --path 'tlsExtraNames[0]' etcd.example.org
  tlsLifetime:
    default: ""
    description: |-
      With tls: generated or tls: cert-manager: how long the members' and the clients' certificates are valid.
      If not set: 365d with cert-manager, otherwise 4y in a new stack.
      A change is applied in place, without restarts, unless the generated CA must be reissued because it would expire first.
  tlsKeyAlgorithm:
    default: ""
    description: |-
      With tls: cert-manager: the members' and the clients' keys: ECDSA-256, ECDSA-384, RSA-2048, RSA-3072 or RSA-4096.
      If not set: ECDSA-256.
      A change is applied in place, without restarts; cert-manager reissues the certificates with new keys.
  tlsCaGenerations:
    default: []
    description: |-
      With tls: generated: the CA generations. The first signs, and all are trusted. To rotate the CA, apply [1,2], [2,1] and [2] in turn. With cert-manager: one number, which only a TLS migration changes.
      If not set: [1].
      A change restarts one member at a time; a step that would break trust between members is refused.
      Example:
        pulumi config set --path 'tlsCaGenerations[0]' 1
        pulumi config set --path 'tlsCaGenerations[1]' 2
  tlsMigration:
    default: {}
    description: |-
      The stage and the previous settings while you turn TLS on or change its source.
      A change restarts one member at a time; skipping a stage is refused.
      Example:
        pulumi config set --path tlsMigration.stage prepare
        pulumi config set --path tlsMigration.from off
  recoverFrom:
    default: -1
    description: |-
      Ordinal of the member to recover from after a lost quorum. Unset it afterwards.
      If not set: 0 with recoverSnapshot.
      A change requests one recovery, which is refused while the cluster has a quorum unless confirmRollback is set.
  recoverSnapshot:
    default: ""
    description: |-
      Restores backup:latest, backup:TIME, backup:REVISION, backup:NAME, or a snapshot file on the volume of the member recoverFrom. The request runs once, and may then stay.
      A change requests a new recovery.
  recoverStore:
    default: {}
    description: |-
      Another store to restore from, and the name of the cluster in it. It is only read.
      A change is applied in place, without restarts.
      Example:
        pulumi config set --path recoverStore.volume production-backups
  confirmRollback:
    default: ""
    description: |-
      Confirms that recoverSnapshot replaces the keys of a serving cluster, the data of a running member, or newer data in the store. pulumi up prints the value, which works once.
      A change stops client writes, restores and takes a safety backup, if the value matches.
  acceptVolumes:
    default: ""
    description: |-
      Any new value, such as a date. Confirms that all volumes were rolled back on purpose.
      A change starts a recovery from the newest of the fenced volumes.
  confirmEmptyCluster:
    default: ""
    description: |-
      Confirms that a stack starts without data, although it has had a cluster or its store may have backups. pulumi up prints the value, which works once.
      A change bootstraps an empty cluster, if the value matches and all volumes are empty.
  confirmKeptVolumes:
    default: ""
    description: |-
      Confirms that a new stack continues with the data that pulumi destroy has kept. pulumi up prints the value, which works only for those PVCs.
      A change starts the members on the PVCs that it names, and gives root this stack's password.
  adopt:
    default: false
    description: |-
      Adopt a running StatefulSet of the same name, with its data. Auth stays unchanged until you unset this.
      A change restarts one member at a time; unsetting it enables auth.
  joinExisting:
    default: []
    description: |-
      Client URLs of a running etcd cluster to join instead of bootstrapping. Auth stays unchanged until you unset this.
      A change restarts one member at a time; while it is set, the peer port is open to everyone and pulumi destroy is refused.
      Example:
        pulumi config set --path 'joinExisting[0]' 'http://etcd-0.etcd.old.svc:2379'
        pulumi config set --path tls off
  backup:
    default: {}
    description: |-
      Backups on a schedule to an existing volume, s3 or gcs bucket, or azure container.
      A change is applied in place, without restarts.
      Example:
        pulumi config set --path backup.schedule '0 * * * *'
        pulumi config set --path backup.volume etcd-backups
  monitoring:
    default: {}
    description: |-
      Alerts and a dashboard for the Prometheus operator and Grafana. Requires monitoringNamespace.
      A change is applied in place, without restarts.
      Example:
        pulumi config set --path monitoring.enabled true
        pulumi config set --path monitoringNamespace monitoring
