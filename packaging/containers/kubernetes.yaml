# One institution's node. Enter your image twice, and see docs/containers.md, "In Kubernetes".
#
# Never restore a snapshot of the volume cairn-data: with an old copy, the node could vote and sign twice, so it stops.
# Use the backups.
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: cairn }
spec:
  # Never more: two nodes must not run with the same keys.
  replicas: 1
  serviceName: cairn-members
  # A node is not ready until enough other members run.
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: cairn } }
  template:
    metadata: { labels: { app: cairn } }
    spec:
      automountServiceAccountToken: false
      # Kubernetes would set a variable CAIRN_… for each service.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext: { runAsUser: 990, runAsGroup: 990, fsGroup: 990, fsGroupChangePolicy: OnRootMismatch }
      containers:
        - name: node
          image: registry.example/cairn
          env:
            - { name: CAIRN_NETWORK_KEY, value: /keys/network.key }
            - { name: CAIRN_COSIGN_KEY, value: /keys/cosign.key }
            - { name: CAIRN_METRICS, value: "0.0.0.0:7701" }
          resources: { limits: { memory: 2Gi } }
          securityContext: { readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          # These ask through the operator's socket, which a surge does not reach. It opens after the databases.
          startupProbe: { exec: { command: [cairn-node, status, --alive] }, timeoutSeconds: 10, failureThreshold: 360 }
          livenessProbe: { exec: { command: [cairn-node, status, --alive] }, timeoutSeconds: 10, failureThreshold: 6 }
          # With [tls] in node.toml, add `scheme: HTTPS`.
          readinessProbe: { httpGet: { path: /readyz, port: 7401 }, timeoutSeconds: 10 }
          volumeMounts:
            - { name: settings, mountPath: /etc/cairn, readOnly: true }
            - { name: keys, mountPath: /keys, readOnly: true }
            - { name: data, mountPath: /data }
      volumes:
        - { name: settings, configMap: { name: cairn } }
        - { name: keys, secret: { secretName: cairn, defaultMode: 0440 } }
        - { name: data, persistentVolumeClaim: { claimName: cairn-data } }
---
apiVersion: batch/v1
kind: CronJob
metadata: { name: cairn-backup }
spec:
  schedule: "30 2 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      activeDeadlineSeconds: 82800
      template:
        spec:
          restartPolicy: OnFailure
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext: { runAsUser: 990, runAsGroup: 990, fsGroup: 990, fsGroupChangePolicy: OnRootMismatch }
          # It uses the node's volume and socket, so it runs on the same machine.
          affinity:
            podAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                - { labelSelector: { matchLabels: { app: cairn } }, topologyKey: kubernetes.io/hostname }
          containers:
            - name: backup
              image: registry.example/cairn
              args: [backup, --to, /backup, --keep-days, "30"]
              securityContext: { readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
              volumeMounts:
                - { name: settings, mountPath: /etc/cairn, readOnly: true }
                - { name: data, mountPath: /data }
                - { name: backup, mountPath: /backup }
          volumes:
            - { name: settings, configMap: { name: cairn } }
            - { name: data, persistentVolumeClaim: { claimName: cairn-data } }
            - { name: backup, persistentVolumeClaim: { claimName: cairn-backup } }
---
# An SSD that honours fsync.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: cairn-data }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 100Gi } } }
---
# On other disks, and encrypted: backups have restricted bodies in clear text.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: cairn-backup }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 200Gi } } }
---
# The address on the institution's card. Members must reach the node before it is ready.
apiVersion: v1
kind: Service
metadata: { name: cairn-members }
spec:
  type: LoadBalancer
  publishNotReadyAddresses: true
  externalTrafficPolicy: Local
  selector: { app: cairn }
  ports: [{ port: 7601 }]
---
apiVersion: v1
kind: Service
metadata: { name: cairn-clients }
spec:
  type: LoadBalancer
  # Keeps the clients' addresses, by which the node limits them.
  externalTrafficPolicy: Local
  selector: { app: cairn }
  ports: [{ port: 7401 }]
