# Alerts for banks, the operator and the auditor alike: Prometheus reads them as a rule file, see prometheus.yaml.
# The series are those of riskprop monthly, of riskprop log watch, and of the auditor's riskprop status.
# A bank can have each series twice, from /metrics and from metrics_folder. last_over_time bridges a restart.
groups:
  - name: riskprop-month
    rules:
      - alert: RiskpropMonthHeldUp
        # Not while all banks are awaited, as in the first days of a month: then none holds up another.
        expr: |
          max by (party, month, bank) (last_over_time(riskprop_month_awaited[15m])) == 1
          and on (party, month) last_over_time(riskprop_month_awaited[15m]) == 0
        for: 1d
        annotations:
          summary: '{{ $labels.month }} has been waiting for {{ $labels.bank }} for more than a day'
          action: 'Call {{ $labels.bank }}. riskprop status says what it must do.'
      - alert: RiskpropMustJoin
        expr: |
          max by (party, month, bank, state) (
            last_over_time(riskprop_month_bank_state{state=~"behind|ahead|differs"}[15m])
          )
          and on (party, month) last_over_time(riskprop_month_phase{phase="waiting"}[15m])
        for: 1h
        annotations:
          summary: >-
            {{ if eq $labels.state "behind" }}{{ $labels.bank }} must join the latest invitation
            {{- else }}{{ $labels.bank }} and {{ $labels.party }} have different terms{{ end }}
            for {{ $labels.month }}
          action: Whoever lacks the operator's latest invitation must run riskprop join. See riskprop status.
      - alert: RiskpropMonthNeedsRepeat
        # Not for a month that no bank has tried on this log, such as the one before a consortium's first.
        expr: |
          max by (party, month) (last_over_time(riskprop_month_phase{phase=~"spent|expired"}[15m]))
          and on (party, month) last_over_time(riskprop_month_bank_state{state!="silent"}[15m])
        for: 30m
        annotations:
          summary: '{{ $labels.month }} has no result, and no further attempt will begin'
          action: 'riskprop status --month {{ $labels.month }} says whether it needs a later deadline or a repeat.'
      - alert: RiskpropBankAbsent
        expr: max by (party, month, bank) (last_over_time(riskprop_month_bank_state{state="absent"}[15m]))
        for: 30m
        annotations:
          summary: '{{ $labels.month }} has gone on without {{ $labels.bank }}'
          action: 'Nothing needs repair. Ask {{ $labels.bank }} whether it was really late: the servers can fake that.'
