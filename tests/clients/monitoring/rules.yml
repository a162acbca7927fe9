# Tests of the alert rules, for `promtool test rules`. Each says which alerts fire before and after a fault.
rule_files: [../../../packaging/monitoring/alerts.yml]
evaluation_interval: 15s
tests:
  - name: 2 % of the writes are late
    interval: 1m
    input_series:
      - { series: 'alphorn_objective_writes_total{job="alphorn",instance="n1",result="on_time"}', values: 0+588x99 }
      - { series: 'alphorn_objective_writes_total{job="alphorn",instance="n1",result="late"}', values: 0x9 0+12x90 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: &firing 'count by (alertname) (ALERTS{alertstate="firing"}) > bool 0', eval_time: 9m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="AlphornBudgetBurnsFast"}', value: 1 }] }
  - name: 2 % are late after three good hours, which only the rate of one hour shows
    interval: 1m
    input_series:
      - { series: 'alphorn_objective_writes_total{job="alphorn",instance="n1",result="on_time"}', values: 0+588x210 }
      - { series: 'alphorn_objective_writes_total{job="alphorn",instance="n1",result="late"}', values: 0x179 0+12x30 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x210 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x210 }
    promql_expr_test:
      - { expr: *firing, eval_time: 200m, exp_samples: [] }
      - { expr: *firing, eval_time: 208m, exp_samples: [{ labels: '{alertname="AlphornBudgetBurnsFast"}', value: 1 }] }
  - name: 0.5 % are late, which is too much only for six hours
    interval: 1m
    input_series:
      - { series: 'alphorn_objective_writes_total{job="alphorn",instance="n1",result="on_time"}', values: 0+995x40 }
      - { series: 'alphorn_objective_writes_total{job="alphorn",instance="n1",result="late"}', values: 0x9 0+5x30 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x40 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x40 }
    promql_expr_test:
      - { expr: *firing, eval_time: 20m, exp_samples: [] }
      - { expr: *firing, eval_time: 35m, exp_samples: [{ labels: '{alertname="AlphornBudgetBurnsFast"}', value: 1 }] }
  - name: half of the deliveries are late
    interval: 1m
    input_series:
      - { series: 'alphorn_objective_deliveries_total{job="alphorn",instance="n1",result="on_time"}', values: 0+300x99 }
      - { series: 'alphorn_objective_deliveries_total{job="alphorn",instance="n1",result="late"}', values: 0x9 0+300x90 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 9m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="AlphornBudgetBurnsFast"}', value: 1 }] }
  - name: 0.1 % of the writes are late
    interval: 1m
    input_series:
      - { series: 'alphorn_objective_writes_total{job="alphorn",instance="n1",result="on_time"}', values: 0+999x99 }
      - { series: 'alphorn_objective_writes_total{job="alphorn",instance="n1",result="late"}', values: 0x9 0+1x89 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 70m, exp_samples: [] }
      - { expr: *firing, eval_time: 90m, exp_samples: [{ labels: '{alertname="AlphornBudgetBurnsSlowly"}', value: 1 }] }
  - name: the only node is killed
    interval: 1m
    input_series:
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x9 0x50 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x9 stale }
    promql_expr_test:
      - { expr: *firing, eval_time: 9m, exp_samples: [] }
      - { expr: *firing, eval_time: 20m, exp_samples: [{ labels: '{alertname="AlphornDown"}', value: 1 }, { labels: '{alertname="AlphornBudgetBurnsFast"}', value: 1 }] }
  - name: the majority is lost
    interval: 1m
    input_series:
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_writable{job="alphorn",instance="n1"}', values: 1x9 0x50 }
      - { series: 'alphorn_writable{job="alphorn",instance="n2"}', values: 1x5 0x50 }
    promql_expr_test:
      - { expr: *firing, eval_time: 9m, exp_samples: [] }
      - { expr: *firing, eval_time: 12m, exp_samples: [{ labels: '{alertname="AlphornNotWritable"}', value: 1 }] }
  - name: a standby site is never writable
    interval: 1m
    input_series:
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_writable{job="alphorn",instance="n1"}', values: 0x60 }
      - { series: 'alphorn_cluster_standby{job="alphorn",instance="n1"}', values: 1x9 0x50 }
    promql_expr_test:
      - { expr: *firing, eval_time: 9m, exp_samples: [] }
      - { expr: *firing, eval_time: 12m, exp_samples: [{ labels: '{alertname="AlphornNotWritable"}', value: 1 }] }
  - name: the active site falls silent
    interval: 1m
    input_series:
      - { series: 'alphorn_cluster_standby{job="alphorn",instance="n1"}', values: 1x60 }
      - { series: 'alphorn_cluster_nodes_up{job="alphorn",instance="n1"}', values: 4x9 1x50 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 9m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="AlphornActiveSiteLost"}', value: 1 }] }
  - name: the target disappears
    interval: 1m
    input_series:
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x9 stale }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x9 stale }
    promql_expr_test:
      - { expr: *firing, eval_time: 9m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="AlphornMetricsMissing"}', value: 1 }] }
  - name: one of three nodes is killed
    interval: 1m
    input_series:
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'up{job="alphorn",instance="n2"}', values: 1x9 0x50 }
    promql_expr_test:
      - { expr: *firing, eval_time: 11m, exp_samples: [] }
      - { expr: *firing, eval_time: 13m, exp_samples: [{ labels: '{alertname="AlphornNodeDown"}', value: 1 }] }
  - name: a node is not ready
    interval: 1m
    input_series:
      - { series: 'alphorn_cluster_nodes{job="alphorn",instance="n1"}', values: 3x60 }
      - { series: 'alphorn_cluster_nodes_up{job="alphorn",instance="n1"}', values: 3x9 2x50 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 9m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="AlphornNodeDown"}', value: 1 }] }
  - name: a log server is killed
    interval: 1m
    input_series:
      - { series: 'alphorn_cluster_replicas{job="alphorn",instance="n1"}', values: 3x60 }
      - { series: 'alphorn_cluster_replicas_current{job="alphorn",instance="n1"}', values: 3x9 2x50 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 14m, exp_samples: [] }
      - { expr: *firing, eval_time: 16m, exp_samples: [{ labels: '{alertname="AlphornReplicaMissing"}', value: 1 }] }
  - name: a node fences itself
    interval: 1m
    input_series:
      - { series: 'alphorn_cluster_fenced{job="alphorn",instance="n1"}', values: 0x9 1x50 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 9m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="AlphornNodeFenced"}', value: 1 }] }
  - name: a node stops applying the log
    interval: 1m
    input_series:
      - { series: 'alphorn_cluster_node_last_sequence{job="alphorn",instance="n1",node="1"}', values: 0+1000x60 }
      - { series: 'alphorn_cluster_node_last_sequence{job="alphorn",instance="n1",node="2"}', values: 0+1000x9 9000x50 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 20m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="AlphornNodeLags"}', value: 1 }] }
  - name: the link to the standby site is slow
    interval: 1m
    input_series:
      - { series: 'alphorn_cluster_site_lag_records{job="alphorn",instance="n1",node="4",site="seeburg"}', values: 3x9 5000x50 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 9m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="AlphornStandbyLags"}', value: 1 }] }
  - name: the log cannot be trimmed
    interval: 1m
    input_series:
      - { series: 'alphorn_cluster_trim_overdue_seconds{job="alphorn",instance="n1"}', values: 85800+60x60 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 39m, exp_samples: [] }
      - { expr: *firing, eval_time: 45m, exp_samples: [{ labels: '{alertname="AlphornLogNotTrimmed"}', value: 1 }] }
  - name: only the reserve is left
    interval: 1m
    input_series:
      - { series: 'alphorn_storage_free_bytes{job="alphorn",instance="n1",storage="data"}', values: 900x9 100x50 }
      - { series: 'alphorn_storage_reserve_bytes{job="alphorn",instance="n1",storage="data"}', values: 100x60 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 9m, exp_samples: [] }
      - { expr: *firing, eval_time: 12m, exp_samples: [{ labels: '{alertname="AlphornStorageFull"}', value: 1 }] }
  - name: the log server reaches its limit
    interval: 1m
    input_series:
      - { series: 'alphorn_storage_free_bytes{job="alphorn",instance="n1",storage="log"}', values: 900x9 10x50 }
      - { series: 'alphorn_storage_size_bytes{job="alphorn",instance="n1",storage="log"}', values: 1000x60 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 9m, exp_samples: [] }
      - { expr: *firing, eval_time: 12m, exp_samples: [{ labels: '{alertname="AlphornStorageFull"}', value: 1 }] }
  - name: a tenth is free
    interval: 1m
    input_series:
      - { series: 'alphorn_storage_free_bytes{job="alphorn",instance="n1",storage="data"}', values: 100x60 }
      - { series: 'alphorn_storage_size_bytes{job="alphorn",instance="n1",storage="data"}', values: 1000x60 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 25m, exp_samples: [] }
      - { expr: *firing, eval_time: 35m, exp_samples: [{ labels: '{alertname="AlphornStorageLow"}', value: 1 }] }
  - name: the disk fills quickly
    interval: 1m
    input_series:
      - { series: 'alphorn_storage_free_bytes{job="alphorn",instance="n1",storage="data"}', values: 410-1x60 }
      - { series: 'alphorn_storage_size_bytes{job="alphorn",instance="n1",storage="data"}', values: 1000x60 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 35m, exp_samples: [] }
      - { expr: *firing, eval_time: 45m, exp_samples: [{ labels: '{alertname="AlphornStorageLow"}', value: 1 }] }
  - name: the server restarts every minute
    interval: 1m
    input_series:
      - { series: 'process_start_time_seconds{job="alphorn",instance="n1"}', values: 1x9 1+1x50 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 9m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="AlphornRestartsRepeatedly"}', value: 1 }] }
  - name: requests fail, in addition to health checks
    interval: 1m
    input_series:
      - { series: 'alphorn_http_requests_total{job="alphorn",instance="n1",endpoint_group="sync",status="200"}', values: 0+900x60 }
      - { series: 'alphorn_http_requests_total{job="alphorn",instance="n1",endpoint_group="health",status="503"}', values: 0+900x60 }
      - { series: 'alphorn_http_requests_total{job="alphorn",instance="n1",endpoint_group="sync",status="500"}', values: 0x9 0+90x50 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="AlphornRequestsFail"}', value: 1 }] }
  - name: a request panics
    interval: 1m
    input_series:
      - { series: 'alphorn_panics_total{job="alphorn",instance="n1"}', values: 0x9 1x50 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 9m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="AlphornDefect"}', value: 1 }] }
  - name: a record is skipped
    interval: 1m
    input_series:
      - { series: 'alphorn_skipped_records_total{job="alphorn",instance="n1"}', values: 0x9 1x50 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 9m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="AlphornDefect"}', value: 1 }] }
  - name: a read times out
    interval: 1m
    input_series:
      - { series: 'alphorn_read_timeouts_total{job="alphorn",instance="n1"}', values: 0x9 1x50 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 9m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="AlphornDefect"}', value: 1 }] }
  - name: memory runs out
    interval: 1m
    input_series:
      - { series: 'process_resident_memory_bytes{job="alphorn",instance="n1"}', values: 70x9 90x50 }
      - { series: 'alphorn_machine_memory_bytes{job="alphorn",instance="n1"}', values: 100x60 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 20m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="AlphornMemoryHigh"}', value: 1 }] }
  - name: both processors are busy
    interval: 1m
    input_series:
      - { series: 'process_cpu_seconds_total{job="alphorn",instance="n1"}', values: 0+60x9 600+110x60 }
      - { series: 'alphorn_machine_processors{job="alphorn",instance="n1"}', values: 2x70 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 35m, exp_samples: [] }
      - { expr: *firing, eval_time: 50m, exp_samples: [{ labels: '{alertname="AlphornProcessorHigh"}', value: 1 }] }
  - name: connections near the limit
    interval: 1m
    input_series:
      - { series: 'alphorn_http_connections{job="alphorn",instance="n1"}', values: 70x9 90x50 }
      - { series: 'alphorn_http_max_connections{job="alphorn",instance="n1"}', values: 100x60 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="AlphornConnectionsHigh"}', value: 1 }] }
  - name: a certificate for a year has two weeks left
    interval: 1m
    input_series:
      - { series: 'alphorn_certificate_expiry_timestamp_seconds{job="alphorn",instance="n1"}', values: 1210200x60 }
      - { series: 'alphorn_certificate_start_timestamp_seconds{job="alphorn",instance="n1"}', values: -30000000x60 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="AlphornCertificateExpires"}', value: 1 }] }
  - name: a certificate for six days was not renewed
    interval: 1m
    input_series:
      - { series: 'alphorn_certificate_expiry_timestamp_seconds{job="alphorn",instance="n1"}', values: 130200x60 }
      - { series: 'alphorn_certificate_start_timestamp_seconds{job="alphorn",instance="n1"}', values: -388200x60 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="AlphornCertificateExpires"}', value: 1 }] }
  - name: the nightly backup stops
    interval: 1m
    input_series:
      - { series: 'alphorn_last_backup_timestamp_seconds{job="alphorn",instance="n1"}', values: -172200x99 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 65m, exp_samples: [] }
      - { expr: *firing, eval_time: 75m, exp_samples: [{ labels: '{alertname="AlphornBackupMissing"}', value: 1 }] }
  - name: a continuous backup counts
    interval: 1m
    input_series:
      - { series: 'alphorn_last_backup_timestamp_seconds{job="alphorn",instance="n1"}', values: -172800x99 }
      - { series: 'alphorn_backup_enabled{job="alphorn",instance="n1"}', values: 1x9 0x90 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 65m, exp_samples: [] }
      - { expr: *firing, eval_time: 75m, exp_samples: [{ labels: '{alertname="AlphornBackupMissing"}', value: 1 }] }
  - name: the target refuses segments
    interval: 1m
    input_series:
      - { series: 'alphorn_backup_lag_seconds{job="alphorn",instance="n1"}', values: 5x9 60+60x50 }
      - { series: 'alphorn_backup_enabled{job="alphorn",instance="n1"}', values: 1x60 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 20m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="AlphornBackupLags"}', value: 1 }] }
  - name: the rehearsal stops
    interval: 1m
    input_series:
      - { series: 'alphorn_backup_last_rehearsal_timestamp_seconds{job="alphorn",instance="n1"}', values: -172200x99 }
      - { series: 'alphorn_backup_enabled{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 65m, exp_samples: [] }
      - { expr: *firing, eval_time: 75m, exp_samples: [{ labels: '{alertname="AlphornRehearsalMissing"}', value: 1 }] }
  - name: only a continuous backup needs rehearsals
    interval: 1m
    input_series:
      - { series: 'alphorn_backup_last_rehearsal_timestamp_seconds{job="alphorn",instance="n1"}', values: -172800x99 }
      - { series: 'alphorn_backup_enabled{job="alphorn",instance="n1"}', values: 0x9 1x90 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 65m, exp_samples: [] }
      - { expr: *firing, eval_time: 75m, exp_samples: [{ labels: '{alertname="AlphornRehearsalMissing"}', value: 1 }] }
  - name: the lock stops working
    interval: 1m
    input_series:
      - { series: 'alphorn_backup_lock_verified{job="alphorn",instance="n1"}', values: 1x9 0x90 }
      - { series: 'alphorn_backup_lock_expected{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 65m, exp_samples: [] }
      - { expr: *firing, eval_time: 75m, exp_samples: [{ labels: '{alertname="AlphornBackupNotLocked"}', value: 1 }] }
  - name: the journal of archived rooms stalls
    interval: 1m
    input_series:
      - { series: 'alphorn_room_journal_stalled{job="alphorn",instance="n1"}', values: 0x9 1x90 }
      - { series: 'alphorn_room_journal_lock_broken{job="alphorn",instance="n1"}', values: 0x99 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 25m, exp_samples: [{ labels: '{alertname="AlphornJournalAtRisk"}', value: 1 }] }
  - name: the archiver is silent
    interval: 1m
    input_series:
      - { series: 'alphorn_archive_archiver_silent{job="alphorn",instance="n1"}', values: 0x9 1x20 0x20 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 12m, exp_samples: [] }
      - { expr: *firing, eval_time: 20m, exp_samples: [{ labels: '{alertname="AlphornArchiverSilent"}', value: 1 }] }
      - { expr: *firing, eval_time: 40m, exp_samples: [] }
  # The second message is a day old after 100 minutes. Simulating the whole day would take long.
  - name: a key arrives late, and another one never does
    interval: 1m
    input_series:
      - series: 'alphorn_archive_last_gap_timestamp_seconds{job="alphorn",instance="n1"}'
        values: 0x9 540x19 0x29 -80400x60
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x120 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x120 }
    promql_expr_test:
      - { expr: *firing, eval_time: 45m, exp_samples: [] }
      - { expr: *firing, eval_time: 95m, exp_samples: [{ labels: '{alertname="AlphornArchiveHasGaps"}', value: 1 }] }
      - { expr: *firing, eval_time: 105m, exp_samples: [] }
  - name: the journal is not transferred
    interval: 1m
    input_series:
      - { series: 'alphorn_alert_journal_entries{job="alphorn",instance="n1"}', values: 0x9 4x50 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 20m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="AlphornAlertsNotOnLog"}', value: 1 }] }
  - name: LDAP fails
    interval: 1m
    input_series:
      - { series: 'alphorn_directory_failing{job="alphorn",instance="n1"}', values: 0x9 1x50 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 35m, exp_samples: [] }
      - { expr: *firing, eval_time: 45m, exp_samples: [{ labels: '{alertname="AlphornDirectoryFails"}', value: 1 }] }
  - name: many people leave
    interval: 1m
    input_series:
      - { series: 'alphorn_directory_stopped{job="alphorn",instance="n1"}', values: 0x9 1x50 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 9m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="AlphornDirectoryWaits"}', value: 1 }] }
  - name: a link is cut
    interval: 1m
    input_series:
      - { series: 'alphorn_federation_site_up{job="alphorn",instance="n1",site="b"}', values: 1x9 0x50 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="AlphornSiteUnreachable"}', value: 1 }] }
  - name: a clock is behind
    interval: 1m
    input_series:
      - { series: 'alphorn_federation_clock_skew_seconds{job="alphorn",instance="n1",site="b"}', values: 1x9 -90x50 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 20m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="AlphornSiteClockDiffers"}', value: 1 }] }
  - name: a bridge is down
    interval: 1m
    input_series:
      - { series: 'alphorn_appservice_failures_total{job="alphorn",instance="n1"}', values: 0x9 1+1x50 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 35m, exp_samples: [] }
      - { expr: *firing, eval_time: 45m, exp_samples: [{ labels: '{alertname="AlphornBridgeFails"}', value: 1 }] }
  - name: a restored server stays muted
    interval: 1m
    input_series:
      - { series: 'alphorn_muted{job="alphorn",instance="n1"}', values: 0x9 1x50 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 35m, exp_samples: [] }
      - { expr: *firing, eval_time: 45m, exp_samples: [{ labels: '{alertname="AlphornMuted"}', value: 1 }] }
  - name: a node gets no turn
    interval: 1m
    input_series:
      - { series: 'alphorn_upgrade_restart_overdue{job="alphorn",instance="n1"}', values: 0x9 1x50 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="AlphornUpgradeOverdue"}', value: 1 }] }
  - name: three late writes on a quiet server wake nobody
    interval: 1m
    input_series:
      - { series: 'alphorn_objective_writes_total{job="alphorn",instance="n1",result="on_time"}', values: 0+1x99 }
      - { series: 'alphorn_objective_writes_total{job="alphorn",instance="n1",result="late"}', values: 0x9 3x89 }
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x99 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x99 }
    promql_expr_test:
      - { expr: *firing, eval_time: 13m, exp_samples: [] }
      - { expr: *firing, eval_time: 90m, exp_samples: [] }
  - name: a restart of a single server wakes nobody
    interval: 15s
    input_series:
      - { series: 'up{job="alphorn",instance="n1"}', values: 1x40 0 0 1x80 }
      - { series: 'alphorn_readable{job="alphorn",instance="n1"}', values: 1x40 stale _ 1x80 }
    promql_expr_test:
      - { expr: *firing, eval_time: 11m, exp_samples: [] }
      - { expr: *firing, eval_time: 13m, exp_samples: [] }
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
