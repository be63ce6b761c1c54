rule_files: [month-alerts.yaml, bank-alerts.yaml]
evaluation_interval: 5m
tests:
  - name: c holds up one month across a restart, and nobody is ready for the next
    interval: 5m
    input_series:
      - {series: 'riskprop_month_awaited{party="a", month="m", bank="a"}', values: 0x100 stale 0x220}
      - {series: 'riskprop_month_awaited{party="a", month="m", bank="c"}', values: 1x100 stale 1x200 0x19}
      - {series: 'riskprop_month_awaited{party="a", month="m", bank="c", job="node"}', values: _x280 1x22 0x19}
      - {series: 'riskprop_month_awaited{party="a", month="next", bank="a"}', values: 1x320}
      - {series: 'riskprop_month_awaited{party="a", month="next", bank="c"}', values: 1x320}
    alert_rule_test:
      - {alertname: RiskpropMonthHeldUp, eval_time: 23h}
      - alertname: RiskpropMonthHeldUp
        eval_time: 24h
        exp_alerts:
          - exp_labels: {party: a, month: m, bank: c}
            exp_annotations:
              summary: m has been waiting for c for more than a day
              action: Call c. riskprop status says what it must do.
      - {alertname: RiskpropMonthHeldUp, eval_time: 26h}
  - name: b is behind, and c only claims to be ahead
    interval: 5m
    input_series:
      - {series: 'riskprop_month_phase{party="op", month="m", phase="waiting"}', values: 1x12}
      - {series: 'riskprop_month_bank_state{party="op", month="m", bank="a", state="ready"}', values: 1x12}
      - {series: 'riskprop_month_bank_state{party="op", month="m", bank="b", state="behind"}', values: 1x12}
      - {series: 'riskprop_month_bank_state{party="op", month="m", bank="c", state="ahead"}', values: 1x12}
      - {series: 'riskprop_month_phase{party="op", month="old", phase="done"}', values: 1x12}
      - {series: 'riskprop_month_bank_state{party="op", month="old", bank="b", state="behind"}', values: 1x12}
    alert_rule_test:
      - {alertname: RiskpropMustJoin, eval_time: 55m}
      - alertname: RiskpropMustJoin
        eval_time: 1h
        exp_alerts:
          - exp_labels: {party: op, month: m, bank: b, state: behind}
            exp_annotations:
              summary: b must join the latest invitation for m
              action: Whoever lacks the operator's latest invitation must run riskprop join. See riskprop status.
          - exp_labels: {party: op, month: m, bank: c, state: ahead}
            exp_annotations:
              summary: c and op have different terms for m
              action: Whoever lacks the operator's latest invitation must run riskprop join. See riskprop status.
  - name: months without a result
    interval: 5m
    input_series:
      - {series: 'riskprop_month_phase{party="op", month="spent", phase="spent"}', values: 1x6}
      - {series: 'riskprop_month_bank_state{party="op", month="spent", bank="a", state="spent"}', values: 1x6}
      - {series: 'riskprop_month_phase{party="op", month="late", phase="expired"}', values: 1x6}
      - {series: 'riskprop_month_bank_state{party="op", month="late", bank="a", state="lapsed"}', values: 1x6}
      - {series: 'riskprop_month_phase{party="op", month="untried", phase="expired"}', values: 1x6}
      - {series: 'riskprop_month_bank_state{party="op", month="untried", bank="a", state="silent"}', values: 1x6}
    promql_expr_test:
      - expr: count by (alertname, month) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="RiskpropMonthNeedsRepeat", month="spent"}', value: 1}
          - {labels: '{alertname="RiskpropMonthNeedsRepeat", month="late"}', value: 1}
  - name: a month that was done long ago neither hides the trouble of others nor raises an alert
    interval: 1m
    input_series:
      - {series: 'riskprop_monthly_state_timestamp_seconds{party="a", month="1", state="done"}', values: -900000x20}
      - {series: 'riskprop_monthly_state_timestamp_seconds{party="a", month="2", state="alarm"}', values: 0x20}
      - {series: 'riskprop_monthly_state_timestamp_seconds{party="a", month="3", state="failed"}', values: 0x20}
    promql_expr_test:
      - expr: count by (alertname, month) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="RiskpropMonthlyAlarm", month="2"}', value: 1}
          - {labels: '{alertname="RiskpropMonthlyFailed", month="3"}', value: 1}
  - name: one bank was left out, and another soon will be
    interval: 1m
    input_series:
      - {series: 'riskprop_monthly_state_timestamp_seconds{party="out", month="m", state="failed"}', values: '0x60'}
      - {series: 'riskprop_month_bank_state{party="out", month="m", bank="out", state="absent"}', values: '1x60'}
      - {series: 'riskprop_month_bank_state{party="late", month="m", bank="out", state="absent"}', values: '1x60'}
      - {series: 'riskprop_monthly_state_timestamp_seconds{party="late", month="m", state="export"}', values: '0x60'}
      - {series: 'riskprop_monthly_start_by_timestamp_seconds{party="late", month="m"}', values: '86400x60'}
      - {series: 'riskprop_monthly_state_timestamp_seconds{party="never", month="m", state="export"}', values: '0x60'}
      - {series: 'riskprop_monthly_start_by_timestamp_seconds{party="never", month="m"}', values: '0x60'}
    promql_expr_test:
      - expr: count by (alertname, party) (ALERTS{alertstate="firing", party!=""})
        eval_time: 1h
        exp_samples:
          - {labels: '{alertname="RiskpropBankAbsent", party="out"}', value: 1}
          - {labels: '{alertname="RiskpropBankAbsent", party="late"}', value: 1}
          - {labels: '{alertname="RiskpropStartByNear", party="late"}', value: 1}
