# Alerting rules for Prometheus. One job is one cluster. They cover what the cluster can't tell by itself, and its state;
# for everything else pg_haops has rules of its own (docs/alerting.md).
groups:
  - name: pg_haops
    rules:
      - alert: HaopsNoLeader
        # Also when no node answers any more. The first two rules read ALERTS to outlast the last sample of haops_up.
        expr: >-
          (sum by (job) (haops_leader) or 0 * count by (job) (max_over_time(haops_up[1h]))
          or 0 * count by (job) (up and on (job) max_over_time(ALERTS{alertname="HaopsNoLeader"}[1h]))) == 0
          unless min by (job) (last_over_time(haops_standalone[1h])) == 1
        for: 30s
        labels: {severity: critical}
        annotations: {summary: 'No node of {{ $labels.job }} that answers takes writes'}
      - alert: HaopsNodeDown
        expr: >-
          (up == 0 and on (job, instance)
          (max_over_time(haops_up[1d]) or max_over_time(ALERTS{alertname="HaopsNodeDown"}[1d]))) or haops_up == 0
        for: 1m
        labels: {severity: warning}
        annotations: {summary: '{{ $labels.instance }} does not answer, or its ha worker does not run'}
      - alert: HaopsNoFailover
        expr: >-
          haops_failover_ready == 0 and on (job, instance) count by (job, instance) (haops_member_well) > 1
          unless on (job, instance) haops_failover_manual == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: 'A failure of {{ $labels.instance }} would not fail over; pg_haops status says why'}
      - alert: HaopsStandbyBehind
        expr: max by (job, member) (haops_member_lag_seconds) > 300
        for: 5m
        labels: {severity: warning}
        annotations: {summary: '{{ $labels.member }} is {{ $value | humanizeDuration }} behind'}
      - alert: HaopsSlotLosesWal
        expr: haops_slot_time_to_loss_seconds < 3600
        for: 5m
        labels: {severity: critical}
        annotations: {summary: 'Slot {{ $labels.slot_name }} loses WAL in {{ $value | humanizeDuration }}'}
      - alert: HaopsNoSamples
        expr: pg_up == 0 and on (job, instance) haops_up == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: 'The metrics of PostgreSQL on {{ $labels.instance }} are not sampled; see its log'}
      - alert: HaopsSamplesMissing
        expr: (pg_exporter_last_scrape_error > 0 or haops_series_dropped > 0) and on (job, instance) haops_up == 1
        for: 10m
        labels: {severity: warning}
        annotations: {summary: 'Series of {{ $labels.instance }} are missing: a sample fails, or there are too many'}
