# Alert rules for Prometheus. Each cluster is one job, whose name begins with "gavel".
groups:
  - name: gavel
    rules:
      - alert: GavelDoesNotServe
        expr: max by (job) (gavel_ready or 0 * up{job=~"gavel.*"}) == 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "No member of {{ $labels.job }} is ready."
          description: "Run gavel doctor. Start members that are down. If the quorum is permanently lost, follow recovery.md."
      - alert: GavelMemberDown
        expr: up{job=~"gavel.*"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is unreachable."
          description: "Start it, or fix the network. If its disk is lost, replace it as membership.md describes."
      - alert: GavelMemberNotReady
        expr: gavel_ready == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is running but not ready."
          description: "Its /readyz and its log say why."
      - alert: GavelAlarm
        expr: gavel_alarm{severity!="critical"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has raised the alarm {{ $labels.code }}."
          description: "Run gavel doctor, or look up {{ $labels.code }} in the alarm reference."
      - alert: GavelCriticalAlarm
        expr: gavel_alarm{severity="critical"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has raised the critical alarm {{ $labels.code }}."
          description: "Run gavel doctor, or look up {{ $labels.code }} in the alarm reference."
      - alert: GavelElectsOften
        expr: sum by (job) (increase(gavel_elections_total[10m])) > 8
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has frequent leader elections."
          description: "Look for a slow disk, a busy machine, or a network that loses packets."
      - alert: GavelRequestsFail
        expr: >
          sum by (job) (rate(gavel_http_requests_total{status=~"5..", route=~"(consul:)?/v1/.*"}[5m]))
          / sum by (job) (rate(gavel_http_requests_total{route=~"(consul:)?/v1/.*"}[5m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} fails more than 5 % of its requests."
          description: "503 is overload or no leader, 504 a timeout, and 507 a full disk, memory or quota."
      - alert: GavelIsSlow
        expr: >
          histogram_quantile(0.99, sum by (job, instance, le)
            (rate(gavel_http_route_seconds_bucket{route=~"(/v1/(config|locks|sessions|transactions)|consul:/v1/(kv|session|txn)).*"}[5m]))) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has a p99 latency above 500 ms."
          description: "Waits for locks are excluded. Check the members' disks."
      - alert: GavelVolumeWillFill
        expr: predict_linear(gavel_volume_free_bytes[1h], 6 * 3600) < 2 * gavel_state_bytes
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The volume of {{ $labels.instance }} will run out of disk space within six hours."
          description: "Delete keys, remove other files or enlarge the volume."
      - alert: GavelStateFillsMemory
        expr: gavel_state_memory_bytes > 0.8 * gavel_state_memory_bytes_max
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The state has used 80 % of the memory that {{ $labels.instance }} has for it."
          description: "At 100 % the cluster rejects new keys and locks. Delete keys, or raise the memory limit; see hardware.md."
      # The second condition excludes a large machine that still has enough memory free.
      - alert: GavelMemoryIsLow
        expr: >
          gavel_memory_used_bytes > 0.8 * gavel_memory_limit_bytes
          and gavel_memory_limit_bytes - gavel_memory_used_bytes < 1024 ^ 3
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is close to a memory limit."
          description: "Raise the limit, or stop other processes that share it; see hardware.md."
      # The second condition spares certificates that live for only a day, and are renewed in time.
      - alert: GavelCertificateEnds
        expr: gavel_certificate_expires_seconds < 24 * 3600 and gavel_certificate_renewal_due == 1
        labels: {severity: critical}
        annotations:
          summary: "The certificate of {{ $labels.option }} at {{ $labels.instance }} expires within a day."
          description: "Renew it as security.md describes."
      - alert: GavelRestartsOften
        expr: changes(process_start_time_seconds{job=~"gavel.*"}[15m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} restarts repeatedly."
          description: "Its log says why it exits."
      - alert: GavelRunsOutOfFiles
        expr: process_open_fds{job=~"gavel.*"} > 0.8 * process_max_fds
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has used 80 % of its file descriptors."
          description: "Raise LimitNOFILE, or find the client that opens so many connections."
      - alert: GavelRefusesConnections
        expr: increase(gavel_http_connections_refused_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is rejecting connections."
          description: "Raise --max-connections, or find the client that opens so many."
      # Every member reports each job. One that is cut off or lags has not seen the latest runs, so
      # only ready members count, and all of them must agree.
      - alert: GavelJobDidNotRun
        expr: min by (job, lock) (gavel_job_overdue and on (job, instance) gavel_ready == 1) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The job {{ $labels.lock }} in {{ $labels.job }} has not succeeded for 1.5 periods."
          description: "Run gavel locks show {{ $labels.lock }} to see whether it fails, hangs or is not started. Forget a retired job with gavel locks forget."
      - alert: GavelJobKeepsFailing
        expr: min by (job, lock) (gavel_job_consecutive_failures and on (job, instance) gavel_ready == 1) >= 3
        labels: {severity: warning}
        annotations:
          summary: "The last {{ $value }} runs of the job {{ $labels.lock }} in {{ $labels.job }} have failed."
          description: "Run gavel locks show {{ $labels.lock }} for their hosts and exit codes."
      # A member forgets its last backup when it restarts, so Prometheus has to remember it.
      - alert: GavelBackupIsOld
        expr: time() - max by (job) (max_over_time(gavel_last_backup_timestamp_seconds[26h])) > 26 * 3600
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has had no backup for 26 hours."
          description: "Check systemctl status gavel-backup, or the job that takes the backups."
