# A propagation for each month. It is a template for riskprop invite --session.
# run-2026-q4.yaml explains the other fields.
version: 5
kind: propagate
session: run-MONTH
deadline: 20d after MONTH            # who waits on the 21st of the next month ends the session
# start_by: 10d after MONTH          # from the 11th, go on without late banks, if the threshold can spare them. But the
#                                    # servers can then exclude a ready bank, and two months can reveal its contribution
grace: 30m                           # wait this long for a silent bank; the shipped services restart within 10 minutes
key_bits: 2048                       # of the key that the session generates for itself
periods: 1                           # more of them find fewer launderers
iterations: 3
delta: 0.8
alert_share: 0.02                    # release scores for at most 2 % of each bank's accounts; see docs/disclosure.md
covers: MONTH                        # data with dates of another month are refused: use riskprop prepare --days
max_runs: 1                          # a second run on the same data could open other accounts
                                     # To repeat a month, see docs/troubleshooting.md
max_unmatched: 0.2                   # fail before any score is sent if two exports do not fit together
# Give every member a ceiling, a little above its number of accounts. Otherwise made-up accounts raise its 2 %.
# max_accounts:
#   alice: 1200000
#   bob: 50000
#   charlie: 300000
