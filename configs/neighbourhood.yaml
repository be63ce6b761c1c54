# A monthly propagation by the neighbourhood method, on scores from riskprop learn; used like monthly.yaml.
# docs/disclosure.md says what each limit hides, and what it costs in detection.
version: 2
kind: propagate
session: neighbourhood-MONTH
key_session: keys-2026
deadline: 20d after MONTH
method: neighbourhood                # risk spreads to payers and payees; the data have one period
min_amount: 10                       # smaller edges carry no score, so a cent does not buy a look at an account
                                     # It is in the currency unit of the data: 10 suits euros or dollars
noise: 0.05                          # blurs the scores that leave a bank
open_share: 0.25                     # each bank opens only the quarter of its accounts that ranks first alone
covers: MONTH                        # data with dates of another month are refused: use riskprop prepare --days
max_runs: 1                          # a second run on the same data would average the noise, and open other accounts
                                     # To repeat a month, see docs/troubleshooting.md
max_unmatched: 0.2                   # fail before any score is sent if two exports do not fit together
