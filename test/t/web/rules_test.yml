# For "promtool test rules": the alerts last as long as the outage. Job "other" is not ours.
rule_files: [../../../packaging/grafana/rules.yml]
evaluation_interval: 5m
tests:
  - interval: 5m
    input_series:
      - {series: 'up{job="shop",instance="n1"}', values: '1 0x600 1x5'}
      - {series: 'haops_up{job="shop",instance="n1"}', values: '1 stale _x600 1x5'}
      - {series: 'haops_leader{job="shop",instance="n1"}', values: '1 stale _x600 1x5'}
      - {series: 'up{job="other",instance="x"}', values: '0x606'}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 49h
        exp_samples:
          - {labels: '{alertname="HaopsNoLeader",job="shop"}', value: 1}
          - {labels: '{alertname="HaopsNodeDown",job="shop"}', value: 1}
      - expr: ALERTS
        eval_time: 50h20m
        exp_samples: []
