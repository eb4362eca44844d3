# These cases are like those of alerts.test.yml, but they span days, so the rules are evaluated only hourly.
rule_files: [../../../docs/monitoring/alerts.yml]
evaluation_interval: 1h
tests:
  - name: backups have stopped, and the member has restarted
    interval: 1h
    input_series:
      - {series: 'gavel_last_backup_timestamp_seconds{job="gavel",instance="n1"}', values: '1 1 0x30'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 27h
        exp_samples:
          - {labels: '{alertname="GavelBackupIsOld"}', value: 1}
  - name: there never was a backup
    interval: 1h
    input_series:
      - {series: 'gavel_last_backup_timestamp_seconds{job="gavel",instance="n1"}', values: '0x30'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 27h
        exp_samples:
          - {labels: '{alertname="GavelBackupIsOld"}', value: 1}
  - name: a backup counts for 26 hours although its member restarts, and the alert then stays
    interval: 1h
    input_series:
      - {series: 'gavel_last_backup_timestamp_seconds{job="gavel",instance="n1"}', values: '0x9 36000 0x200'}
      - {series: 'gavel_last_backup_timestamp_seconds{job="gavel",instance="n2"}', values: '0x210'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35h
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 200h
        exp_samples:
          - {labels: '{alertname="GavelBackupIsOld"}', value: 1}
