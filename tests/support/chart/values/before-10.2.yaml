# A release before 10.2, with its defaults: the health check is the liveness probe, and a hook removes a member that stops.
image:
  tag: 3.5.14
replicaCount: 3
auth:
  rbac:
    create: true
removeMemberOnContainerTermination: true
customLivenessProbe:
  exec:
    command: [/opt/bitnami/scripts/etcd/healthcheck.sh]
