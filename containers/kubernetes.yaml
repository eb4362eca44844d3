# Three members with TLS and access control. docs/containers.md shows how to create the Secrets,
# and how to scale and upgrade.
apiVersion: v1
kind: Service
metadata: {name: gavel-peers, labels: {app: gavel}}
spec:
  clusterIP: None
  # The initial members must connect to each other before any of them can become ready.
  publishNotReadyAddresses: true
  selector: {app: gavel}
  ports: [{name: peers, port: 7500}, {name: clients, port: 7400}]
---
apiVersion: v1
kind: Service
metadata: {name: gavel, labels: {app: gavel}}
spec:
  selector: {app: gavel}
  ports: [{name: clients, port: 7400}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: gavel}
# Keep the default eviction policy for unready pods: without a leader all pods are unready,
# and none of them may be evicted.
spec: {maxUnavailable: 1, selector: {matchLabels: {app: gavel}}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: gavel}
spec:
  podSelector: {matchLabels: {app: gavel}}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 7400}]
    - ports: [{port: 7500}]
      from: [{podSelector: {matchLabels: {app: gavel}}}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: gavel}
spec:
  serviceName: gavel-peers
  replicas: 3
  podManagementPolicy: Parallel
  # A rolling update of parallel pods would stop one while another is down, and lose the quorum.
  updateStrategy: {type: OnDelete}
  selector: {matchLabels: {app: gavel}}
  template:
    metadata: {labels: {app: gavel}}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 120
      securityContext:
        runAsNonRoot: true
        runAsUser: 7400
        runAsGroup: 7400
        fsGroup: 7400
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      # One node is enough for evaluation. With three nodes, each runs one member.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          # Otherwise a tainted control plane node counts as an empty node and keeps pods pending.
          nodeTaintsPolicy: Honor
          labelSelector: {matchLabels: {app: gavel}}
      containers:
        - name: gaveld
          image: localhost/gavel:0.4.0
          env:
            - name: GAVELD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            # Certificates come from a whole volume, because only that is updated after a renewal.
            - {name: GAVELD_TLS_CERT, value: "/etc/certificates/$(GAVELD_NAME).crt"}
            - {name: GAVELD_TLS_CLIENT_CA, value: /etc/certificates/client-ca.crt}
            - {name: GAVELD_PEER_CERT, value: "$(GAVELD_TLS_CERT)"}
            - {name: GAVELD_PEER_CA, value: /etc/certificates/member-ca.crt}
          ports: [{name: clients, containerPort: 7400}, {name: peers, containerPort: 7500}]
          # A member does not respond while it loads its state or waits to join.
          startupProbe: {httpGet: {path: /livez, port: clients}, periodSeconds: 5, failureThreshold: 720}
          livenessProbe: {httpGet: {path: /livez, port: clients}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
          # These thresholds outlast a leader election.
          readinessProbe: {httpGet: {path: /readyz, port: clients}, periodSeconds: 5, timeoutSeconds: 2, failureThreshold: 3}
          # There is no CPU limit, because a throttled leader appears to have failed.
          # With a memory limit of 2 GiB, the state can use 864 MiB (docs/hardware.md, Memory).
          resources: {requests: {cpu: 500m, memory: 2Gi}, limits: {memory: 2Gi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/gavel}
            - {name: socket, mountPath: /run/gavel}
            - {name: certificates, mountPath: /etc/certificates, readOnly: true}
            # Each pod mounts only its own files, so it cannot read another member's key.
            - {name: members, subPathExpr: $(GAVELD_NAME).toml, mountPath: /etc/gavel/gaveld.toml, readOnly: true}
            - {name: members, subPathExpr: $(GAVELD_NAME).key, mountPath: /etc/gavel/member.key, readOnly: true}
            - {name: members, subPathExpr: $(GAVELD_NAME).token, mountPath: /etc/gavel/join.token, readOnly: true}
      volumes:
        - {name: socket, emptyDir: {medium: Memory}}
        - {name: certificates, secret: {secretName: gavel-certificates, defaultMode: 288}}  # 0440
        - {name: members, secret: {secretName: gavel-members, defaultMode: 288}}
  # Keep the default retention policy for claims, so that scaling to zero does not delete the data.
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}}
