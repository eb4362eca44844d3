# These cases are for `promtool test rules`. Each names all alerts that fire in it.
rule_files: [../../../docs/monitoring/alerts.yml]
evaluation_interval: 1m
tests:
  - name: one member of two is down
    interval: 1m
    input_series:
      - {series: 'up{job="gavel",instance="n1"}', values: '1x9'}
      - {series: 'gavel_ready{job="gavel",instance="n1"}', values: '1x9'}
      - {series: 'up{job="gavel",instance="n2"}', values: '0x9'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="GavelMemberDown"}', value: 1}
  - name: the only member is down
    interval: 1m
    input_series:
      - {series: 'up{job="gavel",instance="n1"}', values: '0x9'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="GavelDoesNotServe"}', value: 1}
          - {labels: '{alertname="GavelMemberDown"}', value: 1}
  - name: nobody leads
    interval: 1m
    input_series:
      - {series: 'up{job="gavel",instance="n1"}', values: '1x9'}
      - {series: 'gavel_ready{job="gavel",instance="n1"}', values: '0x9'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="GavelDoesNotServe"}', value: 1}
          - {labels: '{alertname="GavelMemberNotReady"}', value: 1}
  - name: another job is down
    interval: 1m
    input_series:
      - {series: 'up{job="web",instance="w"}', values: '0x9'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples: []
  - name: an alarm stays
    interval: 1m
    input_series:
      - {series: 'gavel_alarm{job="gavel",instance="n1",code="disk-space-low",severity="warning"}', values: '1x9'}
      - {series: 'gavel_alarm{job="gavel",instance="n2",code="disk-full",severity="critical"}', values: '1x9'}
    promql_expr_test:
      - expr: count by (alertname, code) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="GavelCriticalAlarm",code="disk-full"}', value: 1}
      - expr: count by (alertname, code) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples:
          - {labels: '{alertname="GavelAlarm",code="disk-space-low"}', value: 1}
          - {labels: '{alertname="GavelCriticalAlarm",code="disk-full"}', value: 1}
  - name: elections go on
    interval: 1m
    input_series:
      - {series: 'gavel_elections_total{job="gavel",instance="n1"}', values: '0+2x12'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="GavelElectsOften"}', value: 1}
  - name: a rolling restart elects three times
    interval: 1m
    input_series:
      - {series: 'gavel_elections_total{job="gavel",instance="n1"}', values: '0 1 2 3x9'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: []
  - name: requests fail
    interval: 1m
    input_series:
      - {series: 'gavel_http_requests_total{job="gavel",instance="n1",route="/v1/config/{key}",status="503"}', values: '0+10x20'}
      - {series: 'gavel_http_requests_total{job="gavel",instance="n1",route="/v1/config/{key}",status="200"}', values: '0+90x20'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="GavelRequestsFail"}', value: 1}
  - name: requests are slow
    interval: 1m
    input_series:
      - {series: 'gavel_http_route_seconds_bucket{job="gavel",instance="n1",route="/v1/config/{key}",le="0.5"}', values: '0+90x20'}
      - {series: 'gavel_http_route_seconds_bucket{job="gavel",instance="n1",route="/v1/config/{key}",le="2.5"}', values: '0+100x20'}
      - {series: 'gavel_http_route_seconds_bucket{job="gavel",instance="n1",route="/v1/config/{key}",le="+Inf"}', values: '0+100x20'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="GavelIsSlow"}', value: 1}
  - name: requests to the Consul API fail and are slow
    interval: 1m
    input_series:
      - {series: 'gavel_http_requests_total{job="gavel",instance="n1",route="consul:/v1/kv/{key}",status="500"}', values: '0+10x20'}
      - {series: 'gavel_http_route_seconds_bucket{job="gavel",instance="n1",route="consul:/v1/txn",le="0.5"}', values: '0+90x20'}
      - {series: 'gavel_http_route_seconds_bucket{job="gavel",instance="n1",route="consul:/v1/txn",le="2.5"}', values: '0+100x20'}
      - {series: 'gavel_http_route_seconds_bucket{job="gavel",instance="n1",route="consul:/v1/txn",le="+Inf"}', values: '0+100x20'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="GavelRequestsFail"}', value: 1}
          - {labels: '{alertname="GavelIsSlow"}', value: 1}
  - name: the volume fills
    interval: 1m
    input_series:
      - {series: 'gavel_volume_free_bytes{job="gavel",instance="n1"}', values: '4000-10x99'}
      - {series: 'gavel_state_bytes{job="gavel",instance="n1"}', values: '100x99'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples:
          - {labels: '{alertname="GavelVolumeWillFill"}', value: 1}
  - name: the state fills the memory of one member
    interval: 1m
    input_series:
      - {series: 'gavel_state_memory_bytes{job="gavel",instance="n1"}', values: '810x9'}
      - {series: 'gavel_state_memory_bytes_max{job="gavel",instance="n1"}', values: '1000x9'}
      - {series: 'gavel_state_memory_bytes{job="gavel",instance="n2"}', values: '810x9'}
      - {series: 'gavel_state_memory_bytes_max{job="gavel",instance="n2"}', values: '1100x9'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="GavelStateFillsMemory"}', value: 1}
  - name: memory is low in a container, but not in an idle one or on a large machine
    interval: 1m
    input_series:
      - {series: 'gavel_memory_used_bytes{job="gavel",instance="n1"}', values: '900000000x9'}
      - {series: 'gavel_memory_limit_bytes{job="gavel",instance="n1"}', values: '1000000000x9'}
      - {series: 'gavel_memory_used_bytes{job="gavel",instance="n2"}', values: '100000000x9'}
      - {series: 'gavel_memory_limit_bytes{job="gavel",instance="n2"}', values: '1000000000x9'}
      - {series: 'gavel_memory_used_bytes{job="gavel",instance="n3"}', values: '90000000000x9'}
      - {series: 'gavel_memory_limit_bytes{job="gavel",instance="n3"}', values: '100000000000x9'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="GavelMemoryIsLow"}', value: 1}
  - name: a certificate ends
    interval: 1m
    input_series:
      - {series: 'gavel_certificate_expires_seconds{job="gavel",instance="n1",option="--tls-cert"}', values: '3600x9'}
      - {series: 'gavel_certificate_renewal_due{job="gavel",instance="n1",option="--tls-cert"}', values: '1x9'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="GavelCertificateEnds"}', value: 1}
  - name: a short certificate has most of its life left
    interval: 1m
    input_series:
      - {series: 'gavel_certificate_expires_seconds{job="gavel",instance="n1",option="--tls-cert"}', values: '3600x9'}
      - {series: 'gavel_certificate_renewal_due{job="gavel",instance="n1",option="--tls-cert"}', values: '0x9'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: []
  - name: a member crashes in a loop
    interval: 1m
    input_series:
      - {series: 'process_start_time_seconds{job="gavel",instance="n1"}', values: '0+60x9'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="GavelRestartsOften"}', value: 1}
  - name: files run out
    interval: 1m
    input_series:
      - {series: 'process_open_fds{job="gavel",instance="n1"}', values: '900x9'}
      - {series: 'process_max_fds{job="gavel",instance="n1"}', values: '1000x9'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples:
          - {labels: '{alertname="GavelRunsOutOfFiles"}', value: 1}
  - name: clients are turned away
    interval: 1m
    input_series:
      - {series: 'gavel_http_connections_refused_total{job="gavel",instance="n1"}', values: '0+1x9'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="GavelRefusesConnections"}', value: 1}
  - name: an overdue job raises one alert for three members, until one of them sees a success
    interval: 1m
    input_series:
      - {series: 'gavel_ready{job="gavel",instance="n1"}', values: '1x9'}
      - {series: 'gavel_ready{job="gavel",instance="n2"}', values: '1x9'}
      - {series: 'gavel_ready{job="gavel",instance="n3"}', values: '1x9'}
      - {series: 'gavel_job_overdue{job="gavel",instance="n1",lock="backup"}', values: '1x5 0x3'}
      - {series: 'gavel_job_overdue{job="gavel",instance="n2",lock="backup"}', values: '1x9'}
      - {series: 'gavel_job_overdue{job="gavel",instance="n3",lock="backup"}', values: '1x9'}
      - {series: 'gavel_job_overdue{job="gavel",instance="n1",lock="report"}', values: '0x9'}
      - {series: 'gavel_job_overdue{job="gavel",instance="n2",lock="report"}', values: '0x9'}
      - {series: 'gavel_job_overdue{job="gavel",instance="n3",lock="report"}', values: '0x9'}
    promql_expr_test:
      - expr: count by (alertname, lock) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="GavelJobDidNotRun",lock="backup"}', value: 1}
      - expr: count by (alertname, lock) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples: []
  - name: a job that has failed three times raises one alert, until it succeeds
    interval: 1m
    input_series:
      - {series: 'gavel_ready{job="gavel",instance="n1"}', values: '1x9'}
      - {series: 'gavel_ready{job="gavel",instance="n2"}', values: '1x9'}
      - {series: 'gavel_ready{job="gavel",instance="n3"}', values: '1x9'}
      - {series: 'gavel_job_consecutive_failures{job="gavel",instance="n1",lock="backup"}', values: '2 2 3 4 0x5'}
      - {series: 'gavel_job_consecutive_failures{job="gavel",instance="n2",lock="backup"}', values: '2 2 3 4 0x5'}
      - {series: 'gavel_job_consecutive_failures{job="gavel",instance="n3",lock="backup"}', values: '2 2 3 4 0x5'}
    promql_expr_test:
      - expr: count by (alertname, lock) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: count by (alertname, lock) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="GavelJobKeepsFailing",lock="backup"}', value: 1}
      - expr: count by (alertname, lock) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples: []
  - name: a member that is cut off still reports a job that the others have forgotten
    interval: 1m
    input_series:
      - {series: 'gavel_ready{job="gavel",instance="n1"}', values: '1x9'}
      - {series: 'gavel_ready{job="gavel",instance="n2"}', values: '1x9'}
      - {series: 'gavel_ready{job="gavel",instance="n3"}', values: '0x9'}
      - {series: 'gavel_job_overdue{job="gavel",instance="n3",lock="backup"}', values: '1x9'}
      - {series: 'gavel_job_consecutive_failures{job="gavel",instance="n3",lock="backup"}', values: '5x9'}
    promql_expr_test:
      - expr: count by (alertname, lock) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="GavelMemberNotReady"}', value: 1}
