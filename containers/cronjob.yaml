# A nightly job that runs once, however many pods or Kubernetes clusters start it. docs/jobs.md explains it.
apiVersion: batch/v1
kind: CronJob
metadata: {name: nightly-report}
spec:
  schedule: "0 2 * * *"
  timeZone: Etc/UTC
  jobTemplate:
    spec:
      # This is one below --attempts. A further pod would skip the job, and report success.
      backoffLimit: 1
      template:
        spec:
          restartPolicy: Never
          securityContext: {seccompProfile: {type: RuntimeDefault}}
          containers:
            - name: report
              # This is your image, with the gavel package installed.
              image: report
              command: [/usr/bin/gavel, lock, nightly-report, --every, 24h, --offset, 2h, --attempts, "2",
                        --ttl, 1m, --hold-at-most, 1h, --, /usr/local/bin/report]
              env:
                - {name: GAVEL_ENDPOINTS, value: "https://gavel.default.svc:7400"}
                - {name: GAVEL_CA, value: /var/run/secrets/gavel/member-ca.crt}
                - {name: GAVEL_JWT_FILE, value: /var/run/secrets/gavel/token}
              securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
              volumeMounts: [{name: credentials, mountPath: /var/run/secrets/gavel, readOnly: true}]
          volumes:
            - name: credentials
              projected:
                sources:
                  - serviceAccountToken: {path: token, audience: gavel, expirationSeconds: 3600}
                  # kubectl create configmap gavel-ca --from-file k8s/certs/member-ca.crt
                  - configMap: {name: gavel-ca}
