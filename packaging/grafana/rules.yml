# Alerting rules for Prometheus. Use one scrape job for each cluster. These rules cover the state of the cluster, and
# the failures that it cannot report itself. pg_haops has its own rules for everything else (docs/alerting.md).
groups:
  - name: pg_haops
    rules:
      - alert: HaopsNoLeader
        # This rule also fires when no node responds. The first two rules read ALERTS, so that they keep firing after
        # the last sample of haops_up has expired.
        expr: >-
          (sum by (job) (haops_leader) or 0 * count by (job) (max_over_time(haops_up[1h]))
          or 0 * count by (job) (up and on (job) max_over_time(ALERTS{alertname="HaopsNoLeader"}[1h]))) == 0
          unless min by (job) (last_over_time(haops_standalone[1h])) == 1
        for: 30s
        labels: {severity: critical}
        annotations: {summary: 'No reachable node of cluster {{ $labels.job }} accepts writes'}
      - alert: HaopsNodeDown
        expr: >-
          (up == 0 and on (job, instance)
          (max_over_time(haops_up[1d]) or max_over_time(ALERTS{alertname="HaopsNodeDown"}[1d]))) or haops_up == 0
        for: 1m
        labels: {severity: warning}
        annotations: {summary: '{{ $labels.instance }} is not responding, or its ha worker is not running'}
      - alert: HaopsNoFailover
        expr: >-
          haops_failover_ready == 0 and on (job, instance) count by (job, instance) (haops_member_well) > 1
          unless on (job, instance) haops_failover_manual == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: 'No standby would take over if {{ $labels.instance }} failed; run pg_haops status'}
      - alert: HaopsStandbyBehind
        expr: max by (job, member) (haops_member_lag_seconds) > 300
        for: 5m
        labels: {severity: warning}
        annotations: {summary: 'Standby {{ $labels.member }} is {{ $value | humanizeDuration }} behind the leader'}
      - alert: HaopsSlotLosesWal
        expr: haops_slot_time_to_loss_seconds < 3600
        for: 5m
        labels: {severity: critical}
        annotations: {summary: 'Slot {{ $labels.slot_name }} will lose required WAL in {{ $value | humanizeDuration }}'}
      - alert: HaopsNoSamples
        expr: pg_up == 0 and on (job, instance) haops_up == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: 'Could not sample PostgreSQL metrics on {{ $labels.instance }}; see the server log'}
      - alert: HaopsSamplesMissing
        expr: (pg_exporter_last_scrape_error > 0 or haops_series_dropped > 0) and on (job, instance) haops_up == 1
        for: 10m
        labels: {severity: warning}
        annotations: {summary: '{{ $labels.instance }} is missing metrics: a sample failed, or too many series exist'}
