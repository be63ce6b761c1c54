# Alerts for a bank: Prometheus reads them as a rule file, see prometheus.yaml. The series are those of riskprop party, which ends
# with its session, and some are in files that node_exporter reads (metrics_folder in the party's configuration).
# Under Kubernetes, kube-state-metrics takes the place of those files.
# riskprop monthly has the same series, and adds those of the second group, for each month that it serves. Load month-alerts.yaml too.
groups:
  - name: riskprop-bank
    rules:
      - alert: RiskpropBankAwaited
        expr: time() - riskprop_awaited_since_timestamp_seconds > 15 * 60
        annotations:
          summary: '{{ $labels.session }} has been waiting for {{ $labels.peer }} for {{ $value | humanizeDuration }}'
          action: 'Call {{ $labels.peer }}: its party does not run, or cannot reach the log.'
      - alert: RiskpropDeadlineNear
        # Not while riskprop_connected is NaN: monthly is also called when its month is done.
        expr: |
          (riskprop_deadline_timestamp_seconds > 0) - time() < 60 * 60
          unless riskprop_connected != riskprop_connected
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
        # Not if monthly has resumed the session, as after a reboot: it may then wait for days.
        expr: |
          riskprop_last_end_timestamp_seconds{verdict!="done"}
          unless on (party, session) (
            riskprop_heartbeat_timestamp_seconds
            and on (party) riskprop_monthly_state_timestamp_seconds{state="running"}
          )
        annotations:
          summary: '{{ $labels.session }} ended without a result: {{ $labels.verdict }}'
          action: What the party wrote last says why.
      - alert: RiskpropNoSuccess
        # With monthly, a month can end on any day up to its deadline.
        expr: |
          time() - riskprop_last_success_timestamp_seconds{protocol="propagate"} > 35 * 86400
          unless on (party) riskprop_monthly_deadline_timestamp_seconds > time()
          unless on (party) riskprop_monthly_state_timestamp_seconds{state="idle"}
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
      - alert: RiskpropPodStuck
        # A pod that never starts or never ends keeps its Job active, and the CronJob skips all later ones.
        expr: |
          max by (namespace, pod) (
            kube_pod_status_phase{pod=~"riskprop-.+", phase=~"Pending|Unknown"} == 1
            or kube_pod_deletion_timestamp{pod=~"riskprop-.+"}
          )
        for: 1h
        annotations:
          summary: '{{ $labels.pod }} has been pending or terminating for an hour'
          action: >-
            kubectl describe pod says why: check the image's name, and that the node with the volume has room.
            If that node is lost, shut it down, and delete the pod with --force.
  - name: riskprop-monthly
    rules:
      - alert: RiskpropMonthlyAlarm
        # The service restarts every five minutes, and is then running for a moment.
        expr: |
          last_over_time(riskprop_monthly_state_timestamp_seconds{state="alarm"}[5m])
          unless on (party, month) riskprop_monthly_state_timestamp_seconds{state!~"alarm|running"}
        annotations:
          summary: '{{ $labels.month }} at {{ $labels.party }} has raised an alarm'
          action: Read it in the journal. Correct the export, or find the cause and run riskprop monthly --accept.
      - alert: RiskpropLabelProblems
        expr: last_over_time(riskprop_monthly_label_problems[5m]) > 0
        for: 15m
        annotations:
          summary: '{{ $value }} of the labels at {{ $labels.party }} are {{ $labels.kind }}'
          action: The top of the latest report, or riskprop monthly --dry-run, names the lines and words.
      - alert: RiskpropMonthlyFailed
        # A failure that stays, or restarts one after the other. A single restart is no cause.
        expr: |
          (
            max by (party, month) (
              last_over_time(riskprop_monthly_state_timestamp_seconds{state="failed"}[2m])
            )
            or sum by (party, month) (
              changes(riskprop_monthly_state_timestamp_seconds{state=~"failed|running"}[1h])
            ) > 2
          )
          unless on (party, month) riskprop_monthly_state_timestamp_seconds{state!~"failed|running"}
          unless on (party, month) # RiskpropBankAbsent reports a bank that was left out
            label_replace(max by (month, bank) (riskprop_month_bank_state{state="absent"}), "party", "$1", "bank", "(.+)")
        for: 15m
        annotations:
          summary: 'monthly keeps failing for {{ $labels.month }} at {{ $labels.party }}'
          action: What it wrote last says why. After a crash, check its memory.
      - alert: RiskpropExportMissing
        expr: |
          (riskprop_monthly_deadline_timestamp_seconds > 0) - time() < 5 * 86400
          and on (party, month) riskprop_monthly_state_timestamp_seconds{state="export"}
        annotations:
          summary: >-
            {{ $labels.party }} has no export of {{ $labels.month }},
            and the deadline is in {{ $value | humanizeDuration }}
          action: Put the export into its folder, and start the service.
      - alert: RiskpropStartByNear
        expr: |
          (riskprop_monthly_start_by_timestamp_seconds - time() > 0) < 4 * 86400
          and on (party, month) riskprop_monthly_state_timestamp_seconds{state="export"}
        annotations:
          summary: '{{ $labels.month }} can go on without {{ $labels.party }} in {{ $value | humanizeDuration }}'
          action: Put the export into its folder, and start the service.
      - alert: RiskpropMonthlyWaiting
        # RiskpropBankAwaited is silent until the session begins, which takes all banks.
        expr: |
          (riskprop_monthly_deadline_timestamp_seconds > 0) - time() < 2 * 86400
          and on (party, month) riskprop_monthly_state_timestamp_seconds{state="running"}
        for: 1h
        annotations:
          summary: >-
            {{ $labels.month }} is not done at {{ $labels.party }},
            and the deadline is in {{ $value | humanizeDuration }}
          action: riskprop status names the banks that are not ready. Call them.
      - alert: RiskpropMonthlyNotCalled
        # A call that waits for days has a heartbeat, or a ready pod. An active Job proves nothing,
        # since its pod may be stuck.
        expr: |
          (
            time() - max by (party) (riskprop_monthly_state_timestamp_seconds) > 2 * 86400
            unless on (party) time() - riskprop_heartbeat_timestamp_seconds < 5 * 60
          ) or (
            time() - kube_cronjob_status_last_schedule_time{cronjob="riskprop-monthly"} > 2 * 86400
            unless on (namespace)
              max_over_time(kube_pod_status_ready{pod=~"riskprop-monthly-.+", condition="true"}[15m]) == 1
          )
        annotations:
          summary: >-
            {{ or $labels.party $labels.namespace }} has not run monthly
            for {{ $value | humanizeDuration }}
          action: See whether the timer or the CronJob's pod runs, and whether config.yaml can be read.
