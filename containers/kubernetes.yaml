# Three members with TLS. docs/containers.md has the Secret that they need, and how to scale them.
apiVersion: v1
kind: Service
metadata: {name: gavel-peers, labels: {app: gavel}}
spec:
  clusterIP: None
  # Founders must meet before any of them is ready.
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
# The default policy for unready pods stays: without a leader all are unready, and none may go.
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
  minReadySeconds: 10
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
      # One node works for trying. With three, the members spread over all of them.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          # A tainted control plane would count as a node without members, and keep pods pending.
          nodeTaintsPolicy: Honor
          labelSelector: {matchLabels: {app: gavel}}
      containers:
        - name: gaveld
          image: localhost/gavel:0.3.0
          env:
            - name: GAVELD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            # The list never changes. Its members found the cluster; whoever comes later joins.
            - name: GAVELD_INITIAL_CLUSTER
              value: gavel-0=gavel-0.gavel-peers:7500,gavel-1=gavel-1.gavel-peers:7500,gavel-2=gavel-2.gavel-peers:7500
            - {name: GAVELD_JOIN, value: "https://gavel:7400"}
            - {name: GAVELD_LISTEN, value: "0.0.0.0:7400"}
            - {name: GAVELD_PEER_LISTEN, value: "0.0.0.0:7500"}
            - {name: GAVELD_PEER_ADVERTISE, value: "$(GAVELD_NAME).gavel-peers:7500"}
            - {name: GAVELD_TLS_CERT, value: "/etc/gavel/certs/$(GAVELD_NAME).crt"}
            - {name: GAVELD_TLS_KEY, value: "/etc/gavel/certs/$(GAVELD_NAME).key"}
            - {name: GAVELD_TLS_CLIENT_CA, value: /etc/gavel/certs/client-ca.crt}
            - {name: GAVELD_PEER_CERT, value: "$(GAVELD_TLS_CERT)"}
            - {name: GAVELD_PEER_KEY, value: "$(GAVELD_TLS_KEY)"}
            - {name: GAVELD_PEER_CA, value: /etc/gavel/certs/member-ca.crt}
          ports: [{name: clients, containerPort: 7400}, {name: peers, containerPort: 7500}]
          # A member serves nothing while it reads its state or waits to join.
          startupProbe: {httpGet: {path: /livez, port: clients}, periodSeconds: 5, failureThreshold: 720}
          livenessProbe: {httpGet: {path: /livez, port: clients}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
          # An election is shorter.
          readinessProbe: {httpGet: {path: /readyz, port: clients}, periodSeconds: 5, timeoutSeconds: 2, failureThreshold: 3}
          # There is no limit on CPU, because a throttled leader looks dead.
          # A member reads its memory limit: of 2 GiB, the state may take 864 MiB (docs/operating.md, Memory).
          resources: {requests: {cpu: 500m, memory: 2Gi}, limits: {memory: 2Gi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/gavel}
            - {name: socket, mountPath: /run/gavel}
            - {name: certs, mountPath: /etc/gavel/certs, readOnly: true}
      volumes:
        - {name: socket, emptyDir: {medium: Memory}}
        - {name: certs, secret: {secretName: gavel-certs, defaultMode: 288}}  # 0440
  # Claims outlive their pods by default. That must stay: scaling to zero is no farewell.
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}}
