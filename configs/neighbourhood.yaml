# A monthly propagation by the neighbourhood method; used like monthly.yaml.
# Its scores come from riskprop monthly, or from riskprop learn --mean-score 0.01.
# docs/disclosure.md says what each limit hides, and what it costs in detection.
# No limit bounds what a cheating bank learns.
version: 5
kind: propagate
session: neighbourhood-MONTH
deadline: 20d after MONTH
# start_by: 10d after MONTH          # from the 11th, go on without late banks, if the threshold can spare them. But the
#                                    # servers can then exclude a ready bank, and two months can reveal its contribution
grace: 30m                           # wait this long for a silent bank; the shipped services restart within 10 minutes
key_bits: 2048
method: neighbourhood                # risk spreads to payers and payees; the data have one period
mean_score: 0.01                     # every bank scales its initial scores to this mean: see docs/learning.md
min_amount: 10                       # smaller edges carry no score, so a cent does not buy a look at an account
                                     # It is in the currency unit of the data: 10 suits euros or dollars
alert_share: 0.02                    # release scores for at most 2 % of each bank's accounts: those that rank first jointly
covers: MONTH                        # data with dates of another month are refused: use riskprop prepare --days
max_runs: 1                          # a second run on the same data could open other accounts
                                     # To repeat a month, see docs/troubleshooting.md
max_unmatched: 0.2                   # fail before any score is sent if two exports do not fit together
# Give every member a ceiling, a little above its number of accounts. Otherwise made-up accounts raise its 2 %.
# max_accounts:
#   alice: 1200000
#   bob: 50000
#   charlie: 300000
