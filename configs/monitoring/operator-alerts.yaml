# Alerts for the operator of the log: Prometheus reads them as a rule file, see prometheus.yaml. The series are those of
# riskprop log watch, if the operator's configuration has an address under metrics. Load month-alerts.yaml too.
groups:
  - name: riskprop-operator
    rules:
      - alert: RiskpropLogDoesNotAnswer
        expr: riskprop_log_answers == 0 or absent(riskprop_log_answers)
        for: 2m
        annotations:
          summary: the log does not answer, or riskprop log watch does not run
          action: See what the watch and the servers log. All parties wait meanwhile, and nothing is lost.
      - alert: RiskpropServerRefusesWrites
        expr: riskprop_server_refuses_writes == 1
        annotations:
          summary: 'the server at {{ $labels.monitor }} cannot store records'
          action: Free space on its disk or repair the disk, then restart the server. It does not recover by itself.
      - alert: RiskpropHeadsMissing
        expr: riskprop_missing_heads > 0
        for: 2m
        annotations:
          summary: 'nobody gets {{ $value }} records of {{ $labels.member }}'
          action: The watch mends this by itself. If it cannot, restart the server that leads the stream.
      - alert: RiskpropReplicasBehind
        expr: riskprop_replicas_behind > 0
        for: 10m
        annotations:
          summary: '{{ $value }} replicas of {{ $labels.stream }} are behind'
          action: See whether all servers run, and have room on their disks.
      - alert: RiskpropQuotaNearlyUsed
        expr: riskprop_stored_bytes / riskprop_quota_bytes > 0.8
        annotations:
          summary: '{{ $labels.member }} has used {{ $value | humanizePercentage }} of its quota'
          action: Raise it with riskprop log create --quota, or begin a new log.
      - alert: RiskpropCertificateEnds
        expr: riskprop_certificate_end_timestamp_seconds - time() < 14 * 86400
        annotations:
          summary: 'the certificate of {{ $labels.server }} ends in {{ $value | humanizeDuration }}'
          action: Replace its file, and send SIGHUP to the server.
