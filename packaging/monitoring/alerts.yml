# Alert rules for Prometheus. Scrape each server or cluster in a job of its own whose name begins with "alphorn", every 15
# seconds. Critical alerts need somebody now; warnings can wait for the next working day.
groups:
  - name: alphorn-objectives
    interval: 15s
    rules:
      # If no node responds, none is readable.
      - record: job:alphorn_readable:max
        expr: max by (job) (alphorn_readable) or 0 * max by (job) (up{job=~"alphorn.*"})

      # For each objective: the bad events per second, and how many it allows. Each evaluation is one event of "readable".
      - record: job_objective:alphorn_bad:rate2m
        expr: sum by (job) (rate(alphorn_objective_writes_total{result!="on_time"}[2m]))
        labels: { objective: writes }
      - record: job_objective:alphorn_allowed:rate2m
        expr: (1 - 0.9995) * sum by (job) (rate(alphorn_objective_writes_total[2m]))
        labels: { objective: writes }
      - record: job_objective:alphorn_bad:rate2m
        expr: sum by (job) (rate(alphorn_objective_deliveries_total{result!="on_time"}[2m]))
        labels: { objective: deliveries }
      - record: job_objective:alphorn_allowed:rate2m
        expr: (1 - 0.99) * sum by (job) (rate(alphorn_objective_deliveries_total[2m]))
        labels: { objective: deliveries }
      - record: job_objective:alphorn_bad:rate2m
        expr: (1 - job:alphorn_readable:max) / 15
        labels: { objective: readable }
      - record: job_objective:alphorn_allowed:rate2m
        expr: (1 - 0.9999) * (job:alphorn_readable:max >= bool 0) / 15
        labels: { objective: readable }

      # At a burn rate of 1, exactly the objective is met.
      - record: job_objective:alphorn_burn_rate:5m
        expr: sum_over_time(job_objective:alphorn_bad:rate2m[5m]) / sum_over_time(job_objective:alphorn_allowed:rate2m[5m])
      - record: job_objective:alphorn_burn_rate:30m
        expr: sum_over_time(job_objective:alphorn_bad:rate2m[30m]) / sum_over_time(job_objective:alphorn_allowed:rate2m[30m])
      - record: job_objective:alphorn_burn_rate:1h
        expr: sum_over_time(job_objective:alphorn_bad:rate2m[1h]) / sum_over_time(job_objective:alphorn_allowed:rate2m[1h])
      - record: job_objective:alphorn_burn_rate:6h
        expr: sum_over_time(job_objective:alphorn_bad:rate2m[6h]) / sum_over_time(job_objective:alphorn_allowed:rate2m[6h])
      - record: job_objective:alphorn_burn_rate:3d
        expr: sum_over_time(job_objective:alphorn_bad:rate2m[3d]) / sum_over_time(job_objective:alphorn_allowed:rate2m[3d])

      # On a quiet server, a few bad events would be a high rate, so these alerts need five of them.
      - alert: AlphornBudgetBurnsFast
        expr: |
          (job_objective:alphorn_burn_rate:1h > 14.4 and job_objective:alphorn_burn_rate:5m > 14.4
            and 15 * sum_over_time(job_objective:alphorn_bad:rate2m[1h]) >= 5)
          or (job_objective:alphorn_burn_rate:6h > 6 and job_objective:alphorn_burn_rate:30m > 6
            and 15 * sum_over_time(job_objective:alphorn_bad:rate2m[6h]) >= 5)
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.job }} is about to miss its objective for {{ $labels.objective }}"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/server-is-slow.md#alphornbudgetburnsfast

      - alert: AlphornBudgetBurnsSlowly
        expr: |
          job_objective:alphorn_burn_rate:3d > 1 and job_objective:alphorn_burn_rate:6h > 1
            and 15 * sum_over_time(job_objective:alphorn_bad:rate2m[3d]) >= 5
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} misses its objective for {{ $labels.objective }} if this continues"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/server-is-slow.md#alphornbudgetburnsslowly

  - name: alphorn-failures
    interval: 15s
    rules:
      - alert: AlphornDown
        expr: job:alphorn_readable:max == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "No node of {{ $labels.job }} serves clients"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/server-is-down.md#alphorndown

      - alert: AlphornNotWritable
        expr: |
          max by (job) (alphorn_writable) == 0 and job:alphorn_readable:max == 1
          unless min by (job) (alphorn_cluster_standby) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "No node of {{ $labels.job }} accepts messages"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/messages-wait.md#alphornnotwritable

      - alert: AlphornActiveSiteLost
        expr: |
          min by (job) (alphorn_cluster_standby) == 1
          and max by (job) (alphorn_cluster_nodes_up) <= count by (job) (alphorn_cluster_standby)
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Only the standby site of {{ $labels.job }} runs"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/machine-is-gone.md#alphornactivesitelost

      - alert: AlphornMetricsMissing
        expr: absent(up{job=~"alphorn.*"})
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Prometheus has no target for Alphorn"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/server-is-down.md#alphornmetricsmissing

      - alert: AlphornNodeDown
        expr: |
          max by (job) (alphorn_cluster_nodes - alphorn_cluster_nodes_up) > 0
          or count by (job) (up{job=~"alphorn.*"} == 0) and job:alphorn_readable:max == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "Nodes of {{ $labels.job }} that are down or not ready: {{ $value }}"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/machine-is-gone.md#alphornnodedown

      - alert: AlphornReplicaMissing
        expr: min by (job) (alphorn_cluster_replicas - alphorn_cluster_replicas_current) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.job }} stops accepting messages if another machine fails"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/machine-is-gone.md#alphornreplicamissing

      - alert: AlphornNodeFenced
        expr: alphorn_cluster_fenced == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is fenced"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/replication.md#alphornnodefenced

      - alert: AlphornNodeLags
        expr: |
          max by (job) (alphorn_cluster_node_last_sequence)
          - on (job) group_right max by (job, node) (alphorn_cluster_node_last_sequence) > 10000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.node }} of {{ $labels.job }} lacks {{ $value }} records"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/replication.md#alphornnodelags

      - alert: AlphornStandbyLags
        expr: max by (job, site) (alphorn_cluster_site_lag_records) > 1000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The standby site {{ $labels.site }} lacks {{ $value }} records"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/replication.md#alphornstandbylags

      - alert: AlphornLogNotTrimmed
        expr: max by (job) (alphorn_cluster_trim_overdue_seconds) > 86400
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "Deleted content remains on the log servers of {{ $labels.job }}"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/replication.md#alphornlognottrimmed

      - alert: AlphornStorageFull
        expr: |
          alphorn_storage_free_bytes <= alphorn_storage_reserve_bytes
          or alphorn_storage_free_bytes{storage="log"} < 0.02 * alphorn_storage_size_bytes
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The {{ $labels.storage }} storage of {{ $labels.instance }} is full"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/disk-is-full.md#alphornstoragefull

      - alert: AlphornStorageLow
        expr: |
          alphorn_storage_free_bytes < 0.15 * alphorn_storage_size_bytes
          or predict_linear(alphorn_storage_free_bytes[6h], 4 * 86400) < 0
            and alphorn_storage_free_bytes < 0.4 * alphorn_storage_size_bytes
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "The {{ $labels.storage }} storage of {{ $labels.instance }} is full soon"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/disk-is-full.md#alphornstoragelow

      - alert: AlphornRestartsRepeatedly
        expr: changes(process_start_time_seconds{job=~"alphorn.*"}[30m]) >= 3
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has restarted {{ $value }} times in half an hour"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/server-is-down.md#alphornrestartsrepeatedly

      - alert: AlphornRequestsFail
        expr: |
          sum by (job, instance) (rate(alphorn_http_requests_total{status=~"500|503", endpoint_group!="health"}[5m]))
          > 0.01 * sum by (job, instance) (rate(alphorn_http_requests_total{endpoint_group!="health"}[5m]))
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} fails more than 1 % of its requests"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/server-errors.md#alphornrequestsfail

      - alert: AlphornDefect
        expr: |
          increase(alphorn_panics_total[1h]) > 0
          or increase(alphorn_skipped_records_total[1h]) > 0
          or increase(alphorn_read_timeouts_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has contained a defect or an attack"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/server-errors.md#alphorndefect

      - alert: AlphornMemoryHigh
        expr: process_resident_memory_bytes > 0.8 * alphorn_machine_memory_bytes
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} uses more than 80 % of its memory"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/server-is-slow.md#alphornmemoryhigh

      - alert: AlphornProcessorHigh
        expr: rate(process_cpu_seconds_total[5m]) > 0.8 * alphorn_machine_processors
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} uses more than 80 % of its processors"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/server-is-slow.md#alphornprocessorhigh

      - alert: AlphornConnectionsHigh
        expr: alphorn_http_connections > 0.8 * alphorn_http_max_connections
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is near its limit of connections"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/server-is-slow.md#alphornconnectionshigh

      - alert: AlphornCertificateExpires
        expr: |
          alphorn_certificate_expiry_timestamp_seconds - time()
          < clamp_max((alphorn_certificate_expiry_timestamp_seconds - alphorn_certificate_start_timestamp_seconds) / 4, 14 * 86400)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/nobody-can-sign-in.md#alphorncertificateexpires

      - alert: AlphornBackupMissing
        expr: |
          time() - max by (job) (alphorn_last_backup_timestamp_seconds) > 2 * 86400
          unless max by (job) (alphorn_backup_enabled) == 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} has had no backup for two days"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/backups-fail.md#alphornbackupmissing

      - alert: AlphornBackupLags
        expr: min by (job) (alphorn_backup_lag_seconds and alphorn_backup_enabled == 1) > 300
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "The continuous backup of {{ $labels.job }} is {{ $value | humanizeDuration }} behind"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/backups-fail.md#alphornbackuplags

      - alert: AlphornRehearsalMissing
        expr: |
          time() - max by (job) (alphorn_backup_last_rehearsal_timestamp_seconds) > 2 * 86400
          and max by (job) (alphorn_backup_enabled) == 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "No backup of {{ $labels.job }} was restored for two days"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/backups-fail.md#alphornrehearsalmissing

      - alert: AlphornBackupNotLocked
        expr: max by (job) (alphorn_backup_lock_expected) > max by (job) (alphorn_backup_lock_verified)
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} could delete its own backups"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/backups-fail.md#alphornbackupnotlocked

      - alert: AlphornJournalAtRisk
        expr: max by (job) (alphorn_room_journal_stalled + alphorn_room_journal_lock_broken) > 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "The journal of {{ $labels.job }} has stalled, or can be deleted"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/archive.md#alphornjournalatrisk

      - alert: AlphornArchiverSilent
        expr: max by (job) (alphorn_archive_archiver_silent) == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "No archiver fetches the room keys of {{ $labels.job }}"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/archive.md#alphornarchiversilent

      # Most gaps never close, so only recent ones count.
      - alert: AlphornArchiveHasGaps
        expr: max by (job) (alphorn_archive_last_gap_timestamp_seconds != 0) > time() - 86400
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "The archive of {{ $labels.job }} lacks the keys of recent messages"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/archive.md#alphornarchivehasgaps

      - alert: AlphornAlertsNotOnLog
        expr: alphorn_alert_journal_entries > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has alerts that are only on its own disk"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/messages-wait.md#alphornalertsnotonlog

      - alert: AlphornDirectoryFails
        expr: max by (job) (alphorn_directory_failing) == 1
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} cannot read the directory"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/connected-systems.md#alphorndirectoryfails

      - alert: AlphornDirectoryWaits
        expr: max by (job) (alphorn_directory_stopped) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} waits for a confirmation before it locks many people"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/connected-systems.md#alphorndirectorywaits

      - alert: AlphornSiteUnreachable
        expr: max by (job, site) (alphorn_federation_site_up) == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} is cut off from {{ $labels.site }}"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/connected-systems.md#alphornsiteunreachable

      - alert: AlphornSiteClockDiffers
        expr: max by (job, site) (abs(alphorn_federation_clock_skew_seconds)) > 30
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The clock of {{ $labels.site }} differs by {{ $value | humanizeDuration }}"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/clock-is-wrong.md#alphornsiteclockdiffers

      - alert: AlphornBridgeFails
        expr: sum by (job) (increase(alphorn_appservice_failures_total[15m])) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "A bridge of {{ $labels.job }} does not accept its messages"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/connected-systems.md#alphornbridgefails

      - alert: AlphornMuted
        expr: max by (job) (alphorn_muted) == 1
        for: 30m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.job }} notifies nobody since its restore"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/phones-are-silent.md#alphornmuted

      - alert: AlphornUpgradeOverdue
        expr: alphorn_upgrade_restart_overdue == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} still runs the old version"
          runbook_url: file:///usr/share/doc/alphorn/operate/runbooks/server-errors.md#alphornupgradeoverdue
