# An application that reads its configuration from /config/current, which a sidecar keeps up to date.
# It needs Kubernetes 1.29 or later. docs/delivery.md explains it.
apiVersion: apps/v1
kind: Deployment
metadata: {name: payments}
spec:
  selector: {matchLabels: {app: payments}}
  template:
    metadata: {labels: {app: payments}}
    spec:
      # The group lets the application read the files, whichever user it has.
      securityContext: {fsGroup: 7400, seccompProfile: {type: RuntimeDefault}}
      initContainers:
        # The application does not start until this container has written the files.
        - name: first-export
          image: localhost/gavel:0.4.0
          command: [/usr/bin/gavel, export, apps/payments/, /config, --once, --mode, "0640"]
          env: &gavel
            - {name: GAVEL_ENDPOINTS, value: "https://gavel.default.svc:7400"}
            - {name: GAVEL_CA, value: /var/run/secrets/gavel/member-ca.crt}
            - {name: GAVEL_JWT_FILE, value: /var/run/secrets/gavel/token}
          securityContext: &restricted
            runAsNonRoot: true
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts: &mounts
            - {name: config, mountPath: /config}
            - {name: credentials, mountPath: /var/run/secrets/gavel, readOnly: true}
        - name: export
          restartPolicy: Always
          image: localhost/gavel:0.4.0
          command: [/usr/bin/gavel, export, apps/payments/, /config, --watch, --mode, "0640"]
          env: *gavel
          securityContext: *restricted
          volumeMounts: *mounts
      containers:
        - name: app
          image: payments
          # Mount the whole volume. A subPath would stay at the first revision.
          volumeMounts: [{name: config, mountPath: /config, readOnly: true}]
      volumes:
        - {name: config, emptyDir: {medium: Memory}}
        - name: credentials
          projected:
            sources:
              - serviceAccountToken: {path: token, audience: gavel, expirationSeconds: 3600}
              # kubectl create configmap gavel-ca --from-file k8s/certs/member-ca.crt
              - configMap: {name: gavel-ca}
