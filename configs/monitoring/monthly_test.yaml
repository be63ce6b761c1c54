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
  - name: the deadline is on day 6; one bank lacks its export, and one waits for it
    interval: 1h
    input_series:
      - series: 'riskprop_monthly_state_timestamp_seconds{party="late", month="m", state="export"}'
        values: 0+3600x100
      - series: 'riskprop_monthly_deadline_timestamp_seconds{party="late", month="m"}'
        values: 518400x100
      - series: 'riskprop_monthly_state_timestamp_seconds{party="endless", month="m", state="export"}'
        values: 0+3600x100
      - series: 'riskprop_monthly_deadline_timestamp_seconds{party="endless", month="m"}'
        values: 0x100
      - series: 'riskprop_monthly_state_timestamp_seconds{party="done", month="m", state="done"}'
        values: 0+3600x100
      - series: 'riskprop_monthly_deadline_timestamp_seconds{party="done", month="m"}'
        values: 518400x100
      - series: 'riskprop_monthly_state_timestamp_seconds{party="waits", month="m", state="running"}'
        values: 0x100
      - series: 'riskprop_monthly_deadline_timestamp_seconds{party="waits", month="m"}'
        values: 518400x100
      - series: 'riskprop_heartbeat_timestamp_seconds{party="waits"}'
        values: 0+3600x100
    promql_expr_test:
      - expr: count by (alertname, party) (ALERTS{alertstate="firing", party!=""})
        eval_time: 1d
        exp_samples: []
      - expr: count by (alertname, party) (ALERTS{alertstate="firing", party!=""})
        eval_time: 1d1h
        exp_samples:
          - {labels: '{alertname="RiskpropExportMissing", party="late"}', value: 1}
      - expr: count by (alertname, party) (ALERTS{alertstate="firing", party!=""})
        eval_time: 4d2h
        exp_samples:
          - {labels: '{alertname="RiskpropExportMissing", party="late"}', value: 1}
          - {labels: '{alertname="RiskpropMonthlyWaiting", party="waits"}', value: 1}
    alert_rule_test:
      - alertname: RiskpropExportMissing
        eval_time: 2d
        exp_alerts:
          - exp_labels: {party: late, month: m}
            exp_annotations:
              summary: late has no export of m, and the deadline is in 4d 0h 0m 0s
              action: Put the export into its folder, and start the service.
  - name: monthly is no longer called
    interval: 1h
    input_series:
      - series: 'riskprop_monthly_state_timestamp_seconds{party="stopped", month="m", state="done"}'
        values: 0x49
      - series: 'riskprop_monthly_state_timestamp_seconds{party="killed", month="m", state="running"}'
        values: 0x49
      - series: 'kube_cronjob_status_last_schedule_time{namespace="suspended", cronjob="riskprop-monthly"}'
        values: 0x49
      - series: 'kube_cronjob_status_last_schedule_time{namespace="waits", cronjob="riskprop-monthly"}'
        values: 0x49
      - series: 'kube_pod_status_ready{namespace="waits", pod="riskprop-monthly-1-a", condition="true"}'
        values: 1x49
    promql_expr_test:
      - expr: count by (alertname, party) (ALERTS{alertstate="firing", party!=""})
        eval_time: 2d
        exp_samples: []
      - expr: count by (alertname, party) (ALERTS{alertstate="firing", party!=""})
        eval_time: 2d1h
        exp_samples:
          - {labels: '{alertname="RiskpropMonthlyNotCalled", party="stopped"}', value: 1}
          - {labels: '{alertname="RiskpropMonthlyNotCalled", party="killed"}', value: 1}
      - expr: count by (alertname, namespace) (ALERTS{alertstate="firing", namespace!=""})
        eval_time: 2d1h
        exp_samples:
          - {labels: '{alertname="RiskpropMonthlyNotCalled", namespace="suspended"}', value: 1}
  - name: pods are stuck, so their Jobs stay active
    interval: 1h
    input_series:
      - series: 'kube_cronjob_status_last_schedule_time{namespace="pending", cronjob="riskprop-monthly"}'
        values: 0x49
      - series: 'kube_cronjob_status_active{namespace="pending", cronjob="riskprop-monthly"}'
        values: 1x49
      - series: 'kube_pod_status_phase{namespace="pending", pod="riskprop-monthly-1-a", phase="Pending"}'
        values: 1x49
      - series: 'kube_pod_status_ready{namespace="pending", pod="riskprop-monthly-1-a", condition="true"}'
        values: 0x49
      - series: 'kube_pod_status_ready{namespace="pending", pod="riskprop-investigators-0", condition="true"}'
        values: 1x49
      - series: 'kube_pod_deletion_timestamp{namespace="lost-node", pod="riskprop-party-1-a"}'
        values: 30x49
      - series: 'kube_pod_status_phase{namespace="starts", pod="riskprop-monthly-1-a", phase="Pending"}'
        values: 1 0x48
    promql_expr_test:
      - expr: count by (alertname, namespace) (ALERTS{alertstate="firing", namespace!=""})
        eval_time: 1h
        exp_samples:
          - {labels: '{alertname="RiskpropPodStuck", namespace="pending"}', value: 1}
          - {labels: '{alertname="RiskpropPodStuck", namespace="lost-node"}', value: 1}
      - expr: count by (namespace) (ALERTS{alertstate="firing", alertname="RiskpropMonthlyNotCalled"})
        eval_time: 2d1h
        exp_samples: [{labels: '{namespace="pending"}', value: 1}]
  - name: one month ended 48 days ago, and the next has its deadline on day 2
    interval: 1d
    input_series:
      - series: 'riskprop_last_success_timestamp_seconds{party="member", protocol="propagate"}'
        values: -4147200x3
      - series: 'riskprop_monthly_deadline_timestamp_seconds{party="member", month="m"}'
        values: 172800x3
      - series: 'riskprop_last_success_timestamp_seconds{party="left", protocol="propagate"}'
        values: -4147200x3
      - series: 'riskprop_monthly_deadline_timestamp_seconds{party="left", month="m"}'
        values: 172800x3
      - series: 'riskprop_monthly_state_timestamp_seconds{party="left", month="m", state="idle"}'
        values: 0+86400x3
    promql_expr_test:
      - expr: count by (alertname, party) (ALERTS{alertstate="firing", party!=""})
        eval_time: 1d
        exp_samples: []
      - expr: count by (alertname, party) (ALERTS{alertstate="firing", party!=""})
        eval_time: 3d
        exp_samples:
          - {labels: '{alertname="RiskpropNoSuccess", party="member"}', value: 1}
