# Tests of the alerts that take weeks to fire. They are apart from alerts_test.yaml because
# promtool has one evaluation interval per file.
rule_files: [bank-alerts.yaml, operator-alerts.yaml]
evaluation_interval: 1h
tests:
  - name: the timer and the watch have stopped
    interval: 1d
    input_series:
      - {series: 'riskprop_last_success_timestamp_seconds{party="alice", protocol="propagate"}', values: '0x36'}
      - {series: 'riskprop_last_success_timestamp_seconds{party="alice", protocol="keygen"}', values: '0x36'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35d
        exp_samples: [{labels: '{alertname="RiskpropLogDoesNotAnswer"}', value: 1}]
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 36d
        exp_samples:
          - {labels: '{alertname="RiskpropLogDoesNotAnswer"}', value: 1}
          - {labels: '{alertname="RiskpropNoSuccess"}', value: 1}
