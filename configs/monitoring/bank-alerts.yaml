# Alerts for a bank: Prometheus reads them as a rule file, see prometheus.yaml. The series are those of riskprop party, which ends
# with its session, and some are in files that node_exporter reads (metrics_folder in the party's configuration).
# Under Kubernetes, kube-state-metrics takes the place of those files.
groups:
  - name: riskprop-bank
    rules:
      - alert: RiskpropBankAwaited
        expr: time() - riskprop_awaited_since_timestamp_seconds > 15 * 60
        annotations:
          summary: '{{ $labels.session }} has been waiting for {{ $labels.peer }} for {{ $value | humanizeDuration }}'
          action: 'Call {{ $labels.peer }}: its party does not run, or cannot reach the log.'
      - alert: RiskpropDeadlineNear
        expr: (riskprop_deadline_timestamp_seconds > 0) - time() < 60 * 60
        annotations:
          summary: '{{ $labels.session }} is not done, and ends in {{ $value | humanizeDuration }}'
          action: See with riskprop status who is awaited.
      - alert: RiskpropCutOff
        expr: riskprop_connected == 0
        for: 5m
        annotations:
          summary: 'the log does not answer {{ $labels.party }}'
          action: See with riskprop doctor what is broken.
      - alert: RiskpropNoResult
        expr: riskprop_last_end_timestamp_seconds{verdict!="done"}
        annotations:
          summary: '{{ $labels.session }} ended without a result: {{ $labels.verdict }}'
          action: What the party wrote last says why.
      - alert: RiskpropNoSuccess
        expr: time() - riskprop_last_success_timestamp_seconds{protocol="propagate"} > 35 * 86400
        annotations:
          summary: 'the last scores of {{ $labels.party }} are {{ $value | humanizeDuration }} old'
          action: See whether the timer for the monthly session runs.
      - alert: RiskpropPartyKilled
        expr: time() - riskprop_heartbeat_timestamp_seconds > 5 * 60 or riskprop_restarted_after_crash == 1
        annotations:
          summary: 'the party of {{ $labels.party }} crashed or was killed in {{ $labels.session }}'
          action: >-
            Check its journal and its memory. The alert clears when the party exits cleanly.
            For an abandoned session, delete its *-running.prom in metrics_folder.
      - alert: RiskpropPodFailed
        expr: |
          max by (namespace, job_name) (
            kube_job_status_failed{job_name=~"riskprop-.+"}
            or label_replace(kube_pod_status_phase{pod=~"riskprop-.+", phase="Failed"}, "job_name", "$1", "pod", "(.+)-[^-]+")
              and on (namespace, job_name) kube_job_status_succeeded # only pods of a Job that exists
          ) > 0
          unless on (namespace, job_name) kube_job_status_succeeded > 0
        annotations:
          summary: 'a pod of {{ $labels.job_name }} failed or was killed'
          action: Check its log and its memory. The alert clears when the Job succeeds or is deleted.
