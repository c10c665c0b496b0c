# A small S3 server with the bucket "backups", for the tutorial. Do not keep real backups in it: they are lost with its pod.
# It takes its access keys from the Secret "s3-keys".
apiVersion: v1
kind: Service
metadata:
  name: s3-server
spec:
  selector: { app: s3-server }
  ports:
    - port: 7070
---
apiVersion: v1
kind: Pod
metadata:
  name: s3-server
  labels: { app: s3-server }
spec:
  terminationGracePeriodSeconds: 1
  securityContext:
    runAsNonRoot: true
    runAsUser: 65532
    seccompProfile: { type: RuntimeDefault }
  containers:
    - name: s3-server
      image: ghcr.io/versity/versitygw:v1.8.0
      # The server treats each directory in /buckets as a bucket.
      command: [versitygw, --port, ":7070", --quiet, posix, --sidecar, /metadata, /buckets]
      env:
        - name: ROOT_ACCESS_KEY
          valueFrom: { secretKeyRef: { name: s3-keys, key: AWS_ACCESS_KEY_ID } }
        - name: ROOT_SECRET_KEY
          valueFrom: { secretKeyRef: { name: s3-keys, key: AWS_SECRET_ACCESS_KEY } }
      readinessProbe:
        tcpSocket: { port: 7070 }
        periodSeconds: 2
      volumeMounts:
        - { name: buckets, mountPath: /buckets }
        - { name: backups, mountPath: /buckets/backups }
        - { name: metadata, mountPath: /metadata }
      securityContext:
        allowPrivilegeEscalation: false
        capabilities: { drop: [ALL] }
  volumes:
    - { name: buckets, emptyDir: {} }
    - { name: backups, emptyDir: {} }
    - { name: metadata, emptyDir: {} }
