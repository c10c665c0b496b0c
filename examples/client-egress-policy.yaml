# Lets the pods of a namespace that denies egress reach DNS and etcd.
# Replace NAMESPACE with the etcd namespace, and apply this file in the clients' namespace.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: to-etcd
spec:
  podSelector: {}
  policyTypes: [Egress]
  egress:
    - ports:
        - { protocol: UDP, port: 53 }
        - { protocol: TCP, port: 53 }
        - { protocol: UDP, port: 5353 }
        - { protocol: TCP, port: 5353 }
    - to:
        - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: NAMESPACE } }
          podSelector: { matchLabels: { app: etcd } }
      ports:
        - { protocol: TCP, port: 2379 }
