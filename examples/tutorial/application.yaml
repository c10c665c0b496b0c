# The tutorial's application. It is etcdctl, logged in with the Secret of the client "orders", and it watches that client's keys.
apiVersion: v1
kind: Pod
metadata:
  name: orders
spec:
  terminationGracePeriodSeconds: 1
  securityContext:
    runAsNonRoot: true
    runAsUser: 65532
    seccompProfile: { type: RuntimeDefault }
  containers:
    - name: orders
      image: gcr.io/etcd-development/etcd:v3.7.5
      command: [etcdctl, watch, --prefix, /orders/]
      env:
        - name: ETCDCTL_ENDPOINTS
          valueFrom: { secretKeyRef: { name: infra-etcd-cluster-client-orders, key: endpoints } }
        - name: ETCDCTL_USER
          valueFrom: { secretKeyRef: { name: infra-etcd-cluster-client-orders, key: username } }
        - name: ETCDCTL_PASSWORD
          valueFrom: { secretKeyRef: { name: infra-etcd-cluster-client-orders, key: password } }
        - { name: ETCDCTL_CACERT, value: /etcd/ca.crt }
        - { name: ETCDCTL_DIAL_TIMEOUT, value: 30s }
        - { name: ETCDCTL_COMMAND_TIMEOUT, value: 30s }
      volumeMounts:
        - { name: etcd, mountPath: /etcd, readOnly: true }
      securityContext:
        allowPrivilegeEscalation: false
        capabilities: { drop: [ALL] }
  volumes:
    - name: etcd
      secret: { secretName: infra-etcd-cluster-client-orders }
