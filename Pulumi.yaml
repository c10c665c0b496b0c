name: etcd
description: A highly available etcd cluster on Kubernetes from a StatefulSet and readable shell scripts, without an operator.
runtime:
  name: nodejs
  options:
    packagemanager: npm
    # Does without the type check, which takes half of the time of a preview: editors and `npm test` make it.
    tsconfig: tsconfig.pulumi.json
# Bad values are refused at preview, all of them in one message. "", 0, {} and [] mean "not set" where that is the default.
# The block is made by `npm run generate` from components/etcd-cluster/config/settings/.
config:
  replicas:
    type: integer
    default: 3
    description: Number of members, 1 to 9; an even number is a warning, as it tolerates no more failures than the odd one below it. A change joins or removes members one at a time, and restarts nobody.
  initialClusterSize:
    type: integer
    default: 0
    description: Members that form the cluster together on the very first start; the others join one by one. 0 means the smaller of 3 and replicas. A change has no effect after formation.
  name:
    type: string
    default: infra-etcd-cluster
    description: Name of the StatefulSet and prefix of everything else, a DNS label of at most 52 characters. A change is refused.
  namespace:
    type: string
    default: default
    description: An existing namespace. A change is refused.
  resources:
    type: object
    default: {}
    description: Requests and limits of the etcd container (sizing); for a busy cluster start at 4 CPU and 4Gi. What is not set keeps its default. {} means requests 100m CPU and 256Mi memory; memory limit 768Mi above the quota, at least 1Gi. A change restarts one member at a time.
  affinity:
    type: string
    default: soft
    description: "Spread over nodes: soft (prefer), hard (one node a member) or none. A change restarts one member at a time."
  version:
    type: string
    default: ""
    description: "etcd version: 3.5.33+, 3.6.14+ or 3.7.1+; with allowVulnerableVersion also 3.4.42+, 3.5.32+, 3.6.12+. Empty means what the tag of image says, else 3.6.16. A change restarts one member at a time; more than one minor up is refused, and a minor down without allowDowngrade."
  allowVulnerableVersion:
    type: boolean
    default: false
    description: Whether version may be one with known vulnerabilities. A cluster that runs such a version can be upgraded without it. A change has no effect by itself.
  allowDowngrade:
    type: boolean
    default: false
    description: Whether version may be one minor below what members run, 3.6 after 3.7 or 3.5 after 3.6. Take it out again afterwards. A change has no effect by itself.
  image:
    type: string
    default: ""
    description: Image with etcd and etcdctl on its path; needs no shell. Empty means gcr.io/etcd-development/etcd:v<version>. A change restarts one member at a time.
  toolboxImage:
    type: string
    default: ""
    description: "Image with a static busybox at /bin/busybox: the shell and the tools of the scripts. Empty means docker.io/library/busybox:1.37.0-musl. A change restarts one member at a time."
  kubectlImage:
    type: string
    default: ""
    description: "Image with kubectl at /bin/kubectl: the scripts' client of the API server. Empty means registry.k8s.io/kubectl:v1.34.4. A change restarts one member at a time."
  imagePullPolicy:
    type: string
    default: IfNotPresent
    description: Always, IfNotPresent or Never, for all images. A change restarts one member at a time.
  imageRegistry:
    type: string
    default: ""
    description: A mirror that has the default images under their whole names, e.g. <imageRegistry>/docker.io/library/busybox. An image that is set itself is taken as it is. Empty means none. A change restarts one member at a time.
  etcdFlags:
    type: object
    default: {}
    description: Flags of etcd by name, such as heartbeat-interval (pulumi config set --path 'etcdFlags["heartbeat-interval"]' 500); those that the program owns are refused. {} means etcd's own, but for snapshot-count, snapshot-catchup-entries and max-wals, which follow memory and volume. A change restarts one member at a time.
  enableV2:
    type: boolean
    default: false
    description: Whether members also serve the API of version 2, behind the same password. Only etcd 3.4 and 3.5 have it. A change restarts one member at a time.
  imagePullSecrets:
    type: array
    items:
      type: string
    default: []
    description: Secrets of the namespace with the login to a private registry (pulumi config set --path 'imagePullSecrets[0]' registry). [] means none. A change restarts one member at a time.
  tolerations:
    type: array
    items:
      type: object
    default: []
    description: Taints of nodes on which the pods may run all the same, as in a pod. [] means none. A change restarts one member at a time.
  nodeSelector:
    type: object
    default: {}
    description: Labels of the nodes on which the pods may run. {} means none. A change restarts one member at a time.
  priorityClassName:
    type: string
    default: ""
    description: "PriorityClass of the pods: what the scheduler evicts for them, and they for others. Empty means that of the Kubernetes cluster. A change restarts one member at a time."
  topologySpread:
    type: string
    default: soft
    description: "Spread over zones, beside that over nodes: soft (prefer), hard (a member waits rather than make it uneven) or none. A change restarts one member at a time."
  podLabels:
    type: object
    default: {}
    description: Labels of the pods, beside those of the program. {} means none. A change restarts one member at a time.
  podAnnotations:
    type: object
    default: {}
    description: Annotations of the pods; also to let a service mesh in, which is kept out by default. {} means none. A change restarts one member at a time.
  commonLabels:
    type: object
    default: {}
    description: Labels of all objects and pods, as some clusters demand; volume claims keep what they have. {} means none. A change restarts one member at a time.
  helperResources:
    type: object
    default: {}
    description: "Requests and limits of everything beside etcd: init containers and Jobs. What is not set keeps its default. {} means 10m CPU and 16Mi to 64Mi memory, limit 128Mi to 256Mi memory. A change restarts one member at a time."
  podSecurity:
    type: string
    default: fixed
    description: "User and group of the pods: fixed (65532) or platform, which leaves them to the cluster, as OpenShift wants it. A change restarts one member at a time."
  pod:
    type: object
    default: {}
    description: "A part of a PodSpec that is laid over all pods, last of all: sidecars, volumes, host aliases, security contexts. What the scripts own is refused. {} means none. A change restarts one member at a time."
  storageClass:
    type: string
    default: ""
    description: Storage class of the volumes. Empty means the Kubernetes cluster's default class; with a storageSelector, none. A change is refused.
  storageSize:
    type: string
    default: 1Gi
    description: Size of each member's volume, 256Mi or more. The default is for a trial; take 5Gi for data that grows, as that holds etcd's usual 2 GiB. A change to a larger one enlarges the volumes in place, then restarts one member at a time where the quota follows; to a smaller one is refused.
  quotaBackendBytes:
    type: string
    default: ""
    description: "Size of the database at which etcd stops writes, 16Mi or more and less than storageSize. Empty means what the volume has room for: 256Mi of 1Gi, at most 2Gi. A change restarts one member at a time."
  autoCompaction:
    type: string
    default: 1h
    description: How long etcd keeps what was overwritten or deleted, from 5m to 168h, or off. A change restarts one member at a time.
  defragmentation:
    type: string
    default: off
    description: "When members give back to their volumes what their databases do not use any more, where that is much: as cron has it, in UTC, such as 47 * * * *, or off. A change is made in place; no member is touched."
  storageSelector:
    type: object
    default: {}
    description: 'Labels of PersistentVolumes made beforehand that the claims bind to, e.g. k8s.cloud/storage-type: ceph-rbd (pulumi config set --path ''storageSelector["k8s.cloud/storage-type"]'' ceph-rbd). {} means none. A change is refused.'
  clientServiceType:
    type: string
    default: ClusterIP
    description: "Type of the client Service: ClusterIP, NodePort or LoadBalancer. A change is made in place."
  nodePort:
    type: integer
    default: 0
    description: Port on every node, 30000 to 32767; only with NodePort or LoadBalancer. 0 means chosen by Kubernetes. A change is made in place.
  serviceAnnotations:
    type: object
    default: {}
    description: Annotations of the client Service, by which clouds take settings of a balancer. {} means none. A change is made in place.
  loadBalancerSourceRanges:
    type: array
    items:
      type: string
    default: []
    description: Addresses from which the balancer takes connections; only with LoadBalancer. [] means from everywhere. A change is made in place.
  loadBalancerClass:
    type: string
    default: ""
    description: Who makes the balancer; only with LoadBalancer. Empty means the Kubernetes cluster's. A change needs a pulumi up without any balancer in between, as Kubernetes refuses it otherwise.
  memberServices:
    type: object
    default: {}
    description: A Service for each member, for clients outside that balance by themselves (pulumi config set --path memberServices.type LoadBalancer). {} means none. A change is made in place.
  clientNamespaces:
    type: array
    items:
      type: string
    default: []
    description: Namespaces from which clients may connect, by NetworkPolicy; only with ClusterIP (pulumi config set --path 'clientNamespaces[0]' apps). [] means from everywhere. A change is made in place.
  monitoringNamespace:
    type: string
    default: ""
    description: Namespace whose pods may read the metrics port, 2381, by NetworkPolicy. Empty means none. A change is made in place.
  egress:
    type: string
    default: open
    description: "What pods may connect to, by NetworkPolicy: open, nothing is limited; restricted, DNS, the members, and the API server at the addresses that apiServerCidrs gives. A change is made in place."
  apiServerCidrs:
    type: array
    items:
      type: string
    default: []
    description: Addresses of the Kubernetes API server, all TCP ports of them; only with egress restricted. [] means ports 443 and 6443 everywhere. A change is made in place.
  externalHost:
    type: string
    default: ""
    description: Host name or address under which clients outside reach a node or balancer, for the output externalEndpoint and for the certificate. Empty means none. A change is made in place.
  clusterDomain:
    type: string
    default: cluster.local
    description: DNS domain of the Kubernetes cluster. A change is refused with TLS; without it, it restarts one member at a time, and URLs in the member list follow.
  rootPassword:
    type: string
    default: ""
    description: Password of etcd's user root, 8 to 72 printable ASCII characters; set it with --secret. Empty means generated. A change is refused without previousRootPassword; with it, the password is rotated, without a restart.
  previousRootPassword:
    type: string
    default: ""
    description: "While rootPassword is rotated: the one that etcd has now (the output rootPassword); the new one has no space. Set it with --secret, take it out when pulumi up has succeeded. Empty means none. A change has no effect by itself."
  rootPasswordSecret:
    type: string
    default: ""
    description: An existing Secret with the password of user root, key password, instead of rootPassword; rotated by its own key previous. Empty means none. A change is refused.
  initialClusterToken:
    type: string
    default: ""
    description: Identity of the cluster's data, 1 to 64 of A-Z a-z 0-9 . _ -; with it, volumes that were kept come back. Empty means generated. A change is refused.
  jwtKeyGeneration:
    type: integer
    default: 0
    description: Number of the key that signs login tokens; raise it for another key. A change restarts one member at a time.
  clients:
    type: object
    default: {}
    description: Users for applications by name, each with its rights and a Secret (pulumi config set --path 'clients.orders.access[0].prefix' /orders/). {} means none. A change is made in place; no member is touched.
  tls:
    type: string
    default: generated
    description: "TLS for clients and between members: generated (a CA of the cluster's own, renewed by pulumi up), secret (that of tlsSecret), cert-manager (made and renewed by it), or off for plain HTTP. A change is refused."
  tlsSecret:
    type: string
    default: ""
    description: "With tls: secret: an existing Secret with ca.crt, tls.crt and tls.key. Empty means none. A change is refused; new content of the Secret is taken up without a restart."
  tlsIssuer:
    type: string
    default: ""
    description: "With tls: cert-manager, who issues the certificate: the NAME of an Issuer, ClusterIssuer/NAME, or KIND.GROUP/NAME. Empty means a CA of the cluster's own, made by cert-manager. A change is refused."
  tlsClientAuth:
    type: boolean
    default: false
    description: Whether clients must show a certificate of the CA; its common name is then the etcd user. A change restarts one member at a time.
  tlsCaGenerations:
    type: array
    items:
      type: integer
    default: []
    description: "With tls: generated, its CAs by number: the first signs, all are trusted. Exchange by [1,2], [2,1], [2], each with a pulumi up. [] means [1]. A change restarts one member at a time; a step that members cannot follow is refused."
  recoverFrom:
    type: integer
    default: -1
    description: "One-shot: the ordinal whose data survived a lost quorum. Take it out again afterwards. -1 means none. A change makes the cluster go on from there; refused while a quorum lives."
  recoverSnapshot:
    type: string
    default: ""
    description: "With recoverFrom: what to go on from instead of that ordinal's data: a backup (backup:latest, backup:TIME, backup:NAME), or a snapshot in the root of its volume, by its file name. Take it out again together with recoverFrom. Empty means none. A change is a new request."
  acceptVolumes:
    type: string
    default: ""
    description: "One-shot: volumes went back in time on purpose, all of them; members that are held for it start on them as they are. Empty means none. A change lets members that are held start; others do not notice."
  adopt:
    type: boolean
    default: false
    description: "One-shot: takes over a running StatefulSet of this name that was made by hand, with its data. Auth stays as it is until this is taken out again. A change restarts one member at a time; taking it out turns auth on."
  joinExisting:
    type: array
    items:
      type: string
    default: []
    description: "One-shot: client URLs of a running etcd that the members join, instead of forming a cluster. Auth stays as it is until this is taken out again. [] means none. A change restarts one member at a time, and opens the peer port to everybody as long as it is set."
  backup:
    type: object
    default: {}
    description: Backups by a schedule into an existing volume, an s3 bucket or an azure container, each restored once and compared with the members before it counts (pulumi config set --path backup.schedule '0 * * * *'). {} means none. A change is made in place; no member is touched.
  monitoring:
    type: object
    default: {}
    description: Alerts and a dashboard for the Prometheus operator and Grafana (pulumi config set --path monitoring.enabled true); needs monitoringNamespace. {} means none. A change is made in place; no member is touched.
