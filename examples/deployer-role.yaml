# The least that an account needs to deploy and operate the cluster in one namespace. The built-in role `admin` includes all of it.
#   kubectl -n NAMESPACE apply -f deployer-role.yaml
#   kubectl -n NAMESPACE create rolebinding etcd-deployer --role etcd-deployer --serviceaccount NAMESPACE:ACCOUNT
# docs/production.md, 'Permissions', lists the features that need more.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: etcd-deployer
rules:
  # The objects that Pulumi manages. Without list and watch, the provider's waits hang.
  - apiGroups: [""]
    resources: [configmaps, secrets, serviceaccounts, services]
    verbs: &manage [get, list, watch, create, patch, delete]
  - apiGroups: [apps]
    resources: [statefulsets, deployments]
    verbs: *manage
  - apiGroups: [batch]
    resources: [jobs, cronjobs]
    verbs: *manage
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: *manage
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: *manage
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [roles, rolebindings]
    verbs: *manage
  # The provider watches these while it waits.
  - apiGroups: [""]
    resources: [pods, events, endpoints]
    verbs: [get, list, watch]
  # The preflight checks and the command read the quotas, and create a pod in a dry run.
  - apiGroups: [""]
    resources: [resourcequotas]
    verbs: [list]
  - apiGroups: [""]
    resources: [pods]
    verbs: [create]
  # The pods' Roles grant the rest, and Kubernetes lets an account grant only what it has.
  - apiGroups: [""]
    resources: [pods]
    verbs: [delete]
  - apiGroups: [""]
    resources: [pods/eviction]
    verbs: [create]
  - apiGroups: [""]
    resources: [pods/exec]
    verbs: [get, create]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [get, patch]
  - apiGroups: [""]
    resources: [events]
    verbs: [create, update]
  - apiGroups: [apps]
    resources: [controllerrevisions]
    verbs: [get]
  # Only the command etcd-cluster needs the rest. Leave it out for an account that only deploys, unless you set replaceLostMemberAfter.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [list, delete]
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [update]
  - apiGroups: [""]
    resources: [pods/log]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods/portforward]
    verbs: [get, create]
